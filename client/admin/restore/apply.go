package restore

import (
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/remote"
	"odradek/core/task"
)

// Apply carries out the plan once. A topic's failure sets its Err and does not stop the others. The
// result includes those errors.
func (p *Plan) Apply(t *task.Task) error {
	if !p.HasWork() {
		return p.Err()
	}
	var ids []remote.ID
	for _, topic := range p.pending() {
		ids = append(ids, topic.journal.ID)
	}
	p.client.progressf("claiming the store")
	err := p.Claim(t, ids...)
	if err == nil {
		err = p.begin(t)
	}
	if err == nil && p.isWhole() {
		err = p.awaitGroups(t)
	}
	if err == nil && p.backup != nil {
		err = p.prepareCluster(t)
	}
	if err == nil {
		err = p.createSchemas(t)
	}
	if err != nil {
		return err
	}
	p.eachOf(t, p.pending(), "creating", p.create)
	p.commitOffsets(t)
	p.await(t)
	if p.backup != nil {
		err = p.admitClients(t)
	} else {
		err = p.release(t)
	}
	return errors.Join(p.Err(), err)
}

// create claims a topic's directory and creates the topic, unless an earlier attempt has.
func (p *Plan) create(t *task.Task, topic *Topic) error {
	if topic.created {
		return nil
	}
	if err := p.writeJournal(t, topic); err != nil {
		return err
	}
	if err := p.claimTopic(t, topic); err != nil {
		return err
	}
	j, producer := &topic.journal, kafka.ProducerID(0)
	j.LeaderEpoch = 1
	if p.backup != nil {
		producer = p.backup.nextProducerID
	}
	err := each(t, len(topic.Partitions), func(t *task.Task, i int) error {
		m, err := p.claimPartition(t, topic, kafka.Partition(i))
		if err == nil {
			j.LeaderEpoch, producer = max(j.LeaderEpoch, m.Writer.Epoch+1), max(producer, m.MaxProducerID)
		}
		return err
	})
	if err != nil {
		return err
	}
	j.Partitions = topic.Partitions
	topic.clampGroups()
	topic.updateAncestor()
	if err := p.writeJournal(t, topic); err != nil {
		return err
	}
	// The margin is for producers that started after the last upload.
	floor := min(producer, math.MaxInt64/2) + remote.StaleProducerIDs
	return p.createInCluster(t, topic, topic.creation(j.LeaderEpoch, floor))
}

// createInCluster creates a topic, in place of its placeholder if it has one.
func (p *Plan) createInCluster(t *task.Task, topic *Topic, q kmsg.CreateTopicsRequestTopic) error {
	if err := p.seal(t, topic, q); err != nil {
		return err
	}
	_, err := p.client.createTopic(t, q, false)
	if err != nil && !errors.Is(err, kafka.ErrTopicAlreadyExists) { // a response may have been lost
		return wrap(err, "create it")
	}
	return p.checkCreated(t, topic)
}

// claimTopic gives the topic object the new ID, which prevents its purge.
func (p *Plan) claimTopic(t *task.Task, topic *Topic) error {
	b, old := p.client.Bucket, topic.directory.Topic
	for attempt := 1; ; attempt++ {
		err := b.SwapTopic(t, &remote.Topic{ID: topic.journal.ID, Name: topic.Name,
			State: remote.Restoring, Generation: p.Generation, Partitions: int32(len(topic.Partitions)),
			ReplicationFactor: max(topic.replicas, 0), Configs: topic.configs, Retention: old.Retention,
			Ancestors: topic.journal.Ancestors, Manifests: old.Manifests, Version: old.Version})
		if !errors.Is(err, env.ErrConflict) || attempt == conflictsMax {
			return err
		}
		switch old, err = b.Topic(t, topic.directory.Prefix); {
		case errors.Is(err, env.ErrNotExist) || err == nil && old.State == remote.Purging:
			return errPurging
		case err != nil:
			return err
		case old.ID != topic.directory.Topic.ID || old.Generation > p.Generation ||
			int(old.Partitions) > len(topic.Partitions):
			return errors.New("it has changed in the store since it was checked; run the command again")
		}
	}
}

func (p *Plan) claimPartition(t *task.Task, topic *Topic, partition kafka.Partition) (
	*remote.Manifest, error) {
	b, id := p.client.Bucket, kafka.TopicPartition{Topic: topic.ID(), Partition: partition}
	m, err := b.Claim(t, id, p.Generation, p.client.Now())
	if err == nil && p.options.AcceptLoss {
		err = p.checkComplete(t, topic, m)
	}
	rebuilt := isLost(err) && p.options.AcceptLoss
	if rebuilt {
		p.client.progressf("rebuilding the manifest of partition %d of topic %s", partition, topic.Name)
		from := kafka.TopicPartition{Topic: kafka.TopicID(topic.journal.From), Partition: partition}
		mirrored := topic.compacted || topic.isImplicit()
		if err = b.Rebuild(t, from, mirrored, p.client.Now()); err == nil {
			m, err = b.Claim(t, id, p.Generation, p.client.Now())
		}
		if err != nil {
			return nil, wrap(err, "rebuild the manifest of partition %d", partition)
		}
	} else if err != nil {
		return nil, errCorrupt(partition, err)
	}
	// A rehearsal does not stop the store's owner from purging the topic.
	if !rebuilt && m.End == 0 && topic.Partitions[partition].End > 0 {
		return nil, fmt.Errorf("the objects of partition %d were deleted during the restore; run the "+
			"command again to see what remains", partition)
	}
	topic.Partitions[partition] = partitionOf(m)
	topic.Partitions[partition].Rebuilt = rebuilt
	gaps, err := b.Gaps(t, m)
	// A compacted log starts at 0, unless its first segment was lost together with its manifest.
	lacksStart := rebuilt && topic.compacted && m.Start > 0
	topic.hasLoss = topic.hasLoss || len(gaps) > 0 || lacksStart
	return m, err
}

// checkComplete fails if an object of a manifest is lost.
func (p *Plan) checkComplete(t *task.Task, topic *Topic, m *remote.Manifest) error {
	if m.Mirror { // its leader needs every segment
		return p.eachSegment(t, m, func(remote.Entry, *remote.Segment) error { return nil })
	}
	missing, err := p.findMissing(t, topic, m)
	if err == nil && missing != nil {
		return env.ErrNotExist
	}
	return err
}

// checkCreated waits until the metadata shows the topic, and checks its ID.
func (p *Plan) checkCreated(t *task.Task, topic *Topic) error {
	return retry(t, func() error {
		m, err := p.client.metadata(t, topic.Name)
		if err != nil {
			return err
		}
		found := &m.Topics[0]
		if found.TopicID == (kafka.TopicID{}) {
			return wrap(kafka.ErrorCode(found.ErrorCode), "find the created topic")
		} else if found.TopicID == topic.replaces {
			return fmt.Errorf("%w: a broker still has the replaced topic", errNotYet)
		} else if found.TopicID != topic.ID() {
			return fmt.Errorf("a client has just created a topic with this name and the ID %v; run the "+
				"command again", kafka.TopicID(found.TopicID))
		}
		topic.created = true
		return nil
	})
}

// clampGroups limits the groups' progress to the restored end, so that they skip no new records.
func (topic *Topic) clampGroups() {
	j := &topic.journal
	j.Offsets = slices.DeleteFunc(j.Offsets, func(o offset) bool {
		return o.Partition < 0 || int(o.Partition) >= len(topic.Partitions)
	})
	for i, o := range j.Offsets {
		j.Offsets[i].Offset = min(o.Offset, topic.Partitions[o.Partition].End)
	}
	for _, q := range j.Queues {
		for i, restored := range topic.Partitions {
			q.Partitions[i] = q.Partitions[i].clamp(restored)
		}
	}
}
