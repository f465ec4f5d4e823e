package restore

import (
	"slices"

	"odradek/core/protocol/ancestry"
)

// A topic's new ID and its ancestors are in its journal before the topic exists. So a later restore
// knows every ID that a client may have stored, however soon the cluster is lost again.

// ancestors returns the ancestors of a topic that is yet to be created. The last one's ends are
// unknown until the partitions are claimed. found is the directory's journal.
func (topic *Topic) ancestors(found *journal) []ancestry.Ancestor {
	stored := &topic.directory.Topic
	earlier := stored.Ancestors
	if len(found.Ancestors) > 0 && (found.ID == stored.ID || found.From == stored.ID) {
		mayHaveExisted := found.ID == stored.ID && found.Partitions != nil
		if !mayHaveExisted || found.ID == topic.journal.ID {
			return slices.Clone(found.Ancestors)
		}
		earlier = found.Ancestors
	}
	return append(slices.Clone(earlier), ancestry.Ancestor{ID: topic.journal.From})
}

// updateAncestor sets the latest ancestor from what is known of the partitions.
func (topic *Topic) updateAncestor() {
	last := &topic.journal.Ancestors[len(topic.journal.Ancestors)-1]
	last.HasLoss = last.HasLoss || topic.hasLoss
	last.Ends = nil
	for _, partition := range topic.Partitions {
		last.Ends = append(last.Ends, int64(partition.End))
	}
}
