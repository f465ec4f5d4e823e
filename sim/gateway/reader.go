package gateway

import (
	"cmp"
	"slices"
	"time"

	"odradek/client/gateway"
	"odradek/core/env"
)

const (
	fetchBytesDefault = 1 << 20
	// pollCost is the minimum duration of a Poll, so that a busy loop advances simulated time.
	pollCost = time.Millisecond
)

// reader implements gateway.Reader. The background tasks are in fetch.go.
type reader struct {
	*Gateway
	config  gateway.ReaderConfig
	cursors []*cursor // sorted by partition
	// busy marks the brokers with a fetch in flight. The empty address stands for a leader lookup.
	busy map[env.Address]bool
}

// cursor is the read state of an assigned partition. Assign creates a new cursor, so the result of
// any fetch in flight is discarded.
type cursor struct {
	gateway.TopicPartition
	transactions     bool     // see gateway.ReaderConfig
	topicID          [16]byte // from ReaderConfig.TopicID, or zero
	position         int64
	lastStableOffset int64 // -1 until known
	paused, fetching bool
	leaderEpoch      int32          // of the latest fetch
	interrupted      bool           // see gateway.ErrInterrupted
	fetched          *gateway.Batch // prefetched records that Poll has not returned yet
}

// NewReader implements gateway.Gateway.
func (g *Gateway) NewReader(c gateway.ReaderConfig) (gateway.Reader, error) {
	c.FetchBytesMax = cmp.Or(c.FetchBytesMax, fetchBytesDefault)
	c.PartitionBytesMax = cmp.Or(c.PartitionBytesMax, fetchBytesDefault)
	return &reader{Gateway: g, config: c, busy: map[env.Address]bool{}}, nil
}

func (r *reader) find(p gateway.TopicPartition) (int, bool) {
	return slices.BinarySearchFunc(r.cursors, p, (*cursor).Compare)
}

// Assign implements gateway.Reader.
func (r *reader) Assign(p gateway.TopicPartition, offset int64) {
	r.Unassign(p)
	i, _ := r.find(p)
	c := &cursor{TopicPartition: p, position: offset, lastStableOffset: -1}
	c.transactions = r.config.Transactions
	if r.config.TopicID != nil {
		c.topicID = r.config.TopicID(p.Topic)
	}
	r.cursors = slices.Insert(r.cursors, i, c)
}

// Unassign implements gateway.Reader.
func (r *reader) Unassign(p gateway.TopicPartition) {
	if i, found := r.find(p); found {
		r.cursors = slices.Delete(r.cursors, i, i+1)
	}
}

// Pause implements gateway.Reader.
func (r *reader) Pause(p gateway.TopicPartition) {
	if i, found := r.find(p); found {
		r.cursors[i].paused = true
	}
}

// Resume implements gateway.Reader.
func (r *reader) Resume(p gateway.TopicPartition) {
	if i, found := r.find(p); found {
		r.cursors[i].paused = false
	}
}

// Lag implements gateway.Reader.
func (r *reader) Lag(p gateway.TopicPartition) (lag int64, known bool) {
	i, found := r.find(p)
	if !found {
		return 0, false
	}
	c := r.cursors[i]
	return max(0, c.lastStableOffset-c.position), c.lastStableOffset >= 0
}

// Close implements gateway.Reader.
func (r *reader) Close() { r.cursors = nil }

// Poll implements gateway.Reader.
func (r *reader) Poll(timeout time.Duration) ([]gateway.Batch, error) {
	deadline := r.task.Now().Plus(timeout)
	r.task.Sleep(pollCost)
	for !r.stopped {
		batches := r.take()
		r.startFetches()
		if len(batches) > 0 || r.task.Now() >= deadline ||
			r.wake.Wait(r.task, deadline, "records") != nil {
			return batches, nil
		}
	}
	return nil, gateway.ErrStopped
}

// take removes the prefetched records of the partitions that are not paused.
func (r *reader) take() (batches []gateway.Batch) {
	for _, c := range r.cursors {
		if c.fetched == nil || c.paused {
			continue
		}
		b := *c.fetched
		if n := r.options.PollRecordsMax; n > 0 && len(b.Records) > n {
			c.fetched.Records = b.Records[n:]
			b.Records, b.Next = b.Records[:n:n], b.Records[n-1].Offset+1
		} else {
			c.fetched = nil
		}
		if b.GapEnd = min(b.GapEnd, b.Next); b.GapEnd <= c.position {
			b.GapEnd = 0
		}
		c.position = b.Next
		batches = append(batches, b)
	}
	for _, b := range batches {
		if b.Err != nil {
			r.Unassign(b.TopicPartition)
		}
	}
	return batches
}
