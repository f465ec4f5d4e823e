package replication

import (
	"encoding/binary"
	"math"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/protocol/wiretag"
	"odradek/core/task"
)

// Compaction can remove tombstones and transaction markers before a follower has fetched them. A
// follower that has a key's value and never receives its tombstone resurrects the key. A follower
// that misses a transaction marker applies the outcome of the producer's next transaction, or
// leaves the transaction open. Two rules prevent this:
//  1. No tombstone or marker expires while an assigned replica lags
//     (replica.Replica.HoldsTombstones). So after a follower's first fetch in a leader epoch, that
//     leader retains every tombstone and marker that the follower needs.
//  2. Before a follower skips compacted offsets for the first time in a leader epoch, it verifies
//     that nothing has already expired at or above its log end offset. If something has, it
//     re-replicates the log.
//
// The second rule covers the cases that the first misses: an old disk, a replica that was
// unassigned for a while, a leader change during catch-up, and a cleaner with stale metadata. Only
// committed records are compacted, so the rule never discards a log that has all committed records.

// admit reports whether the next fetched batch may be appended under rule 2 above. If the follower
// may have missed a tombstone or marker, it starts re-replicating the log.
func (f *fetched) admit(t *task.Task, b batch.Batch) (bool, error) {
	l, epoch := f.hosted.Log, f.requested.leaderEpoch
	if f.isAdmitted(b) {
		return true, nil
	}
	expiredEnd, ok := f.leaderExpiredEnd(t)
	if !ok || !f.isCurrent() {
		return false, errLeaderBusy
	}
	if expiredEnd > l.LogEndOffset() {
		return false, f.replicateAgain(t, "it may have missed a tombstone or a transaction marker")
	}
	l.MarkVerified(epoch)
	return true, nil
}

// isAdmitted reports whether a batch satisfies rule 2 above without a request to the leader.
func (f *fetched) isAdmitted(b batch.Batch) bool {
	l, epoch := f.hosted.Log, f.requested.leaderEpoch
	if l.LocalStartOffset() >= l.LogEndOffset() && l.OpenTransactions() == 0 {
		l.MarkVerified(epoch) // an empty log needs no tombstone or marker
	}
	return !l.LeavesGap(b) || l.IsVerified(epoch)
}

// leaderExpiredEnd requests the leader's ExpiredEndOffset. If the leader ignores the tag, any
// of its tombstones or markers may have expired, so the result is math.MaxInt64.
//
// The follower has to request it: a gap does not show whether it held a tombstone, and a cleaner
// cannot know of every stale replica. The offset is neither stored nor replicated, so a leader's
// restart can cause needless re-replication.
func (f *fetched) leaderExpiredEnd(t *task.Task) (end kafka.Offset, ok bool) {
	p := kmsg.NewOffsetForLeaderEpochRequestTopicPartition()
	p.Partition = int32(f.hosted.Partition.Partition)
	p.CurrentLeaderEpoch, p.LeaderEpoch = int32(f.requested.leaderEpoch),
		int32(f.requested.leaderEpoch)
	p.UnknownTags.Set(wiretag.ExpiredEnd, nil)
	q := kmsg.NewPtrOffsetForLeaderEpochRequest()
	q.Version, q.ReplicaID = 4, int32(f.fetcher.manager.Node.NodeID)
	q.Topics = []kmsg.OffsetForLeaderEpochRequestTopic{{Topic: f.hosted.Topic,
		Partitions: []kmsg.OffsetForLeaderEpochRequestTopicPartition{p}}}
	response, err := f.fetcher.peer.Request(t, q, t.Now().Plus(fetchTimeout))
	result, _ := response.(*kmsg.OffsetForLeaderEpochResponse)
	if err != nil || len(result.Topics) != 1 || len(result.Topics[0].Partitions) != 1 ||
		result.Topics[0].Partitions[0].ErrorCode != 0 {
		return 0, false
	}
	end = math.MaxInt64
	result.Topics[0].Partitions[0].UnknownTags.Each(func(tag uint32, value []byte) {
		if tag == wiretag.ExpiredEnd && len(value) == 8 {
			end = kafka.Offset(binary.BigEndian.Uint64(value))
		}
	})
	return end, true
}

// replicateAgain discards the whole log, once mayDiscard allows it, so that the log is fetched
// again. The log restarts at offset 0, because a restart at the leader's log start offset would
// keep the state of the transactions that were open there.
func (f *fetched) replicateAgain(t *task.Task, reason string) error {
	h := f.hosted
	if err := f.mayDiscard(0); err != nil {
		return err
	}
	h.manager.World.Log.Warn("re-replicating a compacted log", "topic", h.Topic,
		"partition", h.Partition.Partition, "leader", h.Leader(), "offset", h.Log.LogEndOffset(),
		"reason", reason)
	f.requested.invalidate()
	return f.resetLog(t, 0, 0)
}

// cannotTruncate reports whether the whole log must be re-replicated, because truncating to an
// offset would not restore a prefix of the leader's log. There are two cases:
//   - The offset is in the compacted part of the log, as can happen after an unclean election.
//     Compaction may have dropped earlier records in favour of the ones that would be truncated.
//   - The logs diverge at the leader's log start offset (see divergesInGap in package fetch), so no
//     committed record would remain.
func (f *fetched) cannotTruncate(to kafka.Offset) bool {
	return to < f.hosted.Log.CompactedEndOffset() ||
		to < f.hosted.HighWatermark() && to == kafka.Offset(f.response.LogStartOffset)
}
