package restore

import (
	"encoding/binary"
	"slices"

	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/internal/protocol/ancestry"
	"odradek/internal/tiered/remote"
)

// A topic's new ID and its ancestors are in the bucket before the topic exists: in the journal if
// it has a directory, and otherwise in the backupState. So a later restore knows every ID that a
// client may have stored, however soon the cluster is lost again.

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
	last.Damaged = last.Damaged || topic.damaged
	last.Ends = nil
	for _, partition := range topic.Partitions {
		last.Ends = append(last.Ends, int64(partition.End))
	}
}

// successor is the identity that a restore has given to an untiered topic.
type successor struct {
	ID        remote.ID           `json:"id"`
	Ancestors []ancestry.Ancestor `json:"ancestors"`
}

// planSuccessors chooses the identities of the untiered topics. Each continues the topic in the
// backup, and those that restores have made of it since.
func (p *Plan) planSuccessors(t *task.Task) error {
	b := p.backup
	var later []backupState
	for generation := b.generation + 1; generation <= p.Generation; generation++ {
		state, err := p.readBackupState(t, generation)
		if err != nil {
			return err
		}
		later = append(later, state)
	}
	if b.state.Untiered == nil {
		b.state.Untiered = map[string]successor{}
	}
	for _, topic := range b.topics {
		latest := successor{topic.ID, topic.Ancestors}
		for _, state := range later {
			s := state.Untiered[topic.Name]
			if (ancestry.Topic{ID: s.ID, Ancestors: s.Ancestors}).Continues(latest.ID) {
				latest = s
			}
		}
		parent := ancestry.Ancestor{ID: latest.ID, NotBackedUp: true}
		ancestors := append(slices.Clone(latest.Ancestors), parent)
		b.state.Untiered[topic.Name] = successor{p.newTopicID(), ancestors}
	}
	return nil
}

// newTopicID returns a random ID that a command line does not take for a flag.
func (p *Plan) newTopicID() remote.ID {
	for {
		var id kafka.TopicID
		binary.BigEndian.PutUint64(id[:], p.client.Bucket.Random.Uint64())
		binary.BigEndian.PutUint64(id[8:], p.client.Bucket.Random.Uint64())
		if id.String()[0] != '-' {
			return remote.ID(id)
		}
	}
}
