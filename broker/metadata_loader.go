package broker

import (
	"errors"
	"fmt"
	"slices"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/metadata/image"
	"odradek/core/task"
	"odradek/replica"
)

// metadataLoader makes images of what is committed in the metadata log, on shard 0, and has
// every shard apply them. Each shard does so by itself, see apply_image.go: a slow one keeps
// neither the others nor the next decision waiting. Source: Kafka's MetadataLoader.
type metadataLoader struct {
	shard *Shard
	// image has all that is committed, but for a transaction that is open.
	image *image.Image
	// delta follows the image. It has the records of an open transaction.
	delta *image.Delta
	// next is the offset of the batch that comes next, also within a transaction.
	next kafka.Offset
	// removed are the topics that were removed before the shards are given each image.
	removed []kafka.TopicID
	// publishing is set once the shards are given each image.
	publishing bool
	publisher  *publisher
	// applied has for each shard the last offset of the image that it has applied.
	applied []kafka.Offset
	moved   task.Signal
}

// newMetadataLoader makes a loader that goes on from an image.
func newMetadataLoader(s *Shard, from *image.Image) *metadataLoader {
	applied := make([]kafka.Offset, s.world.Shards.Count())
	for i := range applied {
		applied[i] = kafka.NoOffset
	}
	return &metadataLoader{shard: s, image: from, delta: from.Begin(), applied: applied,
		publisher: newPublisher(s), next: from.Provenance().LastOffset + 1}
}

// openMetadata opens the metadata log and loads what is in it. It returns the topics that were
// removed since the last snapshot: of a topic that is neither there nor in the image, the
// metadata do not know.
func (s *Shard) openMetadata(t *task.Task, found *log.Recovered) (
	removed []kafka.TopicID, err error) {
	id := kafka.TopicPartition{Topic: kafka.MetadataTopicID()}
	if _, ok := found.Find(id); !ok && len(found.Logs) > 0 {
		return nil, fmt.Errorf("%w: it is missing, and there are %d partitions in the log"+
			" directory", ErrMetadataLog, len(found.Logs))
	}
	// Metadata are never lost, whatever flush.policy says, and no time or size
	// lets go of them: snapshots do.
	settings := log.DefaultConfig()
	settings.RetentionMs = -1
	l, err := s.openLog(t, kafka.MetadataTopic, id, settings)
	if err == nil {
		err = l.Failed()
	}
	if err != nil {
		return nil, fmt.Errorf("open the metadata log: %w", err)
	}
	snapshot, err := loadSnapshot(t, s.world.Disk, l.Dir())
	if errors.Is(err, errNoSnapshot) {
		snapshot, err = image.Empty(), nil
	}
	if err != nil {
		return nil, err
	}
	from := snapshot.Provenance().LastOffset + 1
	if from < l.LogStartOffset() {
		return nil, fmt.Errorf("%w: it begins at offset %d and the snapshot ends at %d",
			ErrMetadataLog, l.LogStartOffset(), from)
	}
	loader := newMetadataLoader(s, snapshot)
	if s.node.Cluster != nil {
		if err := s.checkMembership(t, l, snapshot); err != nil {
			return nil, err
		}
		return nil, s.openAsVoter(t, loader, l, id)
	}
	err = eachBatch(t, l, from, func(b batch.Batch) error {
		_, err := loader.load(b)
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrMetadataLog, err)
	}
	if s.mayBeMember(loader.image) {
		if err := s.checkMembership(t, l, snapshot); err != nil {
			return nil, err
		}
	}
	epoch := 1 + max(l.LastLeaderEpoch(), loader.image.Provenance().LeaderEpoch,
		s.identity.member.forkEpoch)
	s.metadataLoader = loader
	s.metadataSnapshots = &metadataSnapshots{shard: s, bytes: l.SizeBytes()}
	s.metadataLog = &metadataLog{shard: s, committed: s.metadataCommitted,
		leader: replica.New(kafka.MetadataTopic, l, id, s.node.NodeID)}
	s.metadataLog.leader.SetLeader(s.node.NodeID, epoch)
	return loader.removed, nil
}

// metadataCommitted is told of each batch of the metadata log that is committed.
func (s *Shard) metadataCommitted(b batch.Batch) {
	l := s.metadataLoader
	before := l.image
	changes, err := l.load(b)
	if err != nil {
		s.world.Halt(fmt.Errorf("%w: %w", ErrMetadataLog, err))
		return
	}
	l.logChanges(before, changes)
	if l.publishing && l.image != before {
		l.publish(changes)
	}
	l.moved.Broadcast()
	s.metadataSnapshots.grown(len(b))
}

// load takes in the next committed batch, and returns what that changes of the image: nothing
// as long as a transaction is open. After an error the node must not go on: the log contradicts
// itself or has records of a later version.
func (l *metadataLoader) load(b batch.Batch) (image.Changes, error) {
	l.next = b.NextOffset()
	if err := applyBatch(l.delta, b); err != nil || l.delta.InTransaction() {
		return image.Changes{}, err
	}
	next, changes, err := l.delta.Finish(image.Provenance{LastOffset: b.LastOffset(),
		LeaderEpoch: b.LeaderEpoch(), Timestamp: b.MaxTimestamp()})
	if err == nil {
		l.image, l.delta = next, next.Begin()
		l.noteRemoved(changes)
	}
	return changes, err
}

// noteRemoved takes note of topics whose logs are not needed any more, until the shards are told.
func (l *metadataLoader) noteRemoved(changes image.Changes) {
	for _, change := range changes.Topics {
		if change.New == nil && !l.publishing {
			l.removed = append(l.removed, change.Old.ID)
		}
	}
}

// start has every shard apply the present image as a whole, and from now on each that
// follows it.
func (l *metadataLoader) start() {
	l.publishing = true
	l.publish(everything(l.image))
}

// publish gives every shard the present image.
func (l *metadataLoader) publish(changes image.Changes) {
	l.publisher.publish(imageUpdate{image: l.image, changes: changes,
		upTo: l.image.Provenance().LastOffset})
}

// appliedBy takes note of how far a shard has come.
func (l *metadataLoader) appliedBy(now imageApplied) {
	l.applied[now.shard] = now.upTo
	l.publisher.appliedBy(now.shard, now.number)
	l.moved.Broadcast()
}

// isApplied reports whether every shard has applied the metadata up to an offset.
func (l *metadataLoader) isApplied(upTo kafka.Offset) bool { return slices.Min(l.applied) >= upTo }

// appliedEverywhere is the last offset that every shard has applied.
func (l *metadataLoader) appliedEverywhere() kafka.Offset { return slices.Min(l.applied) }

// awaitApplied waits until every shard has applied the metadata up to an offset: what they
// say is then true for whoever asks any of them. It reports whether it had to wait.
func (l *metadataLoader) awaitApplied(t *task.Task, upTo kafka.Offset) (waited bool) {
	for ; !l.isApplied(upTo); waited = true {
		// Without a deadline the wait only ends by a notification.
		_ = l.moved.Wait(t, kafka.Never, "all shards to apply the metadata")
	}
	return waited
}

// metadataSettles waits until every shard has applied what any of them may have: some
// shards, and clients that asked them, know of it already. It reports whether there was
// something to wait for: then what was unknown here may be known now.
func (s *Shard) metadataSettles(t *task.Task) (changed bool) {
	s.on(t, 0, "wait for metadata", func(t *task.Task, first *Shard) {
		if l := first.metadataLoader; l != nil {
			changed = l.awaitApplied(t, l.image.Provenance().LastOffset)
		}
	})
	return changed
}

// everything is the changes from nothing to an image.
func everything(whole *image.Image) image.Changes {
	var changes image.Changes
	for topic := range whole.Topics() {
		changes.Topics = append(changes.Topics, image.TopicChange{New: topic})
	}
	return changes
}
