package task

import (
	"errors"
	"fmt"

	"odradek/client/gateway"
	"odradek/core/protocol/ancestry"
)

// A topic keeps its ID when it loses a partition or an object of its bucket. A reader sees only a
// gap, as after compaction, so the sink looks each gap up before a flush commits its position.

// gap covers the offsets [start, end) of a partition, of which the log lacks some.
type gap struct{ start, end int64 }

// noteGap records whether the reader has passed missing offsets on its way from a position to b.
func (s *sinkSession) noteGap(position int64, b gateway.Batch) {
	if b.GapEnd == 0 {
		return
	}
	if earlier, found := s.gaps[b.TopicPartition]; found {
		position = earlier.start
	}
	s.gaps[b.TopicPartition] = gap{start: position, end: b.Next}
}

// reportGaps reports the losses whose ends the reader has passed since the previous call.
func (s *sinkSession) reportGaps() error {
	if len(s.gaps) == 0 {
		return nil
	}
	var partitions []gateway.TopicPartition
	for _, p := range s.partitions {
		if _, found := s.gaps[p]; found {
			partitions = append(partitions, p)
		}
	}
	names := topicsOf(partitions)
	report, err := s.gateway.DescribeAncestry(names)
	if errors.Is(err, gateway.ErrAuthorization) {
		return nil // the reader stops just the unauthorized topic
	} else if err != nil {
		return err
	}
	for i, name := range names {
		for _, loss := range report.Topics[i].Losses {
			p := gateway.TopicPartition{Topic: name, Partition: loss.Partition}
			if passed := s.gaps[p]; passed.start < loss.End && loss.End <= passed.end {
				s.Task.ReportLoss(topicPart+name, lossError(p, loss))
			}
		}
	}
	clear(s.gaps)
	return nil
}

func lossError(p gateway.TopicPartition, loss ancestry.Loss) error {
	if loss.Tail {
		return fmt.Errorf("%v was recovered from the bucket without any records that it had from "+
			"offset %d on, and continues at offset %d; the target has only those that were consumed "+
			"before", p, loss.Start, loss.End)
	}
	return fmt.Errorf("%v: the bucket lost offsets %d to %d before all of them were consumed",
		p, loss.Start, loss.End-1)
}
