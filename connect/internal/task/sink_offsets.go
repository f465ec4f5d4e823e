package task

import (
	"fmt"
	"slices"

	"odradek/client/gateway"
	"odradek/connect"
)

// changed returns those of the durable offsets that a flush commits.
func (s *sinkSession) changed(durable []connect.SinkOffset) (changed []connect.SinkOffset) {
	for i, o := range s.positions {
		listed := func(d connect.SinkOffset) bool { return d.TopicPartition == o.TopicPartition }
		if s.stamps[i].truncated && !slices.ContainsFunc(durable, listed) {
			changed = append(changed, o)
		}
	}
	for _, o := range durable {
		i := s.index[gateway.TopicPartition(o.TopicPartition)]
		// A topic that is deleted or unauthorized would fail the commit of the others.
		usable := !s.unreadable[o.Topic] && s.group.topic(o.Topic).ID == s.stamps[i].topicID
		c := s.continuities[s.partitions[i]]
		adopted := c.committed.Next < o.Offset && c.committed != c.witness
		if usable && o.Offset >= 0 && (adopted || s.committed[i] != s.groupOffset(i, o)) {
			changed = append(changed, o)
		}
	}
	return changed
}

// commit commits offsets of the sink. It ignores those of a deleted topic, so that the sink can
// still write the records that it has buffered.
func (s *sinkSession) commit(offsets []connect.SinkOffset) error {
	var next []gateway.Offset
	for _, o := range offsets {
		p := gateway.TopicPartition(o.TopicPartition)
		i, assigned := s.index[p]
		if !assigned {
			return connectorError{fmt.Errorf("the sink committed %v, which is not assigned to it", p)}
		}
		if rejected, ok := s.rejectedAt[p]; !s.deleted[p.Topic] && (!ok || o.Offset <= rejected) {
			next = append(next, s.groupOffset(i, o))
		}
	}
	if err := s.commitInParts(next); err != nil {
		return err
	}
	for _, o := range next {
		i := s.index[o.TopicPartition]
		if o.Offset > s.committed[i].Offset {
			s.recovered()
		}
		s.committed[i] = o
		_, s.positions[i].Metadata = decodeStamp(o.Metadata)
	}
	return nil
}

// commitToGroup commits offsets, fenced by the generation.
func (s *sinkSession) commitToGroup(offsets []gateway.Offset) error {
	if len(offsets) == 0 {
		return nil
	}
	offsets = s.withMarks(s.withWitnesses(offsets))
	result := s.producer.Commit(s.group.generation, offsets)
	s.group.current = s.group.current && result.Outcome != gateway.Fenced
	return result.Err
}

// commitInParts splits a large commit, which Apache Kafka writes as one batch of at most 1 MiB.
func (s *sinkSession) commitInParts(offsets []gateway.Offset) error {
	const partBytesMax = 1_000_000
	const overheadBytes = 550 // a witness, and the other fields of the brokers' record
	var start, size int
	for i, o := range offsets {
		if size >= partBytesMax {
			if err := s.commitToGroup(offsets[start:i]); err != nil {
				return err
			}
			start = i
			size = 0
		}
		size += overheadBytes + len(s.group.generation.Group) + len(o.Topic) + len(o.Metadata)
	}
	return s.commitToGroup(offsets[start:])
}

func (s *sinkSession) groupOffset(i int, o connect.SinkOffset) gateway.Offset {
	stamped := s.stamps[i]
	stamped.delivered = max(stamped.delivered, min(s.delivered[i], o.Offset))
	if _, stale := s.stale[i]; stale { // it stays so until it has passed the restored records
		topic := s.group.ancestries[o.Topic]
		stamped.topicID = topic.Origin(o.Partition, max(o.Offset, stamped.delivered))
	}
	return gateway.Offset{TopicPartition: gateway.TopicPartition(o.TopicPartition),
		Offset: o.Offset, Metadata: stamped.encode(o.Metadata)}
}
