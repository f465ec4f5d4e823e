package task

import (
	"fmt"
	"regexp"
	"slices"

	"odradek/client/gateway"
	"odradek/connect"
	"odradek/connect/internal/exact"
	"odradek/connect/internal/extension"
	"odradek/core/protocol/ancestry"
)

// Unless resetSetting is set, a topic halts if the sink cannot continue where it stopped: records
// were deleted before it read them, the topic was recreated, or the offsets have expired. Each
// session detects that again, until an operator changes the offsets.
//
// Brokers delete the offsets of a deleted topic, so missing offsets alone look like a first start.
// The connector's active topics distinguish the two. A topic becomes active only once all its
// partitions have offsets (see adoptTopics), and a reset of the offsets empties the list.

// hexTopicID finds the topic ID in offset metadata that has no stamp.
var hexTopicID = regexp.MustCompile(`[0-9a-f]{32}`)

// resetPolicy returns the value of resetSetting, or "".
func (s *sinkSession) resetPolicy() string { return s.Spec.Common.String(resetSetting) }

// checkActiveTopic halts an active topic that was recreated. It returns the indexes of the
// positions that have expired, and marks them as in doubt.
func (s *sinkSession) checkActiveTopic(name string) (expired []int, _ error) {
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
	for partition, end := range ends {
		p := all[partition].TopicPartition
		recovered := s.marks[p].end > 0 // markInDoubt has handled it
		if i, own := s.index[p]; own && end > 0 && !recovered {
			s.positions[i].InDoubtEnd = end
			expired = append(expired, i)
		}
	}
	return expired, err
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
	return s.offsetsCommands("skip", topic) + rebuildAdvice(topic)
}

// rebuildAdvice covers the deletes among the missing records, which no snapshot repeats.
func rebuildAdvice(topic string) string {
	arguments := "SOURCE TABLE"
	if exact.TableTopic.MatchString(topic) {
		arguments = exact.TableTopic.ReplaceAllString(topic, "$1 $2") // a source responds to its prefix
	}
	return " (to rebuild a copy of a table, empty it first, and run `odradek connect snapshot " +
		arguments + "` afterwards)"
}

func haltTopic(name string, cause error) error {
	return &connect.TopicError{Topic: name, Err: connect.Halt(cause)}
}

// SkipDeleted returns the changes with which an operator accepts that a group cannot continue in a
// topic. They move each partition whose offset is missing or deleted to its first record. One
// that may have missed tombstones keeps its offset, whose new commit drops the freshness.
func SkipDeleted(g gateway.Gateway, group string, t gateway.Topic) ([]connect.SinkOffset, error) {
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
	retention, err := describeTombstoneMillis(g, t.Name)
	if err != nil {
		return nil, err
	}
	var changes []connect.SinkOffset
	for i, o := range committed {
		change := connect.SinkOffset{
			TopicPartition: connect.TopicPartition(o.TopicPartition), TopicID: t.ID, Offset: starts[i]}
		if o.Offset >= starts[i] && hasPosition(report.Topics[0], o) {
			_, o.Metadata = cutMark(o.Metadata)
			_, f, _ := cutWitness(t.ID, o)
			if missed, err := f.mayMiss(g, o.TopicPartition, o.Offset, retention); err != nil {
				return nil, err
			} else if !missed {
				continue
			}
			change.Offset = o.Offset
		}
		changes = append(changes, change)
	}
	return changes, nil
}
