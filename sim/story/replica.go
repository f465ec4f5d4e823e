package story

import (
	"fmt"
	"slices"

	"odradek/core/kafka"
	"odradek/sim/trace"
)

// explainReplica explains a replica's change from old, which is nil for a new replica.
func (p *partitionState) explainReplica(old, r *trace.ReplicaState) (s Step) {
	switch {
	case r.Status == trace.ReplicaDown && r.Broker == p.assignment.Leader:
		s.add("It remains the leader in the metadata until the controller notices. Its log is shown "+
			"as it last was.", "The leader, broker-%d, goes down.", r.Broker)
	case r.Status == trace.ReplicaDown:
		s.add("Its log is shown as it last was. Records that were not flushed may not survive.",
			"broker-%d goes down.", r.Broker)
	case r.Status == trace.ReplicaStarting:
		s.add("It recovers its logs from disk before it replicates or serves them.",
			"broker-%d restarts.", r.Broker)
	case r.Status == trace.ReplicaClosed && !slices.Contains(p.assignment.Replicas, r.Broker):
		s.add("The partition is no longer assigned to it.", "broker-%d drops its replica.", r.Broker)
	case r.Status == trace.ReplicaClosed:
		s.add("A log is offline during a shutdown, and when it is missing, corrupt or on a failed disk.",
			"The log of broker-%d is offline.", r.Broker)
	case old == nil || old.Status != trace.ReplicaOpen:
		s.opened(old, r)
	default:
		if r.LogEndOffset < old.LogEndOffset && old.LogStartOffset < old.LogEndOffset {
			s.Kind = StepTruncation
			s.add(p.whyTruncated(old, r), "broker-%d truncates its log to offset %d, removing %s.",
				r.Broker, r.LogEndOffset, removedOffsets(old, r))
		}
		if r.Leader != old.Leader || r.LeaderEpoch != old.LeaderEpoch {
			s.changedRole(r)
		}
		s.appended(old, r, p.assignment)
		s.advanced(old, r)
	}
	return s
}

func (p *partitionState) whyTruncated(old, r *trace.ReplicaState) string {
	why := "A follower removes the end of its log when it cannot match it with the leader's log. "
	if leader := p.replicas[r.Leader]; leader != nil && len(old.Epochs) > 0 {
		if leader.LogStartOffset > old.LogEndOffset {
			return fmt.Sprintf("The leader has deleted everything below offset %d, so this follower "+
				"discards its log and continues from there.", leader.LogStartOffset)
		}
		epoch := old.Epochs[len(old.Epochs)-1].Epoch
		if end := epochEnd(leader, epoch); end == r.LogEndOffset {
			why = fmt.Sprintf("Its last record was from epoch %d, but the leader, broker-%d, has nothing "+
				"from that epoch at offset %d or later. ", epoch, r.Leader, end)
		} else if end < old.LogEndOffset || !hasEpoch(leader, epoch) {
			why = fmt.Sprintf("Its last records, from epoch %d, are not in the log of the leader, "+
				"broker-%d. ", epoch, r.Leader)
		}
	}
	if r.LogEndOffset <= r.LogStartOffset {
		return why + "Its log is now empty, and it replicates the leader's log again."
	}
	if r.LogEndOffset < p.committed[r.Broker] {
		return why + "Some of these records had been committed: its high watermark had passed them."
	}
	return why + "Unless an election was unclean, such records were never acknowledged with acks=all."
}

// epochEnd returns the offset after the log's last record whose epoch is at most the given one.
func epochEnd(r *trace.ReplicaState, epoch kafka.LeaderEpoch) kafka.Offset {
	for _, e := range r.Epochs {
		if e.Epoch > epoch {
			return e.Offset
		}
	}
	return r.LogEndOffset
}

func hasEpoch(r *trace.ReplicaState, epoch kafka.LeaderEpoch) bool {
	return slices.ContainsFunc(r.Epochs, func(e trace.EpochStart) bool { return e.Epoch == epoch })
}

func (s *Step) opened(old, r *trace.ReplicaState) {
	if old == nil || r.LogEndOffset >= old.LogEndOffset || len(old.Epochs) == 0 {
		s.add("The log end offset is the offset that the next record will get.",
			"broker-%d opens its log, which ends at offset %d.", r.Broker, r.LogEndOffset)
	} else {
		why := "These records had not been flushed, and recovery did not find them on disk."
		if r.LogEndOffset < old.FlushedEndOffset {
			why = "Flushed records can be missing if the replica was removed, if its disk was lost or " +
				"corrupted, or after a power loss if the flush policy does not sync every write."
		}
		s.Kind = StepLoss
		s.add(why, "broker-%d reopens its log without %s.", r.Broker, removedOffsets(old, r))
	}
	if r.Leader != kafka.NoBroker {
		s.changedRole(r)
	}
}

func (s *Step) changedRole(r *trace.ReplicaState) {
	switch r.Leader {
	case r.Broker:
		s.add("It marks every record that it appends with this epoch. Followers compare epochs to find "+
			"where their logs diverge.", "broker-%d starts to lead in epoch %d.", r.Broker, r.LeaderEpoch)
	case kafka.NoBroker:
		s.add("It keeps its log and waits for a leader.", "broker-%d neither leads nor follows.",
			r.Broker)
	default:
		s.add("Each fetch carries its offset and the epoch of its last record, so the leader can "+
			"detect a diverging log.", "broker-%d follows broker-%d in epoch %d.", r.Broker, r.Leader,
			r.LeaderEpoch)
	}
}

func (s *Step) appended(old, r *trace.ReplicaState, a *trace.Assignment) {
	first := max(old.LogEndOffset, r.LogStartOffset)
	if first >= r.LogEndOffset {
		return
	}
	offsets := offsetRange(first, r.LogEndOffset)
	switch {
	case r.Leader != r.Broker:
		s.add("A follower stores the leader's records with their original offsets and epochs.",
			"broker-%d replicates %s.", r.Broker, offsets)
	case a.Leader != r.Broker:
		s.add("It has not learned that it is no longer the leader. Records that the next leader lacks "+
			"will be truncated.", "broker-%d appends %s in the old epoch %d.", r.Broker, offsets,
			r.LeaderEpoch)
	default:
		s.add("Consumers cannot read a record until the high watermark passes it.",
			"broker-%d appends %s in epoch %d.", r.Broker, offsets, r.LeaderEpoch)
	}
}

func (s *Step) advanced(old, r *trace.ReplicaState) {
	if r.LogStartOffset != old.LogStartOffset {
		s.add("Retention and DeleteRecords move the log start offset, and followers adopt the leader's.",
			"The log of broker-%d now starts at offset %d.", r.Broker, r.LogStartOffset)
	}
	if r.FlushedEndOffset > old.FlushedEndOffset {
		s.add("Only flushed records count towards the high watermark.",
			"broker-%d flushes up to offset %d.", r.Broker, r.FlushedEndOffset)
	}
	switch {
	case r.HighWatermark > old.HighWatermark && r.Leader == r.Broker:
		s.add("Every ISR member has flushed the records below it, so they are committed: consumers "+
			"can read them, and acks=all producers are acknowledged.",
			"broker-%d advances the high watermark to %d.", r.Broker, r.HighWatermark)
	case r.HighWatermark > old.HighWatermark:
		s.add("A follower learns the high watermark from fetch responses, so it trails the leader's.",
			"broker-%d raises its high watermark to %d.", r.Broker, r.HighWatermark)
	case r.HighWatermark < old.HighWatermark:
		s.add("A replica lowers its high watermark when it discards records below it.",
			"broker-%d lowers its high watermark to %d.", r.Broker, r.HighWatermark)
	}
	if s.Text == "" {
		s.add("", "The flushed offset of broker-%d is now %d.", r.Broker, r.FlushedEndOffset)
	}
}

func removedOffsets(old, r *trace.ReplicaState) string {
	return offsetRange(max(r.LogEndOffset, old.LogStartOffset), old.LogEndOffset)
}

// offsetRange names the offsets in [first, end).
func offsetRange(first, end kafka.Offset) string {
	if end == first+1 {
		return fmt.Sprintf("offset %d", first)
	}
	return fmt.Sprintf("offsets %d–%d", first, end-1)
}
