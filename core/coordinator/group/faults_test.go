package group_test

import (
	"maps"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
	"pgregory.net/rapid"

	"odradek/core/coordinator"
	"odradek/core/kafka"
)

// This file is the part of randomRun that stands in for the coordinator runtime and its faults.

func pick[V any](t *rapid.T, label string, values ...V) V {
	return rapid.SampledFrom(values).Draw(t, label)
}

// request stores a request's ticket and handles it. Its write fails if it exceeds the batch limit.
func (p *randomRun) request(t *rapid.T, ticket *coordinator.Ticket, q kmsg.Request) {
	r := p.receive(t, coordinator.Client{ID: "c", Host: "/h"}, q)
	*ticket = r.Ticket
	for {
		d, _ := p.coordinator.Handle(p.moment(), []coordinator.Request{r})
		p.failWrite = p.failWrite || !p.fits(d.Records...)
		if !p.applyDecision(t, d) {
			delete(p.inFlight, r.Ticket)
			return
		}
		if !d.Continues {
			return
		}
	}
}

// runJob repeats a step until it is done or its write fails.
func (p *randomRun) runJob(t *rapid.T, step func(coordinator.Moment) coordinator.Decision) {
	for range 1000 {
		d := step(p.moment())
		if !p.applyDecision(t, d) || !d.More {
			return
		}
	}
	t.Fatal("background work makes no progress")
}

// applyDecision writes the records and delivers the responses. It reports whether that succeeded.
func (p *randomRun) applyDecision(t *rapid.T, d coordinator.Decision) bool {
	if p.failWrite && len(d.Records) > 0 {
		p.failWrite = false
		p.fail(t, d)
		return false
	}
	_, responses := p.write(t, d)
	for _, a := range responses {
		p.deliver(a)
	}
	return true
}

// fail writes only some of the batches into which the runtime may split a decision, or none.
func (p *randomRun) fail(t *rapid.T, d coordinator.Decision) {
	ends := []int{0}
	for i := 1; i < len(d.Records); i++ {
		unit, independent := p.coordinator.UnitOf(d.Records[i-1])
		if next, _ := p.coordinator.UnitOf(d.Records[i]); independent || next != unit {
			ends = append(ends, i)
		}
	}
	d.Records = d.Records[:pick(t, "records written", ends...)]
	p.store(d)
	for _, a := range d.Responses {
		delete(p.inFlight, a.Ticket)
	}
	if d.Volatile {
		p.restart()
	}
	p.verify()
}

func (p *randomRun) failNextWrite(*rapid.T) { p.failWrite = true }

func (p *randomRun) changeBatchLimit(t *rapid.T) {
	p.batchBytesMax = pick(t, "batch bytes", 0, 0, 600, 200, 1)
}

// failOver loads a new coordinator after the cleaner has compacted some of the log.
func (p *randomRun) failOver(t *rapid.T) {
	dirty := rapid.IntRange(0, p.log.Len()).Draw(t, "records not compacted")
	p.log = p.log.Compacted(p.log.Len()-dirty, rapid.Bool().Draw(t, "tombstones too"))
	p.restart()
}

// checkDrains checks that the coordinator removes all members, offsets and groups once its clients
// are gone, whatever the batch limit is. Only empty share groups remain.
func (p *randomRun) checkDrains(t *rapid.T) {
	p.failWrite = false
	p.changeBatchLimit(t)
	p.writeMarker(1, true)
	p.writeMarker(2, false)
	for i := 0; p.coordinator.NextDeadline() != kafka.Never; i++ {
		if i == 100 {
			t.Fatalf("members never expire: %v", maps.Collect(p.coordinator.MemberCounts("")))
		}
		p.pass(time.Hour)
		p.expire(t)
	}
	p.pass(8 * 24 * time.Hour)
	for range 2 { // the first pass may delete only the offsets of deleted topics
		p.runJob(t, p.coordinator.CleanUp)
	}
	for id, members := range p.coordinator.MemberCounts("") {
		if members > 0 || p.coordinator.ShareGroup(id) == nil {
			t.Fatalf("group %q is left with %d members", id, members)
		}
	}
	if len(p.inFlight) > 0 {
		t.Fatalf("requests have no response: %v", p.inFlight)
	}
}
