package history

import (
	"cmp"
	"iter"
	"slices"
	"strconv"
	"time"

	"odradek/core/kafka"
	"odradek/jepsen/check"
	"odradek/jepsen/check/transactions"
)

// Numbered is an event with its position among the calls and returns of a check.History.
type Numbered struct {
	At    check.Event
	Event Event
}

// Conversion holds what a check.History does not record. Every field is optional.
type Conversion struct {
	// Time returns the time of a call or return.
	Time func(check.Event) time.Duration
	// Process returns the name of a process. The default is its number.
	Process func(int) string
	// Extra holds further events, such as faults. Each follows the call or return with its number.
	Extra []Numbered
	// Transactions is a history of other topics, which the same recorder has numbered.
	Transactions *transactions.History
}

// FromCheck merges histories whose events were numbered by one recorder. Their topics are Dense and
// have WeakAcks, as package check assumes.
func FromCheck(conversion Conversion, histories ...*check.History) []Event {
	return slices.Collect(conversion.Events(histories...))
}

// Events is like FromCheck, but builds one event at a time.
func (conversion Conversion) Events(histories ...*check.History) iter.Seq[Event] {
	c := &converter{Conversion: conversion}
	for _, h := range histories {
		declare := c.declarer(h.Names, Rules{
			Compacted: h.Rules.Compacted,
			Retention: h.Rules.Retention,
			Stale:     h.Rules.StaleFetch || h.Rules.Elections,
			WeakAcks:  true,
			Dense:     true,
		})
		c.addProduces(h, declare)
		c.addReads(h, declare)
		c.addDeletions(h, declare)
	}
	if c.Transactions != nil {
		c.addTransactions(c.Transactions)
	}
	for _, extra := range c.Extra {
		c.addStep(extra.At, func() Event { return extra.Event })
	}
	slices.SortFunc(c.steps, func(a, b step) int {
		return cmp.Or(cmp.Compare(a.at, b.at), cmp.Compare(a.index, b.index))
	})
	return func(yield func(Event) bool) {
		for _, s := range c.steps {
			if !yield(s.build()) {
				return
			}
		}
	}
}

type converter struct {
	Conversion
	steps  []step
	lastID int64
}

// step is an event that has yet to be built. index orders those with the same number.
type step struct {
	at    check.Event
	index int
	build func() Event
}

// location is the partition of an operation. topic is its declaration, or nil for a commit.
type location struct {
	topic     *Event
	partition int32
}

// declarer returns a function that declares each topic when it first sees it.
func (c *converter) declarer(names map[kafka.TopicID]string,
	rules Rules) func(kafka.TopicPartition) location {
	topics := map[kafka.TopicID]*Event{}
	return func(p kafka.TopicPartition) location {
		if topics[p.Topic] == nil {
			id := p.Topic.String()
			topic := Event{Type: Topic, Topic: cmp.Or(names[p.Topic], id), TopicID: id, Rules: rules}
			topics[p.Topic] = &topic
			c.addStep(-1, func() Event { return topic })
		}
		return location{topics[p.Topic], int32(p.Partition)}
	}
}

func (c *converter) addProduces(h *check.History, declare func(kafka.TopicPartition) location) {
	for i := range h.Produces {
		p := &h.Produces[i]
		if len(p.Records) == 0 {
			continue
		}
		call := func(e *Event) {
			e.Values = hashTexts(p.Records)
			e.Keys = hashTexts(p.Keys)
			e.Acks = AcksOf(p.Acks)
			if slices.Contains(p.Tombstones, true) {
				e.Tombstones = p.Tombstones
			}
			if p.Idempotent() {
				e.Producer = strconv.FormatInt(int64(p.ProducerID), 10)
			}
			if p.Sends > 1 {
				e.Attempts = p.Sends
			}
		}
		result := func(e *Event) { e.Offset = optional(p.Base) }
		c.add(p.Operation, Send, declare(p.Partition), call, result)
	}
}

func (c *converter) addReads(h *check.History, declare func(kafka.TopicPartition) location) {
	for _, f := range h.Fetches {
		call := func(e *Event) { e.Offset = optional(f.Offset) }
		c.add(f.Operation, Poll, declare(f.Partition), call, func(e *Event) {
			e.Records = recordsFrom(f.Records, f.Offset)
			e.Start = optional(f.LogStart)
			e.End = optional(f.HighWatermark)
		})
	}
	for _, l := range h.Lists {
		c.add(l.Operation, Offsets, declare(l.Partition), nil, func(e *Event) {
			if l.Earliest {
				e.Start = optional(l.Offset)
			} else {
				e.End = optional(l.Offset)
			}
		})
	}
	for _, s := range h.Scans {
		s.Outcome = check.OK // package check ignores a scan's outcome
		c.add(s.Operation, Scan, declare(s.Partition), nil, func(e *Event) {
			e.Records = recordsFrom(s.Records, s.LogStart)
			e.Start = optional(s.LogStart)
			e.End = optional(s.End)
		})
	}
}

func (c *converter) addDeletions(h *check.History, declare func(kafka.TopicPartition) location) {
	for _, d := range h.Deletes {
		call := func(e *Event) { e.Offset = optional(d.Before) }
		result := func(e *Event) { e.Start = optional(d.LogStart) }
		c.add(d.Operation, DeleteRecords, declare(d.Partition), call, result)
	}
	// The source does not record when a topic was deleted, so the deletions come last.
	deleted := map[kafka.TopicID]bool{}
	for _, p := range h.Gone {
		if !deleted[p.Topic] {
			deleted[p.Topic] = true
			c.add(atEnd(0), DeleteTopic, declare(kafka.TopicPartition{Topic: p.Topic}), nil, nil)
		}
	}
}

// atEnd returns a successful operation that follows all numbered events.
func atEnd(process int) check.Operation {
	return check.Operation{Process: process, Call: check.Never, Return: check.Never, Outcome: check.OK}
}

// add appends an operation's events. call and result, if not nil, fill in the invocation and the
// completion of a successful operation. A known outcome without a return event comes last.
func (c *converter) add(op check.Operation, f Func, where location, call, result func(*Event)) {
	c.lastID++
	id := c.lastID
	c.addStep(op.Call, func() Event {
		e := c.build(Event{Type: Invoke, ID: id, F: f}, op.Process, op.Call, call)
		if where.topic != nil {
			e.Topic, e.TopicID = where.topic.Topic, where.topic.TopicID
			e.Partition = where.partition
		}
		return e
	})
	if op.Return == check.Never && op.Outcome == check.Unknown {
		return
	}
	c.addStep(op.Return, func() Event {
		switch op.Outcome {
		case check.OK:
			return c.build(Event{Type: OK, ID: id, F: f}, op.Process, op.Return, result)
		case check.Failed:
			return c.build(Event{Type: Fail, ID: id, F: f}, op.Process, op.Return, nil)
		}
		return c.build(Event{Type: Info, ID: id, F: f}, op.Process, op.Return, nil)
	})
}

func (c *converter) addStep(at check.Event, build func() Event) {
	c.steps = append(c.steps, step{at, len(c.steps), build})
}

func (c *converter) build(e Event, process int, at check.Event, fill func(*Event)) Event {
	e.Process = strconv.Itoa(process)
	if c.Process != nil {
		e.Process = cmp.Or(c.Process(process), e.Process)
	}
	if c.Time != nil && at != check.Never {
		e.Time = c.Time(at)
	}
	if fill != nil {
		fill(&e)
	}
	return e
}

func optional(offset kafka.Offset) *int64 {
	if offset < 0 {
		return nil
	}
	return new(int64(offset))
}

func hashTexts(hashes []check.Hash) []string {
	var texts []string
	for _, hash := range hashes {
		texts = append(texts, hashText(hash))
	}
	return texts
}

// recordsFrom converts records, without the part of the first batch that precedes an offset.
func recordsFrom(records []check.Record, from kafka.Offset) []Record {
	for len(records) > 0 && records[0].Offset < from {
		records = records[1:]
	}
	converted := make([]Record, len(records))
	for i, record := range records {
		converted[i] = Record{int64(record.Offset), hashText(record.Hash)}
	}
	return converted
}
