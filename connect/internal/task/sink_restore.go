package task

import (
	"cmp"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"strings"

	"odradek/client/gateway"
	"odradek/connect"
	"odradek/connect/internal/extension"
	"odradek/core/protocol/ancestry"
)

// A restored topic has a new ID, and the same history up to each partition's restored end. The
// target keeps the records that the topic has lost, which counts as a loss, and also gets the new
// records with the same offsets. See also extension/restored.go.
//
// A Resumer with Plugin.HandlesRestores continues after its last restored record. Any other Resumer
// halts until an operator sets its offsets. A sink that is no Resumer continues at the group's
// offset, and halts if there is none. With auto.offset.reset=latest, a topic halts if neither the
// group nor the target has an offset.
//
// These rules cover every restored topic of a connector that is older than the restore, even one
// that it subscribes to later (see usedID). Resetting the offsets makes such a topic new.

// describeAncestry updates m.ancestries. It waits briefly and returns false if the task must not
// join its group yet: a restore has still to commit the offsets, or the brokers disagree on an ID.
func (m *membership) describeAncestry() (ready bool, err error) {
	var names []string
	for _, t := range m.topics {
		names = append(names, t.Name)
	}
	report, err := m.gateway.DescribeAncestry(names)
	if err != nil {
		return false, err
	}
	if report.Unfinished && !m.awaitsRestore {
		m.Task.Logger.Info("waiting for `odradek remote restore --all` to finish")
	}
	m.awaitsRestore = report.Unfinished
	if report.Unfinished {
		m.leave() // the restore cannot commit for a group that has members
		return false, m.gateway.Sleep(clusterBackoffMax)
	}
	m.hasStore = report.HasStore
	m.losses = lossesID(report, m.Spec.Group(m.Task.Connector))
	m.ancestries = map[string]ancestry.Topic{}
	for i, t := range m.topics {
		if report.Topics[i].ID != t.ID {
			return false, m.gateway.Sleep(discoveryIntervalMin)
		}
		m.ancestries[t.Name] = report.Topics[i]
	}
	return true, nil
}

// newPosition returns a position in p with the topic's identity, but without an offset.
func (m *membership) newPosition(p gateway.TopicPartition) connect.SinkOffset {
	return positionIn(m.ancestries[p.Topic], p)
}

func positionIn(topic ancestry.Topic, p gateway.TopicPartition) connect.SinkOffset {
	o := connect.SinkOffset{
		TopicPartition: connect.TopicPartition(p), TopicID: topic.ID, Offset: connect.NoOffset}
	var ancestors []connect.Ancestor
	for _, a := range topic.Ancestors {
		if end, known := topic.Shared(a.ID, p.Partition); known {
			ancestors = append(ancestors, connect.Ancestor{TopicID: a.ID, End: end})
		}
	}
	if len(ancestors) > 0 {
		o.Ancestry = &connect.Ancestry{Ancestors: ancestors, GroupTopicID: topic.ID}
	}
	return o
}

func (m *membership) hasRestoredRecords(p gateway.TopicPartition) bool {
	return extension.RestoredEnd(m.newPosition(p)) > 0
}

func (m *membership) isAncestor(topic string, id [16]byte) bool {
	t := m.ancestries[topic]
	return id != t.ID && t.Continues(id)
}

// restoredSinceUse reports whether a topic was restored after the connector last used it.
func (m *membership) restoredSinceUse(topic string) bool {
	return m.isAncestor(topic, m.usedID(topic))
}

// usedID returns the ID that a topic had when the connector last used it, or zero. A restore can
// lose the status with the first commits, so an older connector may have used any restored topic.
func (m *membership) usedID(topic string) [16]byte {
	id := m.Owner.TopicID(topic)
	if m.Owner.PredatesRestore() {
		for _, a := range slices.Backward(m.ancestries[topic].Ancestors) {
			id = cmp.Or(id, a.ID)
		}
	}
	return id
}

// committedID returns the ID in a partition's ancestry to which offset metadata refers, or zero.
func committedID(o connect.SinkOffset, committed string) [16]byte {
	stamped, metadata := decodeStamp(committed)
	if _, related := o.SharedEnd(stamped.topicID); related {
		return stamped.topicID
	}
	// Metadata that contains the ID has no stamp.
	if strings.Contains(metadata, hex.EncodeToString(o.TopicID[:])) {
		return o.TopicID
	}
	for _, a := range slices.Backward(extension.Ancestors(o)) {
		if strings.Contains(metadata, hex.EncodeToString(a.TopicID[:])) {
			return a.TopicID
		}
	}
	return [16]byte{}
}

// inheritPosition adapts the group's position in partition i, which has an ancestry.
func (s *sinkSession) inheritPosition(i int) error {
	o := &s.positions[i]
	id := committedID(*o, s.committed[i].Metadata)
	if o.Offset < 0 {
		id = s.group.usedID(o.Topic)
	} else if id == [16]byte{} && s.group.restoredSinceUse(o.Topic) {
		s.Task.Logger.Warn("another tool has set the offset of a restored partition; if it did so "+
			"before the restore, records can be repeated", "partition", o.TopicPartition, "offset", o.Offset)
	}
	if !s.group.isAncestor(o.Topic, id) {
		return nil
	}
	end, _ := o.SharedEnd(id)
	o.Ancestry.GroupTopicID = id
	o.Offset = min(o.Offset, end)
	s.stale[i] = s.stamps[i].delivered
	s.stamps[i].delivered = min(s.stamps[i].delivered, end)
	if !s.ignoresAncestry() {
		return nil
	}
	if extension.RestoredEnd(*o) > 0 {
		// Resume is not called, because it might overwrite the target's offset.
		return extension.HaltRestored(s.Task.Connector, *o,
			"the sink would take it for a new topic, because its plugin does not set HandlesRestores")
	}
	o.Offset = connect.NoOffset // without restored records, it is a new topic
	o.Metadata = ""
	o.Initial = false
	return nil
}

// ignoresAncestry reports whether the sink chooses offsets without knowing of restores.
func (s *sinkSession) ignoresAncestry() bool {
	_, resumes := s.writer.sink.(connect.Resumer)
	return resumes && !s.Spec.Plugin.HandlesRestores
}

// checkRestored reports the losses of restored partitions, and checks the offsets that the sink has
// chosen in them. It returns the positions to commit before the first write, after which the target
// may be ahead of the group.
func (s *sinkSession) checkRestored(chosen []connect.SinkOffset) (checked []int, err error) {
	for _, o := range chosen {
		i := s.index[gateway.TopicPartition(o.TopicPartition)]
		group := s.positions[i]
		if delivered, stale := s.stale[i]; stale {
			// This reports the loss unless the sink has, which knows its extent better.
			s.Task.TranslateOffset(group, group.Ancestry.GroupTopicID, delivered)
		}
		metadata := s.committed[i].Metadata
		stamped, _ := decodeStamp(metadata)
		agreed := committedID(group, metadata) == group.TopicID && stamped.delivered != altered
		if !s.ignoresAncestry() || extension.RestoredEnd(group) == 0 || agreed {
			continue
		}
		if max(o.Offset, 0) != max(group.Offset, 0) {
			return nil, extension.HaltRestored(s.Task.Connector, group, fmt.Sprintf(
				"the sink chooses offset %d instead of the group's %d; if it stores offsets, "+
					"store the right one in its target with the topic ID %x",
				max(o.Offset, 0), max(group.Offset, 0), group.TopicID))
		}
		checked = append(checked, i)
	}
	return checked, nil
}

// commitPositions commits the positions with the given indexes.
func (s *sinkSession) commitPositions(indexes []int) error {
	var offsets []connect.SinkOffset
	for _, i := range indexes {
		offsets = append(offsets, s.positions[i])
	}
	return s.commit(offsets)
}

// checkRestoredStart decides whether partition i, for which neither the group nor the sink has an
// offset, may start at logStart.
func (s *sinkSession) checkRestoredStart(i int, logStart int64) error {
	o := s.positions[i]
	// With latest, even a sink that detects repeated records does not know where it began.
	latest := s.resetPolicy() == "latest"
	if latest && logStart < o.InDoubtEnd {
		return extension.HaltRestored(s.Task.Connector, o, "the group has no offset in it")
	}
	if logStart >= extension.RestoredEnd(o) {
		return nil
	}
	canRepeat := s.Spec.Plugin.HandlesRestores && !latest
	if extension.IsStale(o) && !canRepeat {
		return extension.HaltRestored(s.Task.Connector, o, "the group has no offset in it")
	}
	s.Task.Logger.Warn("a restored partition has no committed offset, and is read from its first "+
		"record", "partition", o.TopicPartition, "offset", logStart)
	return nil
}

// reportRestored logs that a topic was restored, and reports the records that the sink may lack.
func (s *sinkSession) reportRestored(topic string) {
	s.Task.Logger.Info("continuing in a restored topic", "topic", topic)
	used := s.group.usedID(topic)
	ancestors := s.group.ancestries[topic].Ancestors
	first := slices.IndexFunc(ancestors, func(a ancestry.Ancestor) bool { return a.ID == used })
	for _, a := range ancestors[max(first, 0):] {
		behind := slices.ContainsFunc(s.positions, func(o connect.SinkOffset) bool {
			return o.Topic == topic && o.Offset < a.End(o.Partition)
		})
		if a.NotBackedUp || (a.HasLoss && behind) {
			s.Task.ReportLoss(topicPart+topic, errors.New("the topic's backup was missing or damaged, "+
				"so records that the connector had not consumed may be lost"))
			return
		}
	}
}

// useTopic marks a topic as active, unless it must await adoptTopics.
func (s *sinkSession) useTopic(name string) {
	switch topic := s.group.topic(name); {
	case slices.Contains(s.unadopted, name):
	case s.Owner.TopicID(name) == topic.ID:
		s.Owner.UseTopic(topic)
	default:
		s.unadopted = append(s.unadopted, name)
		s.adoptTopics()
	}
}

// adoptTopics stores the ID of each new or restored topic whose partitions have offsets in all
// tasks. A partition without an offset has therefore lost it, or has been added since.
func (s *sinkSession) adoptTopics() {
	lost := func(o gateway.Offset) bool { return o.Offset < 0 }
	var remaining []string
	for _, name := range s.unadopted {
		topic := s.group.topic(name)
		if topic.ID != s.group.ancestries[name].ID {
			continue // it has changed again, which ends the session
		}
		all, err := s.gateway.PeekOffsets(s.group.generation.Group, topic.All())
		if err != nil || slices.ContainsFunc(all, lost) {
			remaining = append(remaining, name)
		} else {
			s.Owner.UseTopic(topic)
		}
	}
	s.unadopted = remaining
}
