package restore

import (
	"cmp"
	"encoding/binary"
	"errors"
	"slices"

	"odradek/core/kafka"
	"odradek/core/protocol/ancestry"
	"odradek/core/remote"
	"odradek/core/task"
)

// A topic that has no directory is created empty. Its groups start at offset 0, so that they miss
// no new record. Its journal is in the backupState.

// untieredIn returns the backup's generation if it has an untiered topic with a name, or else 0.
func (p *Plan) untieredIn(name string) int64 {
	if slices.ContainsFunc(p.source.Topics,
		func(topic remote.BackupTopic) bool { return topic.Name == name }) {
		return p.source.Metadata.Generation
	}
	return 0
}

// untiered returns the untiered topics that need work and have not failed.
func (p *Plan) untiered() []*Topic {
	if p.backup == nil {
		return nil
	}
	return pendingOf(p.backup.topics)
}

// planUntiered selects the untiered topics that need work, and validates them.
func (p *Plan) planUntiered(t *task.Task) error {
	b := p.backup
	var later []backupState
	for generation := b.generation + 1; generation <= p.Generation; generation++ {
		state, err := p.readBackupState(t, generation)
		if err != nil {
			return err
		}
		later = append(later, state)
	}
	for _, stored := range p.source.Topics {
		if p.hasTopic(stored.Name) { // the backup may be older than the topic's tiering
			continue
		}
		topic := p.newUntiered(stored)
		id, exists := p.existing(stored.Name)
		switch j := b.state.Untiered[stored.Name]; {
		case exists && id == kafka.TopicID(j.ID):
			topic.journal = j
			topic.created = true
			topic.Restored = j.Finished
		case b.state.Prepared && !slices.Contains(b.retried, stored.Name), exists && b.repeats,
			exists && id == kafka.TopicID(stored.ID):
			continue
		default:
			topic.journal = journal{ID: p.newTopicID(), Ancestors: untieredAncestors(stored, later)}
		}
		b.topics = append(b.topics, topic)
	}
	b.topics = p.withoutSkipped(b.topics)
	p.eachOf(t, p.untiered(), "checking", p.inspectUntiered)
	return nil
}

func (p *Plan) newUntiered(stored remote.BackupTopic) *Topic {
	topic := &Topic{Name: stored.Name, untiered: true, configs: withoutThrottles(stored.Configs),
		Partitions: make([]Partition, max(stored.Partitions, 0)),
		replicas:   cmp.Or(p.options.ReplicationFactor, stored.ReplicationFactor)}
	topic.directory.Topic = remote.Topic{ID: stored.ID, Generation: p.backup.generation,
		Configs: stored.Configs}
	return topic
}

// untieredAncestors returns the ancestors of a topic's successor. They include the topics that
// later restores have made of it.
func untieredAncestors(stored remote.BackupTopic, later []backupState) []ancestry.Ancestor {
	latest := ancestry.Topic{ID: stored.ID, Ancestors: stored.Ancestors}
	for _, state := range later {
		j := state.Untiered[stored.Name]
		successor := ancestry.Topic{ID: j.ID, Ancestors: j.Ancestors}
		if successor.Continues(latest.ID) {
			latest = successor
		}
	}
	return append(slices.Clone(latest.Ancestors), ancestry.Ancestor{ID: latest.ID, NotBackedUp: true})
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

func (p *Plan) inspectUntiered(t *task.Task, topic *Topic) error {
	if topic.created {
		return nil
	}
	if p.find(topic.Name) != nil {
		err := p.planReplacement(t, topic)
		if errors.Is(err, errExists) {
			topic.Restored = true
			p.reportSealed(t, topic.Name)
			if !p.isRestored(topic.Name) {
				p.warnf("the untiered topic %s is kept as it is, because it is in use. To applications, it "+
					"is unrelated to the lost one", topic.Name)
			}
			return nil
		}
		if err != nil {
			return err
		}
	}
	if kind := topic.kind(); kind.IsBackedUp() {
		p.riskf("topic %s is created EMPTY, because it was not backed up. That LOSES %s", topic.Name,
			kind.Contents())
	}
	_, err := p.client.createTopic(t, topic.creation(0, 0), true)
	if errors.Is(err, kafka.ErrTopicAlreadyExists) {
		return errHidden()
	}
	if errors.Is(err, kafka.ErrTopicAuthorizationFailed) {
		return errMayNotCreate()
	}
	return err
}

func (p *Plan) createUntiered(t *task.Task, topic *Topic) error {
	if topic.created {
		return nil
	}
	return p.createInCluster(t, topic, topic.creation(0, 0))
}

// recordUntiered updates the state from the untiered topics.
func (b *backup) recordUntiered() {
	if b.state.Untiered == nil {
		b.state.Untiered = map[string]journal{}
	}
	b.state.Failed = slices.Clone(b.missing)
	for _, topic := range b.topics {
		if topic.Restored {
			continue
		}
		if topic.Err == nil {
			b.state.Untiered[topic.Name] = topic.journal
		}
		if topic.Err != nil || !topic.created {
			b.state.Failed = append(b.state.Failed, topic.Name)
		}
	}
}
