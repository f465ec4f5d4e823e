package task

import (
	"errors"
	"fmt"
	"slices"

	"odradek/client/gateway"
	"odradek/connect"
	"odradek/connect/internal/extension"
)

// checkHistory halts a topic whose log no longer has the target's last record. A target is ahead of
// the group after a crash, but also after a restore of the brokers' disks, which keeps the topic
// IDs and gives the same offsets to other records.
func (s *sinkSession) checkHistory(chosen []connect.SinkOffset) error {
	var pending []connect.SinkOffset
	for _, o := range chosen {
		p := gateway.TopicPartition(o.TopicPartition)
		group := s.positions[s.index[p]]
		verified := max(group.Offset, extension.RestoredEnd(group))
		// The offset after the last record is usually a marker.
		if unseen := max(verified, o.LastOffset+2); !o.LastTime.IsZero() && unseen < o.Offset {
			s.warnIfUnwitnessed(o)
		}
		if !o.LastTime.IsZero() && verified <= o.LastOffset && o.LastOffset < o.Offset {
			pending = append(pending, o)
			s.reader.Assign(p, o.LastOffset)
		}
	}
	for began := s.gateway.Now(); len(pending) > 0; {
		batches, err := s.reader.Poll(waitMax)
		if err != nil {
			return err
		}
		for _, b := range batches {
			i := slices.IndexFunc(pending, func(o connect.SinkOffset) bool {
				return gateway.TopicPartition(o.TopicPartition) == b.TopicPartition
			})
			if errors.Is(b.Err, gateway.ErrInterrupted) {
				s.reader.Assign(b.TopicPartition, pending[i].LastOffset)
				continue
			}
			if err := s.checkLast(pending[i], b); err != nil {
				return err
			}
			s.reader.Unassign(b.TopicPartition)
			pending, began = slices.Delete(pending, i, i+1), s.gateway.Now()
		}
		if s.gateway.Now().Sub(began) > s.SessionTimeout {
			o := pending[0]
			return &connect.TopicError{Topic: o.Topic, Err: fmt.Errorf("%v: cannot read offset %d, the "+
				"target's last record; check the brokers or, if the cluster was restored, %s",
				o.TopicPartition, o.LastOffset, s.offsetsRemedy())}
		}
	}
	return nil
}

// checkLast compares the target's last record with b, which was fetched from its offset.
func (s *sinkSession) checkLast(o connect.SinkOffset, b gateway.Batch) error {
	switch {
	case errors.Is(b.Err, gateway.ErrOffsetOutOfRange):
		starts, err := s.gateway.ListOffsets(
			gateway.LogStartOffset, []gateway.TopicPartition{b.TopicPartition})
		if err != nil || o.LastOffset < starts[0] {
			return err // retention has deleted it
		}
		ends, err := s.gateway.ListOffsets(
			gateway.HighWatermark, []gateway.TopicPartition{b.TopicPartition})
		if err != nil {
			return err
		} else if o.LastOffset < ends[0] {
			return errors.New(b.Err.Error()) // retriable: the log has grown, or has another leader
		}
	case b.Err != nil:
		return &connect.TopicError{Topic: b.Topic, Err: b.Err}
	case len(b.Records) > 0 && b.Records[0].Offset == o.LastOffset:
		if b.Records[0].Timestamp == o.LastTime.UnixMilli() {
			return nil
		}
	case b.GapEnd > o.LastOffset:
		s.warnIfUnwitnessed(o)
		return nil
	}
	return s.haltPartition(b.TopicPartition, "the target's record of offset %d is not in the log, as "+
		"after a restore of the cluster; the target may lack the topic's records from offset %d",
		o.LastOffset, max(s.positions[s.index[b.TopicPartition]].Offset, 0))
}

// warnIfUnwitnessed logs that a plugin or an older version has left nothing to compare.
func (s *sinkSession) warnIfUnwitnessed(o connect.SinkOffset) {
	p := gateway.TopicPartition(o.TopicPartition)
	if s.continuities[p].Next < o.Offset {
		s.Task.Logger.Warn("the target is ahead of the group, and its last offsets were filtered or "+
			"compacted; if the brokers' disks were restored, alter the offsets",
			"partition", p, "from", s.position(p))
	}
}
