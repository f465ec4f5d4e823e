package task

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"odradek/client/gateway"
	"odradek/connect"
)

const resetSetting = "consumer.override.auto.offset.reset"

// resume starts reading each partition at the offset that the sink has stored, or else at the
// group's committed offset, or else at its first record.
func (s *sinkSession) resume() error {
	if len(s.partitions) == 0 {
		return nil
	}
	latest := s.resetPolicy() == "latest"
	if latest {
		if err := s.startAtLatest(); err != nil {
			return err
		}
	}
	if err := s.fetchPositions(); err != nil {
		return err
	}
	var expired []int
	for _, name := range topicsOf(s.partitions) {
		indexes, err := s.checkActiveTopic(name)
		if err != nil {
			return err
		}
		expired = append(expired, indexes...)
	}
	// Records that are deleted while the sink resumes must not be skipped, so this comes first.
	starts, err := s.gateway.ListOffsets(gateway.LogStartOffset, s.partitions)
	if err != nil {
		return err
	}
	chosen := slices.Clone(s.positions)
	err = s.call("resuming the sink",
		func(ctx context.Context) error { return s.writer.resume(ctx, chosen) })
	if err == nil {
		err = s.checkExpired(expired, chosen)
	}
	var checked []int
	if err == nil {
		checked, err = s.checkRestored(chosen)
	}
	if err == nil {
		s.takeTargetWitnesses(chosen)
		err = s.checkHistory(chosen)
	}
	if err == nil {
		err = s.seek(chosen, starts)
	}
	if err == nil {
		err = s.commitPositions(checked)
	}
	if err != nil {
		return err
	}
	for _, name := range topicsOf(s.partitions) {
		if s.group.restoredSinceUse(name) {
			s.reportRestored(name)
			s.unadopted = append(s.unadopted, name)
			continue
		}
		topic := s.group.topic(name)
		if s.resetPolicy() != "" { // otherwise it has halted, until an operator accepted the new topic
			s.reportRecreated(topic, "any records that the connector had not consumed are lost; it "+
				"continues with the first record of the new topic")
		}
		if latest || differ(s.Owner.TopicID(name), topic.ID) {
			s.Owner.UseTopic(topic) // later sessions need the ID, even if no record arrives
		}
	}
	s.unflushed, s.flushedAt = true, s.gateway.Now()
	if err := s.commitStarts(); err != nil {
		return err
	}
	s.adoptTopics()
	for _, o := range s.positions {
		if o.Offset > 0 { // an earlier session may have ended before all tasks had offsets
			s.useTopic(o.Topic)
		}
	}
	return nil
}

// commitStarts gives each partition an offset before a write can fail, so that a later deletion of
// its records is detected.
func (s *sinkSession) commitStarts() error {
	missing := func() (indexes []int) {
		for i, o := range s.committed {
			if o.Offset < 0 {
				indexes = append(indexes, i)
			}
		}
		return indexes
	}
	if len(missing()) == 0 {
		return nil
	}
	// A Checkpointer adds its metadata in the flush, but may omit partitions.
	if err := s.flush(false); err != nil {
		return err
	}
	return s.commitPositions(missing())
}

// startAtLatest commits the end offsets of the topics that the connector reads for the first time.
// The owner of partition 0 does so for all partitions at once, and the other tasks wait for it. A
// partition without an offset has therefore been added since, and none of its records is skipped.
func (s *sinkSession) startAtLatest() error {
	pending := topicsOf(s.partitions)
	for began := s.gateway.Now(); ; {
		var waiting []string
		for _, name := range pending {
			if started, err := s.startTopic(s.group.topic(name)); err != nil {
				return err
			} else if !started {
				waiting = append(waiting, name)
			}
		}
		if pending = waiting; len(pending) == 0 {
			return nil
		} else if s.group.member.Status() != gateway.Stable ||
			s.gateway.Now().Sub(began) > s.SessionTimeout {
			return fmt.Errorf("the task that has %s-0 has not committed the starting offsets", pending[0])
		}
		if err := s.gateway.Sleep(waitMax); err != nil {
			return err
		}
	}
}

func (s *sinkSession) startTopic(t gateway.Topic) (started bool, err error) {
	if s.group.restoredSinceUse(t.Name) && slices.ContainsFunc(t.All(), s.group.hasRestoredRecords) {
		return true, nil
	}
	all, err := s.gateway.FetchOffsets(s.group.generation.Group, t.All())
	if err != nil || slices.ContainsFunc(all, func(o gateway.Offset) bool { return o.Offset >= 0 }) {
		return true, err
	}
	if lost, err := s.mayHaveLost(t, all); err != nil || lost {
		return true, err
	}
	if !slices.Contains(s.partitions, gateway.TopicPartition{Topic: t.Name}) {
		return false, nil
	}
	boundary := gateway.LastStableOffset
	if known := s.group.usedID(t.Name); differ(known, t.ID) || s.group.appeared(t) {
		boundary = gateway.LogStartOffset
	} else if known != [16]byte{} {
		s.Task.ReportLoss(topicPart+t.Name, errors.New("the offsets have expired or were deleted, and "+
			resetSetting+"=latest skips any records that had not been consumed"))
	} else if len(s.group.ancestries[t.Name].Ancestors) > 0 {
		s.Task.Logger.Warn("a restored topic has no committed offsets, and is read from its end; if "+
			"the connector ran before the restore, alter its offsets", "topic", t.Name)
	}
	starts, err := s.gateway.ListOffsets(boundary, t.All())
	if err != nil {
		return false, err
	}
	for i := range all {
		all[i].Offset, all[i].Metadata = starts[i], stamp{t.ID, notStarted, false}.encode("")
	}
	return true, s.commitToGroup(all)
}

// fetchPositions sets the positions to the group's offsets, except for those of a deleted topic.
func (s *sinkSession) fetchPositions() (err error) {
	if s.committed, err = s.gateway.FetchOffsets(s.group.generation.Group, s.partitions); err != nil {
		return err
	}
	if err := s.settleLosses(); err != nil {
		return err
	}
	for i, o := range s.committed {
		position := s.group.newPosition(o.TopicPartition)
		deleted := func(id [16]byte) bool {
			return differ(id, position.TopicID) && !s.group.isAncestor(o.Topic, id)
		}
		stamped, metadata := decodeStamp(o.Metadata)
		if previous := cmp.Or(stamped.topicID, s.Owner.TopicID(o.Topic)); deleted(previous) {
			if err := s.group.confirmDeleted(o.Topic, previous); err != nil {
				return err
			}
		}
		if deleted(stamped.topicID) {
			o.Offset, metadata, stamped = connect.NoOffset, "", stamp{delivered: connect.NoOffset}
		} else if stamped.truncated {
			return s.truncatedError(o.TopicPartition, o.Offset)
		}
		position.Offset, position.Metadata = o.Offset, metadata
		if end := s.marks[o.TopicPartition].end; o.Offset < end {
			position.InDoubtEnd = end
		}
		position.Initial = stamped.delivered == notStarted
		stamped.topicID, stamped.delivered = position.TopicID, max(stamped.delivered, connect.NoOffset)
		s.index[o.TopicPartition], s.stamps = i, append(s.stamps, stamped)
		s.positions = append(s.positions, position)
		if position.Ancestry != nil {
			if err := s.inheritPosition(i); err != nil {
				return err
			}
		}
	}
	return nil
}

// seek moves from the group's offsets to those that the sink has chosen.
// starts has the log start offset of each position.
func (s *sinkSession) seek(chosen []connect.SinkOffset, starts []int64) (err error) {
	for _, o := range chosen {
		p := gateway.TopicPartition(o.TopicPartition)
		i := s.index[p]
		if o.Offset > s.positions[i].Offset {
			s.delivered[i] = o.Offset
		}
		group := s.positions[i].Offset
		if o.Offset < min(group, s.stamps[i].delivered) {
			s.continuities[p].freshness = s.rewoundFreshness(o)
		}
		if group < 0 || o.Offset < group {
			if o.Offset, err = s.checkStart(i, o.Offset, starts[i]); err != nil {
				return err
			}
		}
		s.positions[i] = o
		s.read(p)
	}
	return nil
}

// checkStart returns where partition i starts, if the group has no offset or the sink has chosen an
// earlier one.
func (s *sinkSession) checkStart(i int, chosen, logStart int64) (int64, error) {
	p, group, delivered := s.partitions[i], s.positions[i].Offset, s.stamps[i].delivered
	switch {
	case chosen >= logStart:
		s.stamps[i].delivered = max(delivered, chosen)
	case chosen < 0 && s.resetPolicy() == "none":
		return 0, s.haltPartition(p, "%w or missing", gateway.ErrOffsetOutOfRange)
	case chosen < 0:
		if group < 0 {
			if err := s.checkRestoredStart(i, logStart); err != nil {
				return 0, err
			}
		}
		start := s.firstNeeded(i, logStart)
		s.stamps[i].delivered = connect.NoOffset
		return start, nil
	case group < 0:
		// The group gets the target's offset before the reader fails, as SkipDeleted requires.
	case chosen < delivered || delivered < 0 && chosen < group-1:
		// Without a stamp, a single offset is left to the reset policy: it is usually a marker.
		return 0, s.gapError(p, chosen, logStart)
	case delivered >= 0:
		return group, nil // the sink has missed no record
	}
	return chosen, nil
}

// firstNeeded returns where partition i starts if the sink has chosen no offset. An offset before
// logStart leads to recoverPartition.
func (s *sinkSession) firstNeeded(i int, logStart int64) int64 {
	o := s.positions[i]
	stamped, _ := decodeStamp(s.committed[i].Metadata)
	isActive := s.Owner.TopicID(o.Topic) == o.TopicID
	targetLostOffset := s.stamps[i].delivered > 0
	switch {
	case s.resetPolicy() != "":
		if targetLostOffset && logStart > 0 {
			s.Task.ReportLoss(topicPart+o.Topic, fmt.Errorf("%v: the target has lost its offset, and "+
				"the records before offset %d have been deleted", o.TopicPartition, logStart))
		}
	case targetLostOffset:
		return 0
	case o.Offset >= 0: // it has had no record yet
		return min(o.Offset, logStart)
	case isActive && stamped.delivered != altered: // the partition is new, or its offset has expired
		return 0
	}
	return logStart
}

// recoverPartition handles the error of b. It applies the reset policy if records were deleted
// before they were read, and otherwise returns the error that stops the topic.
func (s *sinkSession) recoverPartition(b gateway.Batch) error {
	p, i := b.TopicPartition, s.index[b.TopicPartition]
	if isHalt(b.Err) {
		return b.Err
	}
	if errors.Is(b.Err, errDiverged) {
		s.stamps[i].truncated = true
		return s.truncatedError(p, s.position(p))
	}
	if !errors.Is(b.Err, gateway.ErrOffsetOutOfRange) {
		s.deleted[p.Topic] = s.deleted[p.Topic] || errors.Is(b.Err, gateway.ErrUnknownTopic)
		s.unreadable[p.Topic] = true
		return &connect.TopicError{Topic: p.Topic, Err: b.Err}
	}
	bounds, err := s.listBounds(p)
	if err != nil {
		return err
	}
	from, to := s.positions[i].Offset, bounds[gateway.LogStartOffset]
	read := s.continuities[p].witness
	switch policy := s.resetPolicy(); {
	case from > bounds[gateway.HighWatermark]:
		s.stamps[i].truncated = true
		return s.truncatedError(p, from)
	case from >= to: // the error came from a deposed leader, or the log has grown again
		s.read(p)
		return nil
	case read.Last < from && to <= read.Next: // the deleted offsets were read, and had no record
		s.positions[i].Offset = to
		s.read(p)
		return nil
	case from < s.stamps[i].delivered:
		return s.gapError(p, from, to)
	case policy == "" || policy == "none":
		return s.deletedError(p, from, to)
	case policy == "latest":
		to = bounds[gateway.LastStableOffset]
	}
	s.Task.ReportLoss(topicPart+p.Topic, fmt.Errorf("%v: offset %d was deleted before it was "+
		"consumed, and %s continues at %d; raise the topic's retention", p, from, resetSetting, to))
	s.positions[i].Offset = to
	s.continuities[p].witness = witness{}
	s.continuities[p].gapEnd = to
	s.read(p)
	return nil
}

func (s *sinkSession) gapError(p gateway.TopicPartition, offset, logStart int64) error {
	return s.haltPartition(p, "the target continues at offset %d, as after a restore, but the "+
		"records before offset %d have been deleted%s", offset, logStart, rebuildAdvice(p.Topic))
}

// listBounds returns the offset of each gateway.Boundary of p.
func (s *sinkSession) listBounds(p gateway.TopicPartition) (
	bounds [gateway.HighWatermark + 1]int64, _ error,
) {
	for boundary := range bounds {
		listed, err := s.gateway.ListOffsets(gateway.Boundary(boundary), []gateway.TopicPartition{p})
		if err != nil {
			return bounds, err
		}
		bounds[boundary] = listed[0]
	}
	return bounds, nil
}

// haltPartition returns the error that halts a topic until p has another offset.
func (s *sinkSession) haltPartition(p gateway.TopicPartition, format string, args ...any) error {
	remedy := s.offsetsRemedy()
	if policy := s.resetPolicy(); policy == "latest" || policy == "none" {
		remedy += "; to start over from the first record, also set " + resetSetting + "=earliest"
	}
	return haltTopic(p.Topic, fmt.Errorf("%v: %w; %s", p, fmt.Errorf(format, args...), remedy))
}
