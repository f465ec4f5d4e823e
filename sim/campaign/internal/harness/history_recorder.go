package harness

import (
	"slices"

	"odradek/core/kafka"
	"odradek/jepsen/check"
	"odradek/sim"
	"odradek/sim/client"
)

// The code in history_*.go holds what clients have observed. The Recorder collects their operations
// for jepsen/check, and the Ledger tracks which topics and topic settings must or may exist.
//
// A request without a response may take effect at any later time, and both types must allow for
// that. This code sends no requests and never inspects a node.

// Recorder collects all client requests and responses in simulation order.
type Recorder struct {
	run *Run
	// times holds the time of each event.
	times      []kafka.Instant
	events     check.Event
	Operations int
	// WithoutRetention covers the partitions whose records are only deleted explicitly, and
	// WithRetention those with retention.
	WithoutRetention, WithRetention check.History
	// compacted and compactDelete cover compacted topics without and with retention.
	compacted, compactDelete check.History
	produces                 []*Produced
	// completed is set once the histories have the produces.
	completed bool
	// terms are the leaderships of each partition in a cluster; see history_producer_state.go.
	terms map[kafka.TopicPartition][]leadership
	// Calls holds the operations by ID. stamped is a callback that Stamp invokes for each event. Both
	// are nil unless the run is being recorded.
	Calls   map[int]sim.Call
	stamped func()
	// lossAt is the last event before which the cluster may have lost acknowledged writes, or 0.
	// lossReaches is the highest ID of an operation that was called by then.
	lossAt      check.Event
	lossReaches int
}

// Produced is a Produce operation in progress and its topic.
type Produced struct {
	check.Produce
	topic *Topic
	// Previous is the base offset of the last batch that had been acknowledged to this idempotent
	// producer in the partition when this batch was created, or 0. deliveries are the attempts to send
	// this batch.
	Previous   kafka.Offset
	deliveries []delivery
	// Timestamp is that of the batch of an idempotent producer.
	Timestamp kafka.Timestamp
}

// Stamp returns the next event number. Event numbers order requests and responses.
func (r *Recorder) Stamp() int64 {
	r.events++
	r.times = append(r.times, r.run.World.Now())
	if r.stamped != nil {
		r.stamped()
	}
	return int64(r.events)
}

// TimeOf returns the time of an event, or the current time if the event has not happened.
func (r *Recorder) TimeOf(e check.Event) kafka.Instant {
	switch {
	case e < 1:
		return 0
	case e > r.events:
		return r.run.World.Now()
	}
	return r.times[e-1]
}

// Latest returns the last event number.
func (r *Recorder) Latest() check.Event { return r.events }

// Operation begins an operation whose outcome is initially unknown.
func (r *Recorder) Operation(process int, called int64) check.Operation {
	r.Operations++
	if r.lossAt > 0 && check.Event(called) <= r.lossAt {
		r.lossReaches = r.Operations
	}
	if r.Calls != nil {
		r.Calls[r.Operations] = sim.Call{Operation: r.Operations, Process: process, Called: called}
	}
	return check.Operation{ID: r.Operations, Process: process, Call: check.Event(called),
		Return: check.Never}
}

// MarkLoss records that the effects of any operation that has been called so far may be lost.
func (r *Recorder) MarkLoss() {
	r.lossAt = r.events
	r.lossReaches = r.Operations
}

// LossExplains reports whether a violation involves an operation from before the last MarkLoss.
func (r *Recorder) LossExplains(v check.Violation) bool {
	return r.lossAt > 0 && (len(v.Operations) == 0 || slices.Min(v.Operations) <= r.lossReaches)
}

// Done returns a completed operation.
func (r *Recorder) Done(process int, call *client.Call) check.Operation {
	o := r.Operation(process, call.Called)
	o.Return, o.Outcome = check.Event(call.Returned), check.OK
	return o
}

// Of returns the history that a topic's partitions belong to.
func (r *Recorder) Of(t *Topic) *check.History {
	switch {
	case t.Compacted && t.Retention:
		return &r.compactDelete
	case t.Compacted:
		return &r.compacted
	case t.Retention:
		return &r.WithRetention
	}
	return &r.WithoutRetention
}

// Produce records a new batch, whose outcome is initially unknown.
func (r *Recorder) Produce(process int, called int64, t *Topic, partition int32,
	contents []client.Content) *Produced {
	p := &Produced{topic: t, Produce: check.Produce{
		Operation: r.Operation(process, called),
		Partition: t.Partition(partition), Records: hashes(contents),
		Acks: check.AcksAll, Base: kafka.NoOffset, ProducerID: kafka.NoProducerID,
	}}
	if t.Compacted {
		for i := range contents {
			p.Keys = append(p.Keys, check.HashOf(contents[i].Key))
			p.Tombstones = append(p.Tombstones, contents[i].Value == nil)
		}
	}
	r.produces = append(r.produces, p)
	return p
}

func hashes(contents []client.Content) []check.Hash {
	all := make([]check.Hash, len(contents))
	for i := range contents {
		all[i] = contents[i].Hash()
	}
	return all
}

// Records converts fetched records to their form in the history.
func Records(all []client.Read) []check.Record {
	list := make([]check.Record, len(all))
	for i := range all {
		list[i] = check.Record{Offset: all[i].Offset, Hash: all[i].Hash}
	}
	return list
}

// Check runs every check on all histories.
func (r *Recorder) Check(l *Ledger, search check.Search) (whole check.Verdict,
	searched check.Searched) {
	for _, h := range r.Histories(l) {
		one, more := check.RunSearched(h, search)
		whole.Add(one)
		searched.Add(more)
	}
	return whole, searched
}

// Histories completes the histories, and returns them. The run must have ended.
func (r *Recorder) Histories(l *Ledger) []*check.History {
	all := []*check.History{&r.WithoutRetention, &r.WithRetention, &r.compacted, &r.compactDelete}
	if r.completed {
		return all
	}
	r.completed = true
	byID := map[int]*Produced{}
	for _, p := range r.produces {
		if p.Sends == 0 {
			continue // it was never sent
		}
		sent := p.Produce
		if (sent.Sends > 1 && r.MayLackState(p)) || r.mayOutliveProducer(p) {
			sent.ProducerID = kafka.NoProducerID
		}
		byID[p.ID] = p
		h := r.Of(p.topic)
		h.Produces = append(h.Produces, sent)
	}
	r.WithRetention.Rules.Retention = true
	r.compacted.Rules = check.Rules{Compacted: true}
	r.compactDelete.Rules = r.compacted.Rules
	r.compactDelete.Rules.Retention = true
	names := map[kafka.TopicID]string{}
	for _, t := range l.Topics {
		if !t.ID.IsZero() {
			names[t.ID] = t.Name
		}
	}
	for _, h := range all {
		h.Names = names
		h.TombstoneMayExpire = r.run.tombstoneMayExpire
		h.ProducerMayExpire = func(p *check.Produce, by check.Event) bool {
			return r.run.ProducerMayExpire(byID[p.ID], by)
		}
		h.Rules.StaleFetch, h.Rules.Elections = l.MayBeStale, l.MayBeStale
	}
	return all
}

// KeepCalls makes the recorder store each operation in Calls, and invoke the callback stamped for
// each new event number.
func (r *Recorder) KeepCalls(stamped func()) { r.Calls, r.stamped = map[int]sim.Call{}, stamped }

// Successor returns an empty recorder that continues the numbering of events and operations.
func (r *Recorder) Successor() Recorder {
	return Recorder{run: r.run, times: r.times, events: r.events, Operations: r.Operations,
		Calls: r.Calls, stamped: r.stamped}
}

// FillProduceCalls records when each batch was first sent, which was unknown at its creation.
func (r *Recorder) FillProduceCalls() {
	for _, p := range r.produces {
		call := r.Calls[p.ID]
		call.Called = int64(p.Call)
		r.Calls[p.ID] = call
	}
}

// Origin identifies a record produced before a power loss.
type Origin struct {
	Batch *Produced
	Index int
}

// Origins returns the origin of each record hash.
func (r *Recorder) Origins() map[check.Hash]Origin {
	all := map[check.Hash]Origin{}
	for _, p := range r.produces {
		for i, hash := range p.Records {
			all[hash] = Origin{p, i}
		}
	}
	return all
}
