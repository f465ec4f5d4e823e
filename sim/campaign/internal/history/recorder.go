package history

import (
	"odradek/core/kafka"
	"odradek/jepsen/check"
	"odradek/sim"
	"odradek/sim/client"
)

// Recorder writes the history of a run: everything that clients asked and were
// told, in the one order in which the world had it happen.
type Recorder struct {
	events     check.Event
	Operations int
	// WithoutRetention are the partitions whose records stay until somebody deletes them,
	// WithRetention those of topics with retention.
	WithoutRetention, WithRetention check.History
	// thinned and passing are those of compacted topics, without retention and with it.
	thinned, passing check.History
	produces         []*Produced
	// terms are the leaderships of each partition in a cluster; see producer_state.go.
	terms map[kafka.TopicPartition][]leadership
	// Calls are the operations by their IDs, for the story of a run that is recorded: then
	// stamped is called at each stamp. Otherwise both are nil.
	Calls   map[int]sim.Call
	stamped func()
}

// Produced is a Produce in the making, and the topic it belongs to.
type Produced struct {
	check.Produce
	topic *Topic
	// Previous is the base offset of the last batch that an idempotent producer knew to be in the
	// partition when it created this one, or 0. deliveries are its attempts to send this one.
	Previous   kafka.Offset
	deliveries []delivery
}

// Stamp numbers calls and answers.
func (r *Recorder) Stamp() int64 {
	r.events++
	if r.stamped != nil {
		r.stamped()
	}
	return int64(r.events)
}

// Operation begins an operation of a process: its outcome is unknown until
// somebody knows it.
func (r *Recorder) Operation(process int, called int64) check.Operation {
	r.Operations++
	if r.Calls != nil {
		r.Calls[r.Operations] = sim.Call{Operation: r.Operations, Process: process, Called: called}
	}
	return check.Operation{ID: r.Operations, Process: process, Call: check.Event(called),
		Return: check.Never}
}

// Done is an operation that was answered.
func (r *Recorder) Done(process int, call *client.Call) check.Operation {
	o := r.Operation(process, call.Called)
	o.Return, o.Outcome = check.Event(call.Returned), check.OK
	return o
}

// Of is the history that a topic's partitions belong to.
func (r *Recorder) Of(t *Topic) *check.History {
	switch {
	case t.Compacted && t.Retention:
		return &r.passing
	case t.Compacted:
		return &r.thinned
	case t.Retention:
		return &r.WithRetention
	}
	return &r.WithoutRetention
}

// Produce begins the history of a batch.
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

// Check holds all histories against every check. KeepsTombstones is what the compacted
// topics promise.
func (r *Recorder) Check(
	l *Ledger, search check.Search, tombstonesStay bool,
) (check.Verdict, check.Searched) {
	for _, p := range r.produces {
		if p.Sends == 0 {
			continue // it never left
		}
		sent := p.Produce
		if sent.Sends > 1 && r.MayLackState(p) {
			sent.ProducerID = kafka.NoProducerID
		}
		h := r.Of(p.topic)
		h.Produces = append(h.Produces, sent)
	}
	r.WithRetention.Rules.Retention = true
	r.thinned.Rules = check.Rules{Compacted: true, TombstonesStay: tombstonesStay}
	r.passing.Rules = r.thinned.Rules
	r.passing.Rules.Retention = true
	names := map[kafka.TopicID]string{}
	for _, t := range l.Topics {
		if !t.ID.IsZero() {
			names[t.ID] = t.Name
		}
	}
	var whole check.Verdict
	var searched check.Searched
	for _, h := range []*check.History{&r.WithoutRetention, &r.WithRetention, &r.thinned, &r.passing} {
		h.Names = names
		h.Rules.StaleFetch, h.Rules.Elections = l.MayBeStale, l.MayBeStale
		one, more := check.RunSearched(h, search)
		whole.Add(one)
		searched.Add(more)
	}
	return whole, searched
}

// KeepCalls makes the recorder keep each operation's call, and invoke stamped at every stamp.
func (r *Recorder) KeepCalls(stamped func()) { r.Calls, r.stamped = map[int]sim.Call{}, stamped }

// Successor returns an empty recorder that continues the numbering of events and operations.
func (r *Recorder) Successor() Recorder {
	return Recorder{events: r.events, Operations: r.Operations, Calls: r.Calls, stamped: r.stamped}
}

// FillProduceCalls enters when batches were sent first: that was not known when they were made.
func (r *Recorder) FillProduceCalls() {
	for _, p := range r.produces {
		call := r.Calls[p.ID]
		call.Called = int64(p.Call)
		r.Calls[p.ID] = call
	}
}

// Origin is which record of which batch of the first life has a hash.
type Origin struct {
	Batch *Produced
	Index int
}

// Origins finds them all.
func (r *Recorder) Origins() map[check.Hash]Origin {
	all := map[check.Hash]Origin{}
	for _, p := range r.produces {
		for i, hash := range p.Records {
			all[hash] = Origin{p, i}
		}
	}
	return all
}
