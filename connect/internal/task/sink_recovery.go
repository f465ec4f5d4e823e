package task

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"slices"
	"strings"

	"odradek/client/gateway"
	"odradek/core/protocol/ancestry"
)

const (
	markMagic = "loss"
	markBytes = len(markMagic) + 4 + 4 + 8
)

// lossMark is in each offset of a group whose partition of __consumer_offsets has lost commits. An
// offset without the current mark predates the latest loss. The mark is in stampDigits. It precedes
// the stamp and is shorter than one, so that version 0.4 takes it for white space.
//
//	| markMagic | losses: 4 bytes | partitions: 4 | end: 8 |
type lossMark struct {
	losses uint32 // see lossesID
	// partitions is the topic's partition count when the loss was noticed or the offset was altered,
	// or else 0. A later partition has had no offset to lose.
	partitions int32
	end        int64 // see connect.SinkOffset.InDoubtEnd
}

// lossesID identifies the losses of a group's offsets, and is 0 without any. A count would not do,
// because a restored cluster keeps the marks but not the losses.
func lossesID(report ancestry.Report, group string) uint32 {
	losses := report.Offsets.LossesOf(group)
	if len(losses) == 0 {
		return 0
	}
	identity := fmt.Append(ancestry.EncodeLosses(losses), report.Generation)
	return max(crc32.ChecksumIEEE(identity), 1)
}

// AlteredMetadata returns the metadata of an offset that an operator sets. It shows whether a
// restore or a recovery has followed, and that NoOffset is deliberate. The topic's other partitions
// stay in doubt.
func AlteredMetadata(report ancestry.Report, group string, t gateway.Topic, offset int64) string {
	mark := lossMark{losses: lossesID(report, group)}
	if offset >= 0 {
		mark.partitions = t.Partitions
	}
	return mark.insert(stamp{topicID: t.ID, delivered: altered}.encode(""))
}

// insert adds the mark to metadata, which may have a stamp.
func (m lossMark) insert(stamped string) string {
	if m.losses == 0 {
		return stamped
	}
	raw := binary.BigEndian.AppendUint32([]byte(markMagic), m.losses)
	raw = binary.BigEndian.AppendUint32(raw, uint32(m.partitions))
	raw = binary.BigEndian.AppendUint64(raw, uint64(m.end))
	_, metadata := decodeStamp(stamped)
	return metadata + encodeDigits(raw) + stamped[len(metadata):]
}

// cutMark is the inverse of insert.
func cutMark(committed string) (m lossMark, stamped string) {
	_, marked := decodeStamp(committed)
	metadata, raw := cutDigits(marked, markBytes)
	if !strings.HasPrefix(string(raw), markMagic) {
		return m, committed
	}
	raw = raw[len(markMagic):]
	m.losses = binary.BigEndian.Uint32(raw)
	m.partitions = int32(binary.BigEndian.Uint32(raw[4:]))
	m.end = int64(binary.BigEndian.Uint64(raw[8:]))
	return m, metadata + committed[len(marked):]
}

// describeLosses returns the group's current lossesID.
func (m *membership) describeLosses() (uint32, error) {
	if !m.hasStore {
		return 0, nil
	}
	report, err := m.gateway.DescribeAncestry(nil)
	return lossesID(report, m.generation.Group), err
}

// watchLosses ends the assignment after a new loss, which the membership itself can survive.
func (m *membership) watchLosses() {
	if losses, err := m.describeLosses(); err == nil && losses != m.losses {
		m.current = false
	}
}

// settleLosses moves the marks from s.committed to s.marks. It commits a new one with each offset
// that predates a loss, even a missing offset, so that later records are not in doubt.
// An offset that expires, or that another tool sets, loses its mark and is in doubt again.
func (s *sinkSession) settleLosses() (err error) {
	// The recovery may have happened while the task was waiting for its offsets.
	if s.group.losses, err = s.group.describeLosses(); err != nil {
		return err
	}
	var outdated []gateway.Offset
	var partitions []gateway.TopicPartition
	for i := range s.committed {
		o := &s.committed[i]
		var mark lossMark
		mark, o.Metadata = cutMark(o.Metadata)
		s.takeWitness(o)
		if mark.losses == s.group.losses {
			s.marks[o.TopicPartition] = mark
		} else if s.group.losses != 0 {
			outdated = append(outdated, *o)
			partitions = append(partitions, o.TopicPartition)
		}
	}
	if len(outdated) == 0 {
		return nil
	}
	ends, err := s.gateway.ListOffsets(gateway.LastStableOffset, partitions)
	if err != nil {
		return err
	}
	for i, o := range outdated {
		if err := s.markInDoubt(o, ends[i]); err != nil {
			return err
		}
	}
	return s.commitToGroup(outdated)
}

// markInDoubt records and reports that lost commits may have covered the records from o to end.
// The file, PostgreSQL and S3 sinks continue after the records that their target has. A sink whose
// target stores no offsets continues at the group's offset, and can repeat records.
func (s *sinkSession) markInDoubt(o gateway.Offset, end int64) error {
	topic := s.group.topic(o.Topic)
	if o.Offset < 0 {
		if used, err := s.partitionsBeforeLoss(topic); err != nil || o.Partition >= used {
			return err
		}
	}
	s.marks[o.TopicPartition] = lossMark{partitions: topic.Partitions, end: end}
	if start := max(o.Offset, 0); start < end {
		s.Task.ReportLoss(topicPart+o.Topic, fmt.Errorf("%v: __consumer_offsets was recovered "+
			"without its last commits, so the target may already have offsets %d to %d",
			o.TopicPartition, start, end-1))
	}
	return nil
}

// partitionsBeforeLoss returns how many partitions of a topic may have had an offset to lose.
// That is none unless the topic is among the connector's active topics.
func (s *sinkSession) partitionsBeforeLoss(topic gateway.Topic) (int32, error) {
	if s.Owner.TopicID(topic.Name) != topic.ID {
		return 0, nil
	}
	all, err := s.gateway.PeekOffsets(s.group.generation.Group, topic.All())
	var counts []int32
	for _, o := range all {
		if mark, _ := cutMark(o.Metadata); mark.losses == s.group.losses {
			counts = append(counts, mark.partitions)
		}
	}
	if len(counts) == 0 {
		return topic.Partitions, err
	}
	return slices.Max(counts), err
}

// mayHaveLost reports whether a recovery may be the reason why all offsets of a topic are missing.
func (s *sinkSession) mayHaveLost(topic gateway.Topic, missing []gateway.Offset) (bool, error) {
	if s.Owner.TopicID(topic.Name) != topic.ID {
		return false, nil
	}
	losses, err := s.group.describeLosses()
	wasReset := slices.ContainsFunc(missing, func(o gateway.Offset) bool {
		mark, _ := cutMark(o.Metadata)
		return mark == lossMark{losses: losses}
	})
	return losses != 0 && !wasReset, err
}

// withMarks returns offsets as the group stores them.
func (s *sinkSession) withMarks(offsets []gateway.Offset) []gateway.Offset {
	if s.group.losses == 0 {
		return offsets
	}
	marked := slices.Clone(offsets)
	for i, o := range offsets {
		mark := s.marks[o.TopicPartition]
		mark.losses = s.group.losses
		marked[i].Metadata = mark.insert(o.Metadata)
	}
	return marked
}
