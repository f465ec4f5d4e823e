package task

import (
	"fmt"
	"regexp"
	"slices"

	"odradek/connect"
	"odradek/connect/internal/extension"
	"odradek/internal/client/gateway"
	"odradek/internal/protocol/ancestry"
)

// Unless resetSetting is set, a topic halts if the sink cannot continue where it stopped: records
// were deleted before it read them, the topic was recreated, or the offsets have expired. Each
// session detects that again, until an operator changes the offsets.
//
// Brokers delete the offsets of a deleted topic, so missing offsets alone look like a first start.
// The connector's active topics distinguish the two. A topic becomes active only once all its
// partitions have offsets (see adoptTopics), and a reset of the offsets empties the list.

// rebuildAdvice covers the deletes among the missing records, which no snapshot repeats.
const rebuildAdvice = " (to rebuild a copy of a table, empty it first, and run `odradek connect " +
	"snapshot SOURCE TABLE` afterwards)"

// hexTopicID finds the topic ID in offset metadata that has no stamp.
var hexTopicID = regexp.MustCompile(`[0-9a-f]{32}`)

// resetPolicy returns the value of resetSetting, or "".
func (s *sinkSession) resetPolicy() string { return s.Spec.Common.String(resetSetting) }

// checkActiveTopic halts an active topic that was recreated. It returns the partitions whose
// offsets have expired, with the end of the records that the target may have.
func (s *sinkSession) checkActiveTopic(name string) (expired []gateway.Offset, _ error) {
	topic := s.group.topic(name)
	known := s.Owner.TopicID(name)
	if s.resetPolicy() != "" || known == [16]byte{} || s.group.isAncestor(name, known) {
		return nil, nil
	}
	isSet := func(o gateway.Offset) bool {
		return o.Topic == name && hasPosition(s.group.ancestries[name], o)
	}
	if slices.ContainsFunc(s.committed, isSet) {
		return nil, nil
	}
	all, err := s.gateway.FetchOffsets(s.group.generation.Group, topic.All())
	if err != nil || slices.ContainsFunc(all, isSet) {
		return nil, err // the task has only partitions that were added
	}
	if differ(known, topic.ID) {
		if err := s.group.confirmDeleted(name, known); err != nil {
			return nil, err
		}
		return nil, haltTopic(name, fmt.Errorf("the topic was deleted and created again, so the "+
			"target has the old topic's records, except for any that had not been consumed; to add "+
			"the new topic's, %s", s.skipRemedy(name)))
	}
	ends, err := s.gateway.ListOffsets(gateway.LastStableOffset, topic.All())
	for i, end := range ends {
		expired = append(expired, gateway.Offset{TopicPartition: all[i].TopicPartition, Offset: end})
	}
	return expired, err
}

// checkActiveTopics applies checkActiveTopic to the session's topics. It returns the indexes of the
// positions that have expired, and marks them as in doubt.
func (s *sinkSession) checkActiveTopics() (indexes []int, _ error) {
	for _, name := range topicsOf(s.partitions) {
		expired, err := s.checkActiveTopic(name)
		if err != nil {
			return nil, err
		}
		for _, end := range expired {
			recovered := s.marks[end.TopicPartition].end > 0 // markInDoubt has handled it
			if i, own := s.index[end.TopicPartition]; own && end.Offset > 0 && !recovered {
				s.positions[i].InDoubtEnd = end.Offset
				indexes = append(indexes, i)
			}
		}
	}
	return indexes, nil
}

// checkExpired halts a topic whose offsets have expired, unless the target shows what it has.
func (s *sinkSession) checkExpired(expired []int, chosen []connect.SinkOffset) error {
	if _, ok := s.writer.sink.(extension.EvidenceKeeper); ok {
		return nil
	}
	for _, i := range expired {
		if name := chosen[i].Topic; chosen[i].Offset <= 0 {
			return haltTopic(name, fmt.Errorf("the topic was consumed before, but the offsets of group "+
				"%s were deleted or have expired (see offsets.retention.minutes), so the target would "+
				"get its records twice; to send all that remain, %s; to choose offsets, use `offsets "+
				"alter` instead of `offsets skip`", s.group.generation.Group, s.skipRemedy(name)))
		}
	}
	return nil
}

// recordStarts stores where a new sink that cannot be opened would have started. The offset remains
// NoOffset, because only the sink can choose it, and stamp.delivered has the log start offset.
func (s *sinkSession) recordStarts() error {
	if s.resetPolicy() != "" || len(s.partitions) == 0 {
		return nil
	}
	committed, err := s.gateway.FetchOffsets(s.group.generation.Group, s.partitions)
	if err != nil {
		return err
	}
	var partitions []gateway.TopicPartition
	for _, o := range committed {
		if o.Offset < 0 && o.Metadata == "" && s.group.usedID(o.Topic) == [16]byte{} {
			partitions = append(partitions, o.TopicPartition)
		}
	}
	if len(partitions) == 0 {
		return nil
	}
	starts, err := s.gateway.ListOffsets(gateway.LogStartOffset, partitions)
	if err != nil {
		return err
	}
	var offsets []gateway.Offset
	for i, p := range partitions {
		start := stamp{topicID: s.group.topic(p.Topic).ID, delivered: starts[i]}
		offsets = append(offsets,
			gateway.Offset{TopicPartition: p, Offset: connect.NoOffset, Metadata: start.encode("")})
	}
	if s.producer == nil { // the sink may be a Checkpointer
		if s.producer, err = s.newProducer(s.TransactionalID); err != nil {
			return err
		}
	}
	return s.commitInParts(offsets)
}

// hasPosition reports whether the group has an offset in the topic, or an operator has removed it.
func hasPosition(topic ancestry.Topic, o gateway.Offset) bool {
	stamped, metadata := decodeStamp(o.Metadata)
	if stamped.topicID != [16]byte{} {
		return topic.Continues(stamped.topicID)
	}
	if hexTopicID.MatchString(metadata) {
		return committedID(positionIn(topic, o.TopicPartition), o.Metadata) != [16]byte{}
	}
	return o.Offset >= 0
}

// deletedError halts a topic of which the offsets [from, to) were deleted before they were read.
func (s *sinkSession) deletedError(p gateway.TopicPartition, from, to int64) error {
	when := "before they were consumed"
	if from < s.positions[s.index[p]].InDoubtEnd {
		when = "while the group had no offset, so they may not have been consumed"
	}
	return haltTopic(p.Topic, fmt.Errorf("%v: offsets %d to %d were deleted %s; to continue "+
		"without them, %s", p, from, to-1, when, s.skipRemedy(p.Topic)))
}

func (s *sinkSession) skipRemedy(topic string) string {
	commands := fmt.Sprintf("run `odradek connect stop %s`, `odradek connect offsets skip %[1]s %s` "+
		"and `odradek connect resume %[1]s`", s.Task.Connector, topic)
	if s.Foreground {
		commands = fmt.Sprintf("run `odradek connect offsets skip CONNECTOR_FILE %s --run` and start "+
			"the run again", topic)
	}
	return commands + rebuildAdvice
}

func haltTopic(name string, cause error) error {
	return &connect.TopicError{Topic: name, Err: connect.Halt(cause)}
}

// SkipDeleted returns the changes with which an operator accepts that a group cannot continue in a
// topic. They move each partition whose offset is missing or deleted to its first record.
func SkipDeleted(g gateway.Admin, group string, t gateway.Topic) ([]connect.SinkOffset, error) {
	report, err := g.DescribeAncestry([]string{t.Name})
	if err != nil {
		return nil, err
	}
	if report.Topics[0].ID != t.ID {
		return nil, fmt.Errorf("the brokers disagree about the ID of topic %s; retry", t.Name)
	}
	committed, err := g.PeekOffsets(group, t.All())
	if err != nil {
		return nil, err
	}
	starts, err := g.ListOffsets(gateway.LogStartOffset, t.All())
	if err != nil {
		return nil, err
	}
	var changes []connect.SinkOffset
	for i, o := range committed {
		if o.Offset < starts[i] || !hasPosition(report.Topics[0], o) {
			changes = append(changes, connect.SinkOffset{
				TopicPartition: connect.TopicPartition(o.TopicPartition), TopicID: t.ID, Offset: starts[i]})
		}
	}
	return changes, nil
}
