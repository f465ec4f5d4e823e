package broker

import (
	"errors"
	"fmt"

	"odradek/core/batch"
	"odradek/core/journal"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/task"
	"odradek/core/wire"
	"odradek/replica"
)

// partition is a partition on the shard that owns it: its replica, and what the
// topic's configuration says of writing to it.
type partition struct {
	*replica.Replica
	// rules are what a produced batch is held to, but for the time and the
	// request's version, which are filled in for each.
	rules batch.Rules
	// insyncMin is min.insync.replicas: acks=all is refused below it, and below the number of
	// replicas that the partition has.
	insyncMin, replicas int
	// throttled are the replicas that are copied at a bounded rate.
	throttled config.Throttled
	// compactOnly topics are never cut from the front.
	compactOnly bool
	// health is what is known about corruption; see repair.go.
	health health
	// retired is set when the partition was deleted.
	retired bool
	// deferred counts the partition's batches in the shard's list of that name.
	deferred int
	// lookedAt is set while the partition is among the shard's caughtUp.
	lookedAt bool
	shard    *Shard
	// entrances are producers on their way into transactions, entering what waits behind each, and
	// lines the connections that this came over.
	entrances map[kafka.ProducerID]*entrance
	entering  map[kafka.ProducerID][]delayedEntry
	lines     map[*session]line
	// termsOver counts how often the shard has ceased to lead: then all entrances are void.
	termsOver int
	// followed is the leader epoch under which the partition is being fetched.
	followed kafka.LeaderEpoch
	// leaderStart is where the leader's log began when this one had to begin anew.
	leaderStart kafka.Offset
	// nextFullFetch is when a follower with a full disk fetches again.
	nextFullFetch kafka.Instant
	// cutting is set while the log is being cut: its role must not change meanwhile, or somebody
	// might append. cut is notified then.
	cutting bool
	cut     task.Signal
}

// beginCut keeps the role as it is until the function that it returns is called.
func (h *partition) beginCut() (end func()) {
	h.cutting = true
	return func() {
		h.cutting = false
		h.cut.Broadcast()
	}
}

// awaitCut waits until the log is not being cut.
func (h *partition) awaitCut(t *task.Task) {
	for h.cutting {
		// Without a deadline the wait only ends by a notification.
		_ = h.cut.Wait(t, kafka.Never, "a truncation")
	}
}

// produce appends one entry of a Produce request and says in outcome, which is
// as AddPartition made it, what became of it. It returns the offset behind the
// batch, which the highWatermark has to reach before the entry may be
// acknowledged. It reports false when nothing was done, and in e what to wait for. With behind it
// waits for what came before it over the same connection.
func (h *partition) produce(s *Shard, e *produceEntry, version, acks int16, behind bool,
	outcome *wire.ProduceResponsePartition) (next kafka.Offset, done bool) {
	e.roomWanted, e.outside = 0, false
	if h.Log.Failed() != nil {
		outcome.Error = kafka.ErrKafkaStorageError
		return 0, true
	}
	if !h.Leads() {
		outcome.Error = kafka.ErrNotLeaderOrFollower
		return 0, true
	}
	e.led = true
	if acks == -1 && h.lacksReplicas() {
		outcome.Error = kafka.ErrNotEnoughReplicas
		return 0, true
	}
	if s.world.Disk.Full() {
		// Clients try again after it, or report it. What is left is for deletions and starts.
		outcome.Error, outcome.ErrorMessage = kafka.ErrKafkaStorageError, "the broker's disk is full"
		return 0, true
	}
	var verdict batch.Verdict
	h.validate(s, e, version, &verdict)
	if verdict.Deferred {
		e.long = true
		return 0, false
	}
	if verdict.Error != kafka.None {
		h.refuse(outcome, &verdict)
		return 0, true
	}
	code := kafka.None
	if e.outside = behind; !behind && verdict.Batch.IsTransactional() {
		code = h.mayWrite(e, verdict.Batch, version)
	}
	switch {
	case e.outside:
		kept := verdict
		e.verdict = &kept
		return 0, false
	case code != kafka.None:
		h.refuse(outcome, &batch.Verdict{Error: code})
		return 0, true
	}
	appended, code, err := h.Append(verdict.Batch)
	if err != nil {
		if errors.Is(err, journal.ErrCongested) {
			e.roomWanted = len(verdict.Batch)
			return 0, false
		}
		s.diskFailed(err)
		outcome.Error = kafka.ErrKafkaStorageError
		return 0, true
	}
	if code != kafka.None {
		h.refuseAppend(outcome, code, verdict.Batch)
		return 0, true
	}
	if verdict.Batch.IsTransactional() {
		h.entered(verdict.Batch.ProducerID())
	}
	if !appended.Duplicate {
		s.world.Trace.Event(Appends, h.Topic, int64(appended.BaseOffset), int64(appended.LastOffset))
		s.countAppended(h.Partition.Topic, verdict.Batch, appended)
		h.Log.FlushWritten()
	}
	outcome.BaseOffset, outcome.LogAppendTime = appended.BaseOffset, appended.LogAppendTime
	outcome.LogStartOffset = h.Log.FlushedStartOffset()
	return appended.LastOffset + 1, true
}

// validate says in an empty verdict whether an entry's batch is as the topic wants it, unless
// somebody has looked before.
func (h *partition) validate(s *Shard, e *produceEntry, version int16, verdict *batch.Verdict) {
	if e.verdict != nil {
		*verdict = *e.verdict
		return
	}
	h.rules.Now, h.rules.ProduceVersion = s.world.Clock.Wall(), version
	verdict.Validate(e.records, &h.rules)
}

// refuseAppend is the outcome of a batch that the log itself refuses.
func (h *partition) refuseAppend(outcome *wire.ProduceResponsePartition, code kafka.ErrorCode,
	b batch.Batch) {
	refusal := batch.Verdict{Error: code}
	if code == kafka.ErrMessageTooLarge {
		refusal.Message = fmt.Sprintf("the journal takes no batch of %d bytes, whatever "+
			"max.message.bytes says", len(b))
	}
	h.refuse(outcome, &refusal)
}

// lacksReplicas reports whether fewer are in sync than the topic wants.
func (h *partition) lacksReplicas() bool { return len(h.ISR()) < min(h.insyncMin, h.replicas) }

// acknowledged is up to where a produced batch is: with all, by the in-sync replicas, else by this
// one.
func (h *partition) acknowledged(all bool) kafka.Offset {
	if all {
		return h.HighWatermark()
	}
	return h.Log.FlushedEndOffset()
}

// refuse is the outcome of a batch that the log does not take. As in Kafka it
// has the logStartOffset, except where the batch's bytes themselves are bad.
func (h *partition) refuse(outcome *wire.ProduceResponsePartition, v *batch.Verdict) {
	outcome.Error, outcome.ErrorMessage = v.Error, v.Message
	for _, fault := range v.RecordErrors {
		outcome.RecordErrors = append(outcome.RecordErrors, wire.RecordError(fault))
	}
	switch v.Error {
	case kafka.ErrCorruptMessage, kafka.ErrMessageTooLarge, kafka.ErrRecordListTooLarge:
	default:
		if !v.Outright {
			outcome.LogStartOffset = h.Log.FlushedStartOffset()
		}
	}
}

// fetchable is the bound of what a fetch may see.
func (h *partition) fetchable(committed bool) kafka.Offset {
	if committed {
		return h.LastStableOffset()
	}
	return h.HighWatermark()
}
