package share

import (
	"math"
	"time"

	"odradek/broker/internal/gate"
	"odradek/broker/internal/persister"
	"odradek/core/kafka"
	"odradek/core/task"
)

const (
	// staleAfter is how long a share partition is used without a response from its coordinator. It
	// then reads its state again, to notice a reset, a deleted group or a newer leader.
	staleAfter = 5 * time.Second
	// readGrace is how long fetches wait for a partition's state read, regardless of their max_wait.
	// After that, a fetch skips the partition and continues with its other partitions.
	readGrace = 250 * time.Millisecond
	// retryInterval separates the attempts of a state read or write.
	retryInterval = 100 * time.Millisecond
)

// store is a share partition's link to its coordinator. One task performs the reads and writes, one
// at a time.
type store struct {
	// leaderEpoch and stateEpoch are the epochs at which the state was loaded.
	leaderEpoch kafka.LeaderEpoch
	stateEpoch  int32
	// contacted is when the last successful read or write began.
	contacted     kafka.Instant
	graceUntil    kafka.Instant
	reads, writes sequence
	storing       bool
	ranges        []persister.Range
	// gated is set while a read waits for pass, which is held until the read ends.
	gated bool
	pass  gate.Pass
}

// sequence numbers a partition's state reads, or its state writes, starting at 1.
type sequence struct {
	// wanted is the number of the last operation that a request needs. begun and done count the
	// operations that have started and completed. Invariant: done <= begun <= done + 1.
	wanted, begun, done uint64
	// signals[n%2] is notified when operation n completes. Only the operation in flight and the next
	// one have waiters.
	signals [2]task.Signal
}

func (s *sequence) complete() {
	s.done = s.begun
	s.signals[s.done%2].Broadcast()
}

func (s *sequence) abandon() {
	s.signals[0].Broadcast()
	s.signals[1].Broadcast()
}

func (p *partition) isStale() bool {
	return p.handler.World.Loop.Now().Since(p.contacted) >= staleAfter
}

// requestRead schedules the state read with the given number.
func (p *partition) requestRead(number uint64) {
	p.wantRead(number)
	p.startStoring()
}

func (p *partition) wantRead(number uint64) {
	if p.reads.wanted <= p.reads.done {
		p.graceUntil = p.handler.World.Loop.Now().Plus(readGrace)
	}
	p.reads.wanted = max(p.reads.wanted, number)
}

// awaitRead waits until a state read succeeds or the partition closes. It returns false after
// readGrace.
func (p *partition) awaitRead(t *task.Task) bool {
	return p.isClosed() ||
		p.reads.signals[(p.reads.done+1)%2].Wait(t, p.graceUntil, "a share state read") == nil
}

// awaitWrite waits until the state write with the given number is durable.
func (p *partition) awaitWrite(t *task.Task, number uint64,
	deadline kafka.Instant) kafka.ErrorCode {
	for p.writes.done < number {
		if p.isClosed() {
			return p.code
		}
		if p.writes.signals[number%2].Wait(t, deadline, "a share state write") != nil {
			return kafka.ErrCoordinatorNotAvailable
		}
	}
	return kafka.None
}

func (p *partition) startStoring() {
	if !p.storing {
		p.storing = true
		p.handler.World.Loop.Spawn("store share state", p.runStore)
	}
}

func (p *partition) runStore(t *task.Task) {
	for !p.isClosed() && (p.reads.wanted > p.reads.done || p.state.Dirty()) {
		// Read the state first if a read was requested. Also do so if the partition is stale and no
		// consumer waits for the write: the group may have been deleted and recreated since the last
		// contact.
		if p.reads.wanted > p.reads.done || p.isStale() && p.writes.wanted <= p.writes.done {
			p.readState(t)
		}
		p.pass.Release()
		if !p.isClosed() && p.state.Dirty() {
			p.writeChanges(t)
		}
	}
	p.pass.Release()
	p.storing = false
}

// writeChanges stores all changes since the previous write.
func (p *partition) writeChanges(t *task.Task) {
	w := p.state.BeginWrite()
	p.writes.begun++
	p.ranges = p.ranges[:0]
	for _, r := range w.Ranges {
		p.ranges = append(p.ranges, persister.Range{First: r.First, Last: r.End - 1,
			State: int8(r.State), DeliveryCount: r.Deliveries})
	}
	if !p.write(t, persister.Update{StartOffset: w.Start, Ranges: p.ranges,
		DeliveryCompleteCount: int32(min(w.Finished, math.MaxInt32))}) {
		return
	}
	p.handler.World.Trace.Sometimes("share state changes during a write", p.state.Dirty())
	p.state.EndWrite()
	p.stalled = false
	p.wakeNext() // serve queued fetches before the consumers that just acknowledged
	p.writes.complete()
	p.startArchiving()
}

// write retries an update until it is durable. It returns false if the partition has closed.
func (p *partition) write(t *task.Task, u persister.Update) bool {
	u.StateEpoch, u.LeaderEpoch = p.stateEpoch, p.leaderEpoch
	for h := p.handler; !p.isClosed(); {
		began := t.Now()
		code := h.Persister.Write(t, p.key, u)
		if h.World.Trace.Sometimes("a share state write fails", code != kafka.None); code == kafka.None {
			p.contacted = began
			p.trace("share state stored", int64(u.StartOffset))
			return !p.isClosed()
		}
		p.fail(t, code)
	}
	return false
}

// fail handles an error from the coordinator. It closes the partition, or waits before a retry. The
// error codes returned to clients follow Kafka's SharePartition.fetchPersisterError.
func (p *partition) fail(t *task.Task, code kafka.ErrorCode) {
	if p.isClosed() {
		return
	}
	switch log := p.handler.World.Log; code {
	case kafka.ErrFencedStateEpoch:
		p.reset()
	case kafka.ErrFencedLeaderEpoch:
		p.close(kafka.ErrNotLeaderOrFollower)
	case kafka.ErrUnknownTopicOrPartition, kafka.ErrGroupIDNotFound:
		p.close(code)
	case kafka.ErrInvalidRequest:
		log.Debug("share partition is not initialized", p.logAttrs()...)
		p.close(kafka.ErrUnknownServerError)
	default:
		log.Warn("share state is unavailable", p.logAttrs("error", code, "remedy",
			"check the leaders, ISR and ACLs of "+kafka.ShareGroupStateTopic)...)
		if p.state == nil && len(p.queue) == 0 && t.Now().Since(p.used) >= staleAfter {
			p.reset()
			return
		}
		t.Sleep(retryInterval)
	}
}

// reset closes the partition so that the next fetch reloads it.
func (p *partition) reset() {
	p.wasReset = true
	p.close(kafka.ErrNotLeaderOrFollower)
}
