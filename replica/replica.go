package replica

import (
	"errors"

	"odradek/core/assert"
	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/task"
	"odradek/core/variant"
)

// Replica is this broker's replica of a partition: its log and its role. Only the owning shard may
// use it.
type Replica struct {
	Topic     string
	Partition kafka.TopicPartition
	Log       *log.Log
	// Variant is env.World.Variant.
	Variant *variant.Rules

	self kafka.BrokerID
	role Role
	// leader is the partition's leader in epoch, or NoBroker.
	leader kafka.BrokerID
	epoch  kafka.LeaderEpoch
	// leaderStart is the log end offset at which this broker became leader.
	leaderStart kafka.Offset
	// deletedTo is the highest log start offset that may have been reported in a DeleteRecords
	// response. A follower that still has records below it cannot join the ISR.
	deletedTo kafka.Offset
	// announcedStart is the log start offset for which followers were last woken.
	announcedStart kafka.Offset
	// isr and elr are the in-sync and eligible leader replicas as of the partition epoch in version.
	isr, elr []kafka.BrokerID
	version  kafka.PartitionEpoch
	// followers is the leader's view of the other replicas, and proposal is its pending ISR change.
	// Until that is resolved, the high watermark waits for both the current and the proposed ISR.
	followers []follower
	proposal  *Proposal
	// highWatermark is the first offset not yet flushed by every member of the ISR and the ELR.
	// Invariant: logStartOffset <= highWatermark <= logEndOffset. It decreases only after an unclean
	// leader election.
	highWatermark kafka.Offset

	// waiting holds the pending waits. Only a leader has any, except that a follower may have entries
	// in waiting.watches.
	waiting waiting
	// changeWatches end at the next change; see WatchChange.
	changeWatches watchList
	// stopAdvancing unsubscribes from the log's flush notifications.
	stopAdvancing func()
}

// waiting holds the operations that are waiting on the replica.
type waiting struct {
	// acks wait for the high watermark, flushes for the local flushed end offset, and deletions for
	// the low watermark.
	acks, flushes, deletions ackQueue
	// watches are notified when the high watermark advances, followerWatches when the log end offset
	// does.
	watches, followerWatches watchList
}

// New returns a replica for a recovered log. It is Offline until SetLeader is called. A recovered
// log is fully flushed, and the high watermark starts at its end.
func New(topic string, l *log.Log, id kafka.TopicPartition, self kafka.BrokerID) *Replica {
	return &Replica{Topic: topic, Partition: id, Log: l, self: self, leader: kafka.NoBroker,
		epoch: kafka.NoLeaderEpoch, isr: []kafka.BrokerID{self}, highWatermark: l.FlushedEndOffset()}
}

// Leads reports whether this broker is the partition's leader. Only a leader accepts appends and
// waits for acknowledgements.
func (r *Replica) Leads() bool { return r.role == Leader }

// Role returns the replica's role.
func (r *Replica) Role() Role { return r.role }

// Leader returns the partition's leader, or NoBroker.
func (r *Replica) Leader() kafka.BrokerID { return r.leader }

// Epoch returns the current leader epoch, which a leader writes into each batch.
func (r *Replica) Epoch() kafka.LeaderEpoch { return r.epoch }

// ISR returns the in-sync replicas.
func (r *Replica) ISR() []kafka.BrokerID { return r.isr }

// HighWatermark returns the first offset that is not yet visible to consumers.
func (r *Replica) HighWatermark() kafka.Offset { return r.highWatermark }

// LastStableOffset returns the first offset that is not yet visible to read_committed consumers.
// Every transaction with a record below this offset has its marker below the high watermark. The
// offset never exceeds the high watermark, and advances only when the high watermark does.
func (r *Replica) LastStableOffset() kafka.Offset { return r.Log.LastStableOffset(r.highWatermark) }

// LowWatermark returns the lowest flushed log start offset in the maximal ISR and the ELR. All of
// those replicas have deleted the records below it. Source: KIP-107.
func (r *Replica) LowWatermark() kafka.Offset {
	low := r.Log.FlushedStartOffset()
	for i := range r.followers {
		if f := &r.followers[i]; r.WaitsFor(f.id) {
			low = min(low, f.start)
		}
	}
	return low
}

// Append appends a validated batch in the current leader epoch, without blocking. The error code
// reports a client error (see log.Log.Append), and the error a storage failure.
func (r *Replica) Append(b batch.Batch) (log.Appended, kafka.ErrorCode, error) {
	assert.That(r.role == Leader, "only a leader appends produced batches")
	appended, code, err := r.Log.Append(b, r.epoch)
	assert.That(r.highWatermark <= r.Log.LogEndOffset(), "highWatermark <= logEndOffset")
	r.waiting.followerWatches.notify()
	r.notifyChange()
	return appended, code, err
}

// advance raises the high watermark to FlushedByAll, then completes the waits for the high
// watermark, the local flush and the low watermark. It updates the high watermark first because
// waiters may read immediately.
func (r *Replica) advance() {
	own, stable, before := r.Log.FlushedEndOffset(), r.LastStableOffset(), r.highWatermark
	if rule := r.Variant.Get().Commit; rule != nil {
		r.highWatermark = max(before, min(own, rule(r.describeProgress())))
	} else {
		r.highWatermark = r.FlushedByAll()
	}
	assert.That(r.highWatermark >= before, "the high watermark never decreases")
	assert.That(r.LastStableOffset() >= stable, "the last stable offset never decreases")
	moved := r.highWatermark > before
	if moved || r.Log.FlushedStartOffset() != r.announcedStart || r.Log.Failed() != nil {
		r.notifyChange()
	}
	r.waiting.deletions.release(r.LowWatermark())
	r.waiting.flushes.release(own)
	r.announceLogStart()
	if moved {
		r.waiting.acks.release(r.highWatermark)
		r.waiting.watches.notify()
	} else if r.Log.Failed() != nil {
		r.abandonWaiters()
	}
}

// describeProgress returns the input of variant.Rules.Commit.
func (r *Replica) describeProgress() variant.Progress {
	all := []variant.Replica{{ID: r.self, Flushed: r.Log.FlushedEndOffset(), Electable: true}}
	for _, f := range r.followers {
		all = append(all, variant.Replica{ID: f.id, Flushed: f.end, Electable: r.WaitsFor(f.id)})
	}
	return variant.Progress{EpochStart: r.leaderStart, Replicas: all}
}

// abandonWaiters fails all pending waits and ends all watches.
func (r *Replica) abandonWaiters() {
	r.waiting.acks.abandon()
	r.waiting.flushes.abandon()
	r.waiting.deletions.abandon()
	r.waiting.watches.end()
	r.waiting.followerWatches.end()
}

// ErrNotLeader is returned by a wait if the broker is no longer the leader. The outcome of the
// operation is unknown.
var ErrNotLeader = errors.New("the broker is not the partition leader")

// AwaitHighWatermark registers a waiter, which is called with tag when the high watermark reaches
// offset or the broker loses leadership. The offset must be above the current high watermark.
// Waiters complete in offset order.
func (r *Replica) AwaitHighWatermark(offset kafka.Offset, waiter AckWaiter, tag int) {
	assert.That(r.role == Leader, "only a leader accepts waiters")
	assert.That(offset > r.highWatermark, "the awaited offset is above the high watermark")
	r.waiting.acks.push(ack{offset: offset, waiter: waiter, tag: tag})
}

// AwaitFlushed is like AwaitHighWatermark but waits only for the local flush.
func (r *Replica) AwaitFlushed(offset kafka.Offset, waiter AckWaiter, tag int) {
	assert.That(r.role == Leader, "only a leader accepts waiters")
	assert.That(offset > r.Log.FlushedEndOffset(), "the awaited offset is not yet flushed")
	r.waiting.flushes.push(ack{offset: offset, waiter: waiter, tag: tag})
}

// AwaitAcknowledged blocks the task until the high watermark reaches offset. It fails with
// ErrNotLeader or task.ErrDeadline.
func (r *Replica) AwaitAcknowledged(t *task.Task, offset kafka.Offset,
	deadline kafka.Instant) error {
	if r.role == Leader && offset <= r.highWatermark {
		return nil
	}
	return r.await(t, &r.waiting.acks, offset, deadline)
}

// DeleteRecords advances the log start offset to the offset before, and blocks until the low
// watermark reaches that offset. It returns the start offset to report to the client. From then on,
// a replica that still has records below the returned offset cannot join the ISR. It fails with
// ErrNotLeader, task.ErrDeadline or a log error.
func (r *Replica) DeleteRecords(t *task.Task, before kafka.Offset,
	deadline kafka.Instant) (kafka.Offset, error) {
	assert.That(before <= r.highWatermark, "only committed records are deleted")
	if err := r.Log.DeleteRecords(before); err != nil {
		return 0, err
	}
	// Wait until the low watermark also reaches deletedTo, which a client may already have seen. The
	// low watermark can fall back below deletedTo if a delayed fetch reports a stale log start offset.
	before = max(before, r.deletedTo)
	if r.role != Leader || before > r.LowWatermark() {
		if err := r.await(t, &r.waiting.deletions, before, deadline); err != nil {
			return 0, err
		}
	}
	r.deletedTo = max(r.deletedTo, before, r.LowWatermark())
	return r.deletedTo, nil
}

func (r *Replica) await(t *task.Task, q *ackQueue, offset kafka.Offset,
	deadline kafka.Instant) error {
	if r.role != Leader {
		return ErrNotLeader
	}
	w := &waitingTask{}
	q.push(ack{offset: offset, waiter: w})
	_, err := w.done.Await(t, deadline, "the partition's replicas")
	return err
}

// waitingTask is an AckWaiter that wakes a task.
type waitingTask struct{ done task.Future[struct{}] }

func (w *waitingTask) Acknowledged(int) { w.done.Resolve(struct{}{}, nil) }
func (w *waitingTask) Abandoned(int)    { w.done.Resolve(struct{}{}, ErrNotLeader) }

// Watch notifies w's owner whenever the high watermark advances, until Unwatch. A role change sends
// a final notification and ends the watch.
func (r *Replica) Watch(w *Watch) {
	assert.That(r.role != Offline, "an offline replica is not watched")
	r.waiting.watches.add(w)
}

// NotifyWatchers notifies the owners of watches although the high watermark has not advanced.
func (r *Replica) NotifyWatchers() { r.waiting.watches.notify() }

// WatchEnd is like Watch but notifies on every append. It is used for follower fetches.
func (r *Replica) WatchEnd(w *Watch) {
	assert.That(r.role == Leader, "only a leader's log end is watched")
	r.waiting.followerWatches.add(w)
}
