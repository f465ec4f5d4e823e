package changelog

import (
	"fmt"
	"slices"

	"odradek/client/gateway"
	"odradek/client/manifest"
)

// ErrChangelogLost means that committed offsets refer to state that no longer exists.
const ErrChangelogLost gateway.PermanentError = "run odradek streams reset to reprocess the " +
	"input, or reset the group's offsets to continue without that state"

// StampEnds returns a stamp with the end offsets of the stores' changelogs, which a task commits
// with its input offsets. The argument ends is the result of Producer.Flush.
func StampEnds(stores []*Store, ends []gateway.Offset) (stamp manifest.Stamp) {
	for _, s := range stores {
		if l := s.logs[0]; l.end(ends) > 0 {
			stamp = stamp.WithEnd(l.Topic, l.topicID, l.end(ends))
		}
	}
	return stamp.Packed()
}

// LoadEnds makes the end offsets in the stamps of a task's committed offsets the minimum targets of
// the stores' next restore. It ignores those of the discarded topics.
func LoadEnds(stores []*Store, stamps []manifest.Stamp, discarded []manifest.Binding) error {
	for _, s := range stores {
		l := s.logs[0]
		l.committedEnd = 0
		for _, stamp := range stamps {
			names := func(b manifest.Binding) bool {
				_, sameID := stamp.End(l.Topic, b.ID)
				return sameID
			}
			if end, sameID := stamp.End(l.Topic, l.topicID); sameID {
				l.committedEnd = max(l.committedEnd, end)
			} else if !slices.ContainsFunc(discarded, names) {
				return fmt.Errorf("changelog %q was deleted after the last commit; %w",
					l.Topic, ErrChangelogLost)
			}
		}
	}
	return nil
}

// end returns the changelog's end offset after a transaction. The argument ends lists the end
// offsets of the partitions that the transaction wrote, sorted by partition.
func (l *changelog) end(ends []gateway.Offset) int64 {
	if i, written := slices.BinarySearchFunc(ends, l.TopicPartition, gateway.Offset.Compare); written {
		return ends[i].Offset
	}
	return l.checkpoint.Offset
}
