package driver

import (
	"bytes"
	"cmp"
	"container/heap"
	"fmt"

	"odradek/client/gateway"
	"odradek/streams/internal/task"
	"odradek/streams/state"
)

// These limits turn an endless cycle of topics into an error. hopsMax limits the topics that one
// input record may pass through, and pendingMax the records queued in a partition.
const hopsMax, pendingMax = 10_000, 1 << 20

// partition holds the records that its reader has yet to process.
type partition struct {
	topic     string
	end       int64
	reader    *runner // nil for an output
	pending   []pendingRecord
	next      int64 // the first offset that has been neither queued nor skipped
	committed *gateway.Offset
	time      int64 // the Input.Time of committed
}

type pendingRecord struct {
	gateway.Record
	hops int
}

// Pipe writes a record, and processes it and all resulting records. If the error policy is to stop,
// Pipe discards each record that fails and returns the first failure.
func (d *Driver) Pipe(to gateway.TopicPartition, r gateway.Record) error {
	for _, spec := range d.config.Graph.Globals {
		if err := spec.CheckRecord(spec.InlineIDs(r)); err != nil && spec.Changelog == to.Topic {
			return err
		}
	}
	d.hops = 0
	newMatch := d.counts[to.Topic] == 0 && d.config.Graph.Reader(to.Topic) != nil
	if d.append(to, r); newMatch {
		return d.Restart()
	}
	return cmp.Or(d.drain(), d.advanceClosers())
}

// Advance moves the wall clock, then fires wall-clock timers and advances idle tasks.
func (d *Driver) Advance(millis int64) error {
	for _, r := range d.tasks {
		r.Idle(d.Now()) // starts the idle period
	}
	end := d.config.Now + millis
	if err := d.awaitQuiet(end); err != nil {
		return err
	}
	d.config.Now = end
	return d.untilQuiet(func(r *runner) (bool, error) {
		step, err := r.Tick(d.Now())
		if step == nil && err == nil {
			step, err = r.Advance(d.Now())
		}
		if step == nil && err == nil {
			step, err = d.close(r)
		}
		return step != nil, cmp.Or(err, d.autoCommit(r))
	})
}

// Commit commits all tasks, and also processes and commits the records that they flush.
func (d *Driver) Commit() error {
	return d.untilQuiet(func(r *runner) (bool, error) {
		if _, err := d.close(r); err != nil {
			return false, err
		}
		return r.Dirty(), d.commit(r)
	})
}

// untilQuiet applies act to each task and processes the output, until no task has acted.
func (d *Driver) untilQuiet(act func(*runner) (acted bool, err error)) error {
	for range hopsMax {
		quiet := true
		for _, r := range d.tasks {
			d.hops = 0
			acted, err := act(r)
			if err := cmp.Or(err, d.drain()); err != nil {
				return err
			}
			quiet = quiet && !acted
		}
		if quiet {
			return nil
		}
	}
	return fmt.Errorf("tasks are still active after %d rounds; break the cycle of topics", hopsMax)
}

func (d *Driver) drain() (first error) {
	for len(d.ready) > 0 {
		p := heap.Pop(&d.ready).(*partition)
		r := p.pending[0]
		if r.hops > hopsMax || len(p.pending) > pendingMax {
			p.pending = nil
			return fmt.Errorf("records keep arriving in topic %q; break the cycle of topics", p.topic)
		}
		if p.pending, d.hops = p.pending[1:], r.hops; len(p.pending) > 0 {
			heap.Push(&d.ready, p)
		}
		step := task.Step{Kind: task.RecordStep, Now: d.Now(), Topic: p.topic, Record: r.Record}
		first = cmp.Or(first, p.reader.Apply(step), d.closeDirect(p.reader), d.autoCommit(p.reader))
	}
	return first
}

func (d *Driver) autoCommit(r *runner) error {
	if d.config.ManualCommit {
		return nil
	}
	return d.commit(r)
}

func (d *Driver) commit(r *runner) error {
	if _, err := r.Flush(d.Now()); err != nil || !r.Dirty() {
		return err
	}
	if err := r.ShareKeys(&d.sightings); err != nil {
		return err
	}
	for _, spec := range r.sub.Stores {
		s := d.store(spec, r.partition)
		s.Expire()
		changelog := gateway.TopicPartition{Topic: spec.Changelog, Partition: r.partition}
		for c := range s.Changes {
			d.append(changelog, gateway.Record{Key: c.Key, Value: c.Value, Timestamp: c.Time})
		}
		if err := s.Commit(state.Checkpoint{}); err != nil {
			return err
		}
	}
	for _, offset := range r.Offsets() {
		p := d.partition(offset.TopicPartition)
		p.committed = &offset
		p.time = r.Input(offset.Topic).Time
	}
	r.Committed()
	return nil
}

func (d *Driver) append(to gateway.TopicPartition, r gateway.Record) {
	d.create(to.Topic, 1)
	p, e := d.partition(to), Entry{clone(r), to.Partition}
	e.Offset = p.end
	p.end++
	d.logs[to.Topic] = append(d.logs[to.Topic], e)
	for _, spec := range d.config.Graph.Globals {
		if spec.Changelog == to.Topic {
			d.restore(spec, e)
		}
	}
	d.enqueue(p, e)
}

func (d *Driver) enqueue(p *partition, e Entry) {
	if p.reader != nil && e.Offset >= p.next {
		p.next = e.Offset + 1
		if p.pending = append(p.pending, pendingRecord{e.Record, d.hops + 1}); len(p.pending) == 1 {
			heap.Push(&d.ready, p)
		}
	}
}

func (d *Driver) partition(id gateway.TopicPartition) *partition {
	if d.partitions[id] == nil {
		d.partitions[id] = &partition{topic: id.Topic}
	}
	return d.partitions[id]
}

// clone copies the key and the value. Headers are never modified.
func clone(r gateway.Record) gateway.Record {
	r.Key, r.Value = bytes.Clone(r.Key), bytes.Clone(r.Value)
	return r
}

// readyHeap orders partitions by the timestamp of their next record. Java's TopologyTestDriver
// uses a binary heap too, so ties break in the same way.
type readyHeap []*partition

func (h readyHeap) Len() int      { return len(h) }
func (h readyHeap) Swap(i, j int) { h[i], h[j] = h[j], h[i] }
func (h *readyHeap) Push(p any)   { *h = append(*h, p.(*partition)) }

// Less implements heap.Interface.
func (h readyHeap) Less(i, j int) bool {
	return h[i].pending[0].Timestamp < h[j].pending[0].Timestamp
}

// Pop implements heap.Interface.
func (h *readyHeap) Pop() any {
	last := (*h)[len(*h)-1]
	*h = (*h)[:len(*h)-1]
	return last
}
