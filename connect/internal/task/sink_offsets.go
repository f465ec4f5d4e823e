package task

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"odradek/connect"
	"odradek/internal/gateway"
)

const resetSetting = "consumer.override.auto.offset.reset"

// resume starts reading each partition at the offset that the sink has stored, or else at the
// group's committed offset, or else where the reset policy selects.
func (s *sinkSession) resume() (err error) {
	assigned := s.group.assigned
	if len(assigned) == 0 {
		return nil
	}
	if s.committed, err = s.gateway.FetchOffsets(s.group.generation.Group, assigned); err != nil {
		return err
	}
	s.index = make(map[gateway.TopicPartition]int, len(assigned))
	for i, o := range s.committed {
		s.index[o.TopicPartition] = i
		s.positions = append(s.positions, connect.SinkOffset{
			TopicPartition: connect.TopicPartition(o.TopicPartition),
			TopicID:        s.group.topicID(o.Topic), Offset: o.Offset, Metadata: o.Metadata})
	}
	chosen := slices.Clone(s.positions)
	err = s.call("resuming the sink",
		func(ctx context.Context) error { return s.writer.resume(ctx, chosen) })
	if err != nil {
		return err
	}
	var missing []gateway.TopicPartition
	for _, o := range chosen {
		p := gateway.TopicPartition(o.TopicPartition)
		if s.positions[s.index[p]] = o; o.Offset < 0 {
			missing = append(missing, p)
		} else {
			s.reader.Assign(p, o.Offset)
		}
	}
	// Commit the starting offsets even if no records arrive. Otherwise a restart would apply the reset
	// policy again, and "latest" would skip records.
	s.unflushed, s.flushedAt = true, s.gateway.Now()
	return s.reset(missing...)
}

// reset moves partitions to the offset that the reset policy selects.
func (s *sinkSession) reset(partitions ...gateway.TopicPartition) error {
	if len(partitions) == 0 {
		return nil
	}
	boundary := gateway.LogStartOffset
	switch s.Spec.Common.String(resetSetting) {
	case "latest":
		boundary = gateway.LastStableOffset
	case "none":
		return fmt.Errorf("%v: %w or missing, and %s is none; stop the connector and alter its "+
			"offsets", partitions[0], gateway.ErrOffsetOutOfRange, resetSetting)
	}
	starts, err := s.gateway.ListOffsets(boundary, partitions)
	for i, start := range starts {
		s.positions[s.index[partitions[i]]].Offset = start
		s.reader.Assign(partitions[i], start)
	}
	return err
}

// recoverPartition handles the error of b. It resets the partition's position if that is out of
// range, and returns any other error.
func (s *sinkSession) recoverPartition(b gateway.Batch) error {
	if !errors.Is(b.Err, gateway.ErrOffsetOutOfRange) {
		return b.Err
	}
	position := &s.positions[s.index[b.TopicPartition]]
	previous := position.Offset
	if err := s.reset(b.TopicPartition); err != nil {
		return err
	}
	s.Task.Logger.Warn("offset is out of range and was reset; if unread records were deleted, raise "+
		"the topic's retention", "partition", b.TopicPartition, "from", previous, "to", position.Offset)
	return nil
}

// changed returns the offsets that are not committed yet.
func (s *sinkSession) changed(offsets []connect.SinkOffset) (changed []connect.SinkOffset) {
	for _, o := range offsets {
		next := groupOffset(o)
		if o.Offset >= 0 && s.committed[s.index[next.TopicPartition]] != next {
			changed = append(changed, o)
		}
	}
	return changed
}

// commit commits offsets, fenced by the generation.
func (s *sinkSession) commit(offsets []connect.SinkOffset) error {
	if len(offsets) == 0 {
		return nil
	}
	next := make([]gateway.Offset, len(offsets))
	for i, o := range offsets {
		next[i] = groupOffset(o)
		if _, assigned := s.index[next[i].TopicPartition]; !assigned {
			return connectorError{
				fmt.Errorf("the sink committed %v, which is not assigned to it", o.TopicPartition)}
		}
	}
	result := s.producer.Commit(s.group.generation, next)
	if result.Outcome != gateway.Committed {
		s.group.current = s.group.current && result.Outcome != gateway.Fenced
		return result.Err
	}
	for _, o := range next {
		i := s.index[o.TopicPartition]
		if o.Offset > s.committed[i].Offset {
			s.recovered()
		}
		s.committed[i], s.positions[i].Metadata = o, o.Metadata
	}
	return nil
}

func groupOffset(o connect.SinkOffset) gateway.Offset {
	return gateway.Offset{TopicPartition: gateway.TopicPartition(o.TopicPartition),
		Offset: o.Offset, Metadata: o.Metadata}
}
