package replica

import (
	"errors"

	"odradek/core/assert"
	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/task"
)

// Replica is this broker's replica of a partition, on the shard that owns it: its log, and
// the role that the broker has for it.
type Replica struct {
	Topic     string
	Partition kafka.TopicPartition
	Log       *log.Log

	self kafka.BrokerID
	role Role
	// leader is who leads the partition at the epoch, or NoBroker.
	leader kafka.BrokerID
	epoch  kafka.LeaderEpoch
	// began is where the log ended when this broker began to lead.
	began kafka.Offset
	// deletedTo is up to where somebody may have been told that records are gone: who still has
	// some of them can't be in sync.
	deletedTo kafka.Offset
	// announcedStart is the log start offset for which followers were woken last.
	announcedStart kafka.Offset
	// isr are the in-sync replicas as the metadata have them at a version, and elr those that may be
	// elected without being in sync.
	isr, elr []kafka.BrokerID
	version  kafka.PartitionEpoch
	// followers are the other replicas, as a leader knows them, and proposal what it has asked the
	// controller to make of the isr: until that is known, the highWatermark waits for the members
	// of both.
	followers []follower
	proposal  *Proposal
	// highWatermark is the first offset not yet flushed by every member of the
	// isr and the elr. Invariant: logStartOffset <= highWatermark <= logEndOffset; it only
	// moves up, but for an unclean election.
	highWatermark kafka.Offset

	// What waits is here only while the role is Leader, but for waiting.watches.
	waiting waiting
	// stopAdvancing ends being told what the log has flushed.
	stopAdvancing func()
}

// waiting is all that waits for a leader.
type waiting struct {
	// acks wait for the highWatermark, flushes for the flushed end of this broker's log alone,
	// deletions for the lowWatermark.
	acks, flushes, deletions ackQueue
	// watches are told of the highWatermark, followerWatches of the log's end.
	watches, followerWatches watchList
}

// New makes a replica from its recovered log. It is Offline until SetLeader. Everything
// recovered is flushed, and the highWatermark begins at its end.
func New(topic string, l *log.Log, id kafka.TopicPartition, self kafka.BrokerID) *Replica {
	return &Replica{Topic: topic, Partition: id, Log: l, self: self, leader: kafka.NoBroker,
		epoch: kafka.NoLeaderEpoch, isr: []kafka.BrokerID{self}, highWatermark: l.FlushedEndOffset()}
}

// Leads reports whether this broker leads the partition. Only then may anything be appended,
// read for clients or waited for.
func (r *Replica) Leads() bool { return r.role == Leader }

// Role is what the broker is to the partition.
func (r *Replica) Role() Role { return r.role }

// Leader is who leads the partition, or NoBroker.
func (r *Replica) Leader() kafka.BrokerID { return r.leader }

// Epoch is the leader epoch of the role. A leader stamps batches with it.
func (r *Replica) Epoch() kafka.LeaderEpoch { return r.epoch }

// ISR are the in-sync replicas.
func (r *Replica) ISR() []kafka.BrokerID { return r.isr }

// HighWatermark is the first offset that consumers may not see yet.
func (r *Replica) HighWatermark() kafka.Offset { return r.highWatermark }

// LastStableOffset is the first offset that a read_committed consumer may not see yet: every
// transaction with a record below it has its end marker below the highWatermark. It is at or
// below the highWatermark and, like that, only moves up, at the same moments.
func (r *Replica) LastStableOffset() kafka.Offset { return r.Log.LastStableOffset(r.highWatermark) }

// LowWatermark is the least flushed logStartOffset of those it WaitsFor: what is below it is
// gone everywhere. Source: KIP-107.
func (r *Replica) LowWatermark() kafka.Offset {
	low := r.Log.FlushedStartOffset()
	for i := range r.followers {
		if f := &r.followers[i]; r.WaitsFor(f.id) {
			low = min(low, f.start)
		}
	}
	return low
}

// Append writes a validated batch under the leader's epoch, without waiting. The
// code is the client's fault (see log.Log.Append), err is the disk's.
func (r *Replica) Append(b batch.Batch) (log.Appended, kafka.ErrorCode, error) {
	assert.That(r.role == Leader, "only a leader appends produced batches")
	appended, code, err := r.Log.Append(b, r.epoch)
	assert.That(r.highWatermark <= r.Log.LogEndOffset(), "highWatermark <= logEndOffset")
	r.waiting.followerWatches.tell()
	return appended, code, err
}

// advance moves the highWatermark to FlushedByAll and tells who waited
// for that, for what is flushed here, or for the lowWatermark. It has moved before anybody is told:
// they may read at once.
func (r *Replica) advance() {
	own, stable, before := r.Log.FlushedEndOffset(), r.LastStableOffset(), r.highWatermark
	r.highWatermark = r.FlushedByAll()
	assert.That(r.highWatermark >= before, "the high watermark never decreases")
	assert.That(r.LastStableOffset() >= stable, "the last stable offset never decreases")
	moved := r.highWatermark > before
	r.waiting.deletions.release(r.LowWatermark())
	r.waiting.flushes.release(own)
	r.announceLogStart()
	if moved {
		r.waiting.acks.release(r.highWatermark)
		r.waiting.watches.tell()
	} else if r.Log.Failed() != nil {
		r.giveUpWaiting()
	}
}

// giveUpWaiting tells everybody who waits that it was in vain.
func (r *Replica) giveUpWaiting() {
	r.waiting.acks.abandon()
	r.waiting.flushes.abandon()
	r.waiting.deletions.abandon()
	r.waiting.watches.end()
	r.waiting.followerWatches.end()
}

// ErrNotLeader ends a wait: this broker does not lead the partition any more. What was waited
// for may happen all the same, or not.
var ErrNotLeader = errors.New("the broker is not the partition leader")

// AwaitHighWatermark has the waiter told, with its tag, once the highWatermark has reached an
// offset, or once this broker does not lead any more. It is for offsets that are above it now;
// waits are released in the order of their offsets.
func (r *Replica) AwaitHighWatermark(offset kafka.Offset, waiter AckWaiter, tag int) {
	assert.That(r.role == Leader, "only a leader accepts waiters")
	assert.That(offset > r.highWatermark, "the awaited offset is above the high watermark")
	r.waiting.acks.push(ack{offset: offset, waiter: waiter, tag: tag})
}

// AwaitFlushed is AwaitHighWatermark for what this broker alone has to have on disk.
func (r *Replica) AwaitFlushed(offset kafka.Offset, waiter AckWaiter, tag int) {
	assert.That(r.role == Leader, "only a leader accepts waiters")
	assert.That(offset > r.Log.FlushedEndOffset(), "the awaited offset is not yet flushed")
	r.waiting.flushes.push(ack{offset: offset, waiter: waiter, tag: tag})
}

// AwaitAcknowledged is AwaitHighWatermark for a task. ErrNotLeader, task.ErrDeadline.
func (r *Replica) AwaitAcknowledged(t *task.Task, offset kafka.Offset,
	deadline kafka.Instant) error {
	if r.role == Leader && offset <= r.highWatermark {
		return nil
	}
	return r.await(t, &r.waiting.acks, offset, deadline)
}

// DeleteRecords moves the logStartOffset up to before, and waits until that is durable on every
// replica. It returns the start that may be told then: nobody becomes in sync who has records below
// it. ErrNotLeader, task.ErrDeadline, or an error of the log.
func (r *Replica) DeleteRecords(t *task.Task, before kafka.Offset,
	deadline kafka.Instant) (kafka.Offset, error) {
	assert.That(before <= r.highWatermark, "only committed records are deleted")
	if err := r.Log.DeleteRecords(before); err != nil {
		return 0, err
	}
	// The LowWatermark may be below what was told: a fetch that comes late takes it back.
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

// waitingTask is the AckWaiter that is a task.
type waitingTask struct{ done task.Future[struct{}] }

func (w *waitingTask) Acknowledged(int) { w.done.Resolve(struct{}{}, nil) }
func (w *waitingTask) Abandoned(int)    { w.done.Resolve(struct{}{}, ErrNotLeader) }

// Watch has the watch's owner told of every move of the highWatermark until Unwatch, and of the
// end of the role, which ends the watch.
func (r *Replica) Watch(w *Watch) {
	assert.That(r.role != Offline, "an offline replica is not watched")
	r.waiting.watches.add(w)
}

// WatchEnd is Watch for a follower: it is told of everything that is appended.
func (r *Replica) WatchEnd(w *Watch) {
	assert.That(r.role == Leader, "only a leader's log end is watched")
	r.waiting.followerWatches.add(w)
}
