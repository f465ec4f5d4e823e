package checker

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"

	"pgregory.net/rapid"

	"odradek/jepsen/history"
)

// workload describes a legal history, which run produces by executing it on a real log.
type workload struct {
	Seed                          uint64
	Operations, Clients, BatchMax int
	// Values is the number of distinct values, or 0 if all are unique.
	Values                                         int
	Unknown, Retries, Gaps, Transactions, Deletion bool
	Compaction, Stale, Terse                       bool
}

func drawWorkload(t *rapid.T) workload {
	flag := func(name string) bool { return rapid.Bool().Draw(t, name) }
	return workload{
		Seed:       rapid.Uint64().Draw(t, "seed"),
		Operations: rapid.IntRange(1, 120).Draw(t, "operations"),
		Clients:    rapid.IntRange(1, 8).Draw(t, "clients"),
		BatchMax:   rapid.IntRange(1, 3).Draw(t, "batch"),
		Values:     rapid.SampledFrom([]int{0, 0, 1, 3, 20}).Draw(t, "values"),
		Unknown:    flag("unknown"), Retries: flag("retries"), Gaps: flag("gaps"),
		Transactions: flag("transactions"), Deletion: flag("deletion"),
		Compaction: flag("compaction"), Stale: flag("stale"), Terse: flag("terse"),
	}
}

type stored struct {
	history.Record
	key, txn  string
	tombstone bool
}

type client struct {
	call, result history.Event
	phase        int
	txn          string
}

type execution struct {
	workload
	*rand.Rand
	emit       func(history.Event)
	log        []stored
	start, end int64
	ended      map[string]history.Func
	// late holds the sends that timed out, and may still be appended.
	late   []history.Event
	serial int
}

func (w workload) events() (events []history.Event) {
	w.run(func(e history.Event) { events = append(events, e) })
	return events
}

func (w workload) run(emit func(history.Event)) {
	x := execution{workload: w, Rand: rand.New(rand.NewPCG(w.Seed, 0)), emit: emit}
	x.ended = map[string]history.Func{}
	rules := history.Rules{Compacted: w.Compaction, Stale: w.Stale, Dense: !w.Gaps}
	emit(history.Event{Type: history.Topic, Rules: rules})
	clients := make([]client, w.Clients)
	for begun, done := 0, 0; done < w.Operations; {
		i := x.IntN(w.Clients)
		c := &clients[i]
		switch {
		case c.phase == 0 && begun == w.Operations:
			continue
		case c.phase == 0:
			begun++
			c.call = x.choose(c)
			x.invoke(strconv.Itoa(i), c.call)
		case c.phase == 1:
			c.result = x.attempt(c.call)
			x.background()
		default:
			done++
			x.complete(strconv.Itoa(i), c.result)
		}
		c.phase = (c.phase + 1) % 3
	}
	last := history.Event{F: history.Send, Values: []string{"last"}, Keys: []string{"last"}}
	for _, call := range []history.Event{last, {F: history.Scan}} {
		x.invoke("final", call)
		x.complete("final", x.apply(call))
	}
}

func (x *execution) invoke(process string, call history.Event) {
	call.Type = history.Invoke
	x.complete(process, call)
}

func (x *execution) complete(process string, event history.Event) {
	event.Process = process
	x.emit(event)
}

func (x *execution) oneIn(n int) bool { return x.IntN(n) == 0 }

func (x *execution) choose(c *client) (call history.Event) {
	switch {
	case c.txn != "" && x.oneIn(3):
		call = history.Event{F: []history.Func{history.Commit, history.Abort}[x.IntN(2)], Txn: c.txn}
		c.txn = ""
		return call
	case x.oneIn(2):
		return x.chooseSend(c)
	case x.Deletion && x.oneIn(8):
		call.F = history.DeleteRecords
		if x.oneIn(2) {
			call.Offset = new(x.Int64N(x.end + 1))
		}
	case x.Operations < 1000 && x.oneIn(4):
		call.F = history.Scan
	case x.oneIn(4):
		call.F = history.Offsets
	default:
		call = history.Event{F: history.Poll, Offset: new(max(0, x.end-x.Int64N(8))), Txn: c.txn}
	}
	if x.Transactions && !x.oneIn(3) {
		call.Isolation = history.ReadCommitted
	}
	return call
}

func (x *execution) chooseSend(c *client) history.Event {
	if x.Transactions && c.txn == "" && x.oneIn(2) {
		c.txn = fmt.Sprint("t", x.serial)
	}
	call := history.Event{F: history.Send, Txn: c.txn}
	if x.Retries && x.oneIn(3) {
		call.Attempts = 2
	}
	for range 1 + x.IntN(x.BatchMax) {
		x.serial++
		value := x.serial
		if x.Values > 0 {
			value = x.IntN(x.Values)
		}
		call.Values = append(call.Values, "v"+strconv.Itoa(value))
		if x.Compaction {
			call.Keys = append(call.Keys, strconv.Itoa(x.IntN(3)))
			call.Tombstones = append(call.Tombstones, x.oneIn(6))
		}
	}
	return call
}

// attempt applies an operation, or fails to.
func (x *execution) attempt(call history.Event) history.Event {
	if x.Unknown && x.oneIn(20) {
		return history.Event{Type: history.Fail}
	}
	if call.Attempts > 1 && x.oneIn(2) {
		x.apply(call)
	}
	switch {
	case !x.Unknown || !x.oneIn(5):
		return x.apply(call)
	case x.oneIn(2):
		x.apply(call)
	case call.F == history.Send && call.Txn == "" && x.oneIn(2):
		x.late = append(x.late, call)
	}
	return history.Event{Type: history.Info}
}

func (x *execution) background() {
	if len(x.late) > 0 && x.oneIn(10) {
		x.apply(x.late[0])
		x.late = x.late[1:]
	}
	if !x.Compaction || !x.oneIn(10) {
		return
	}
	stable := x.stable()
	seen := map[string]bool{}
	for i := len(x.log) - 1; i >= 0; i-- {
		r := x.log[i]
		if r.Offset >= stable {
			continue
		}
		aborted := x.ended[r.txn] == history.Abort
		if aborted || seen[r.key] || r.tombstone {
			x.log = slices.Delete(x.log, i, i+1)
		}
		seen[r.key] = seen[r.key] || !aborted
	}
}

func (x *execution) stable() int64 {
	for _, r := range x.log {
		if r.txn != "" && x.ended[r.txn] == "" && r.Offset >= x.start {
			return r.Offset
		}
	}
	return x.end
}

func (x *execution) apply(call history.Event) history.Event {
	result := history.Event{Type: history.OK}
	switch call.F {
	case history.Send:
		if x.Gaps {
			x.end += x.Int64N(3)
		}
		result.Offset = new(x.end)
		for i, value := range call.Values {
			r := stored{Record: history.Record{Offset: x.end, Value: value}, txn: call.Txn}
			if len(call.Tombstones) > 0 {
				r.key, r.tombstone = call.Keys[i], call.Tombstones[i]
			}
			x.log = append(x.log, r)
			x.end++
		}
	case history.Commit, history.Abort:
		x.ended[call.Txn] = call.F
	case history.DeleteRecords:
		if call.Offset == nil {
			x.start = x.end
		}
		x.start = max(x.start, offsetOf(call.Offset))
		if !x.Terse {
			result.Start = new(x.start)
		}
	default:
		result.Records = x.read(call)
		if !x.Terse || call.F == history.Offsets {
			result.Start, result.End = new(x.start), new(x.end)
		}
		if call.F == history.Scan && call.Isolation == history.ReadCommitted && x.oneIn(2) {
			result.Stable = new(x.stable())
		}
		if x.Stale && call.F == history.Offsets {
			result.Start, result.End = nil, new(int64(0))
		}
	}
	return result
}

func (x *execution) read(call history.Event) (records []history.Record) {
	from, to := max(x.start, offsetOf(call.Offset)), x.end
	isolated := call.Isolation == history.ReadCommitted
	if isolated {
		to = x.stable()
	}
	first, _ := slices.BinarySearchFunc(x.log, from, func(r stored, offset int64) int {
		return int(r.Offset - offset)
	})
	for _, r := range x.log[first:] {
		if r.Offset >= to || call.F == history.Offsets || (call.F == history.Poll && x.oneIn(4)) {
			break
		}
		if !isolated || x.ended[r.txn] != history.Abort {
			records = append(records, r.Record)
		}
	}
	return records
}
