package mirror

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kadm"

	"odradek/connect"
)

// This file continues a partition whose source or target was restored from a bucket. The ancestry
// says where a source's shared records end. A target's last copies say how far it had come
// (realign.go), whatever the restored offset is.

// ancestorOf returns the earlier ID of a restored log that has the given text.
func ancestorOf(log *partitionLog, text string) (_ kadm.TopicID, restored bool) {
	for _, id := range log.IDs()[1:] {
		if idText(id) == text {
			return id, true
		}
	}
	return kadm.TopicID{}, false
}

// isUnrelated reports whether a stored topic ID is neither a log's own nor that of an ancestor.
func isUnrelated(stored string, log *partitionLog) bool {
	_, restored := ancestorOf(log, stored)
	return changed(stored, idText(log.ID)) && !restored
}

// checkSourceCluster fails unless the source was restored from the cluster with the stored ID.
func (s *source) checkSourceCluster(storedID string) error {
	awaitsRestore := true
	for _, o := range s.task.Offsets {
		topic, _ := o.Partition["topic"].(string)
		id, _ := o.Offset["topic_id"].(string)
		if !s.source.Topics.Has(topic) {
			continue
		}
		if s.source.Restored && id != "" && !isUnrelated(id, s.source.Log(topic, 0)) {
			return nil
		}
		awaitsRestore = false
	}
	err := fmt.Errorf("the offsets belong to the source cluster %s, not to %s; correct "+
		"source.cluster.bootstrap.servers or restore that cluster, or to copy the new cluster from "+
		"the start, %s", storedID, s.source.ID, offsetsCommand(s.task, "reset", ""))
	if awaitsRestore {
		return err
	}
	return connect.Halt(err)
}

// checkRunning fails if a topic was restored after its partitions had started, because the
// consumer and the worker's producer keep its old ID.
func (s *source) checkRunning() error {
	for _, p := range s.partitions {
		source, target := s.logs(p.TopicPartition)
		if slices.Contains(source.IDs()[1:], p.mapID.Source) ||
			slices.Contains(target.IDs()[1:], p.mapID.Target) {
			return fmt.Errorf("topic %s or its mirror was restored; the task continues when it has "+
				"restarted, which needs no action", p.Topic)
		}
	}
	return nil
}

// inheritedMap is the latest offset map of two logs or their ancestors. It is valid below the
// offsets that both have kept.
type inheritedMap struct {
	offsetMap
	found                  bool
	sourceKept, targetKept int64
}

func (m *mapReader) inherited(source, target *partitionLog) inheritedMap {
	for _, to := range target.IDs() {
		for _, from := range source.IDs() {
			if found := m.maps[mapID{from, to, source.Partition}]; found != nil {
				return inheritedMap{*found, true, source.Kept(from), target.Kept(to)}
			}
		}
	}
	return inheritedMap{}
}

// anchor returns the latest source offset that is known to divide the restored copies: those of
// earlier records are before the target offset, and the others are not.
func (m *inheritedMap) anchor() (source, target int64, found bool) {
	for _, s := range slices.Backward(m.segments) {
		if s.TargetEnd <= m.targetKept {
			return min(s.End, m.sourceKept), s.TargetEnd, true
		}
		if s.TargetStart <= m.targetKept {
			return min(s.Start, m.sourceKept), s.TargetStart, true
		}
	}
	return 0, 0, false
}

// copyTo adds the part of m before a source offset to the empty map of the current logs.
func (m *inheritedMap) copyTo(current *offsetMap, next int64) {
	next = min(next, m.sourceKept)
	for _, s := range m.segments {
		if s.Start < next && s.TargetStart < m.targetKept {
			s.End = min(s.End, next)
			s.TargetEnd = min(s.TargetEnd, m.targetKept)
			current.append(s, 0)
		}
	}
	if m.Target.Next <= m.targetKept {
		current.Target = m.Target
	}
}

// followRestores moves the position to where the restored logs agree.
func (t *starter) followRestores(ctx context.Context) error {
	inherited := t.progress.stored.inherited(t.sourceLog, t.targetLog)
	id, sourceRestored := ancestorOf(t.sourceLog, t.sourceID)
	if sourceRestored {
		t.epoch = -1
	}
	if kept := t.sourceLog.Kept(id); sourceRestored && t.next > kept {
		t.task.Logger.Warn("the source was restored without its last records; their copies stay in "+
			"the target", "partition", t.p.TopicPartition, "from", kept, "to", t.next-1)
		t.moveTo(kept)
	}
	if t.mayDisagreeWithTarget(&inherited) {
		next, err := t.realign(ctx, &inherited, sourceRestored)
		if cause, diverged := errors.AsType[divergence](err); diverged && !t.own {
			return t.discontinuity(t.p, string(cause), fromChosen) // there is no offset to store it with
		} else if err != nil {
			return err
		}
		t.task.Logger.Info("continuing after the last copy in the restored target",
			"partition", t.p.TopicPartition, "offset", next)
		t.moveTo(next)
	}
	if t.own && len(t.p.offsets.segments) == 0 {
		inherited.copyTo(t.p.offsets, t.next)
	}
	return nil
}

// mayDisagreeWithTarget reports whether a restore may have separated the position from the copies.
func (t *starter) mayDisagreeWithTarget(inherited *inheritedMap) bool {
	last, mapped := t.p.offsets.last()
	_, targetRestored := ancestorOf(t.targetLog, t.targetID)
	switch {
	case t.task.Reroutes: // the copies are in other topics, which the worker checks
		return false
	case t.next == connect.NoOffset:
		return !mapped && len(t.targetLog.IDs()) > 1 && (inherited.found || t.hasRestoredOffsets())
	case targetRestored:
		return true
	}
	return t.own && last.End > t.next && t.hasRestoredOffsets()
}

func (t *starter) hasRestoredOffsets() bool {
	return slices.ContainsFunc(t.target.Topics.Names(), func(topic string) bool {
		return t.task.IsInternalTopic(topic) && t.target.WasRestored(topic)
	})
}

// moveTo sets the position, and drops what describes the records before the previous one.
func (t *starter) moveTo(next int64) {
	if next == t.next {
		return
	}
	t.next = next
	t.epoch = -1
	t.witness = sourceWitness{}
	t.recent = recentDigest{}
	t.filter.ID = 0
	t.filter.Seen = nil
	t.filter.RefillEnd = min(t.filter.RefillEnd, t.sourceEnd)
}
