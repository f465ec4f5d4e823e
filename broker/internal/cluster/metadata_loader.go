package cluster

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"odradek/broker/internal/changelog"
	"odradek/broker/internal/snapshot"
	"odradek/broker/internal/storage"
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
	manager *Manager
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
	applied  []kafka.Offset
	advanced task.Signal
}

// newMetadataLoader makes a loader that goes on from an image.
func newMetadataLoader(s *Manager, from *image.Image) *metadataLoader {
	applied := make([]kafka.Offset, s.World.Shards.Count())
	for i := range applied {
		applied[i] = kafka.NoOffset
	}
	return &metadataLoader{manager: s, image: from, delta: from.Begin(), applied: applied,
		publisher: newPublisher(s), next: from.Provenance().LastOffset + 1}
}

// OpenMetadata opens the metadata log and loads what is in it. It returns the topics that were
// removed since the last snapshot: of a topic that is neither there nor in the image, the
// metadata do not know.
func (s *Manager) OpenMetadata(t *task.Task, found *log.Recovered) (
	removed []kafka.TopicID, err error) {
	id := kafka.TopicPartition{Topic: kafka.MetadataTopicID()}
	if _, ok := found.Find(id); !ok && len(found.Logs) > 0 {
		return nil, fmt.Errorf("%w: it is missing, and there are %d partitions in the log"+
			" directory", snapshot.ErrMetadataLog, len(found.Logs))
	}
	// Metadata are never lost, whatever flush.policy says, and no time or size
	// lets go of them: snapshots do.
	settings := log.DefaultConfig()
	settings.RetentionMs = -1
	l, err := s.store.OpenLog(t, kafka.MetadataTopic, id, settings)
	if err == nil {
		err = l.Failed()
	}
	if err != nil {
		return nil, fmt.Errorf("open the metadata log: %w", err)
	}
	newest, err := snapshot.Load(t, s.World.Disk, l.Dir())
	if errors.Is(err, snapshot.ErrNotFound) {
		newest, err = image.Empty(), nil
	}
	if err != nil {
		return nil, err
	}
	from := newest.Provenance().LastOffset + 1
	if from < l.LogStartOffset() {
		return nil, fmt.Errorf("%w: it begins at offset %d and the snapshot ends at %d",
			snapshot.ErrMetadataLog, l.LogStartOffset(), from)
	}
	loader := newMetadataLoader(s, newest)
	if s.Node.Cluster != nil {
		if err := s.member.Check(t, l, newest); err != nil {
			return nil, err
		}
		return nil, s.openAsVoter(t, loader, l, id)
	}
	err = storage.EachBatch(t, l, from, func(b batch.Batch) error {
		_, err := loader.load(b)
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("%w: %w", snapshot.ErrMetadataLog, err)
	}
	if s.member.MayBeMember(loader.image) {
		if err := s.member.Check(t, l, newest); err != nil {
			return nil, err
		}
	}
	epoch := 1 + max(l.LastLeaderEpoch(), loader.image.Provenance().LeaderEpoch,
		s.member.ForkEpoch())
	s.metadataLoader = loader
	s.metadataSnapshots = &metadataSnapshots{manager: s, bytes: l.SizeBytes()}
	s.metadataLog = &metadataLog{manager: s, committed: s.metadataCommitted,
		leader: replica.New(kafka.MetadataTopic, l, id, s.Node.NodeID)}
	s.metadataLog.leader.SetLeader(s.Node.NodeID, epoch)
	return loader.removed, nil
}

// metadataCommitted is told of each batch of the metadata log that is committed.
func (s *Manager) metadataCommitted(b batch.Batch) {
	l := s.metadataLoader
	before := l.image
	changes, err := l.load(b)
	if err != nil {
		s.World.Halt(fmt.Errorf("%w: %w", snapshot.ErrMetadataLog, err))
		return
	}
	l.logChanges(before, changes)
	if l.publishing && l.image != before {
		l.publish(changes)
	}
	l.advanced.Broadcast()
	s.metadataSnapshots.addCommitted(len(b))
}

// load takes in the next committed batch, and returns what that changes of the image: nothing
// as long as a transaction is open. After an error the node must not go on: the log contradicts
// itself or has records of a later version.
func (l *metadataLoader) load(b batch.Batch) (image.Changes, error) {
	l.next = b.NextOffset()
	if err := snapshot.ApplyBatch(l.delta, b); err != nil || l.delta.InTransaction() {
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
	l.publish(changesFromEmpty(l.image))
}

// publish gives every shard the present image.
func (l *metadataLoader) publish(changes image.Changes) {
	l.publisher.publish(ImageUpdate{Image: l.image, Changes: changes,
		upTo: l.image.Provenance().LastOffset})
}

// appliedBy takes note of how far a shard has come.
func (l *metadataLoader) appliedBy(now imageApplied) {
	l.applied[now.shard] = now.upTo
	l.publisher.appliedBy(now.shard, now.number)
	l.advanced.Broadcast()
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
		_ = l.advanced.Wait(t, kafka.Never, "all shards to apply the metadata")
	}
	return waited
}

// AwaitMetadataApplied waits until every shard has applied what any of them may have: some
// shards, and clients that asked them, know of it already. It reports whether there was
// something to wait for: then what was unknown here may be known now.
func (s *Manager) AwaitMetadataApplied(t *task.Task) (changed bool) {
	s.shards.On(t, 0, "wait for metadata", func(t *task.Task, first *Manager) {
		if l := first.metadataLoader; l != nil {
			changed = l.awaitApplied(t, l.image.Provenance().LastOffset)
		}
	})
	return changed
}

// changesFromEmpty is the changes from nothing to an image.
func changesFromEmpty(whole *image.Image) image.Changes {
	var changes image.Changes
	for topic := range whole.Topics() {
		changes.Topics = append(changes.Topics, image.TopicChange{New: topic})
	}
	return changes
}

// FinishMetadata waits for a snapshot that is being written and returns the metadata log for the
// caller to close, or nil if this shard has none.
func (s *Manager) FinishMetadata(t *task.Task) *log.Log {
	if s.metadataLog == nil {
		return nil
	}
	s.metadataSnapshots.finish(t)
	return s.MetadataLog()
}

// receivedMetadataTimeout is the longest of such a wait: what was received may never be committed.
const receivedMetadataTimeout = 500 * time.Millisecond

// AwaitReceivedMetadata waits until every shard has applied what the metadata log has now.
func (s *Manager) AwaitReceivedMetadata(t *task.Task) {
	s.shards.On(t, 0, "wait for received metadata", func(t *task.Task, first *Manager) {
		loader, upTo := first.metadataLoader, first.metadataLog.end()-1
		until := t.Now().Plus(receivedMetadataTimeout)
		for !loader.isApplied(upTo) && t.Now() < until && !first.Stopping {
			_ = loader.advanced.Wait(t, until, "metadata that may have a new topic")
		}
	})
}

// logChanges logs what the loader's image has changed, unless the node is replaying history.
func (l *metadataLoader) logChanges(before *image.Image, changes image.Changes) {
	s := l.manager
	if active := s.controller != nil; s.Serving || s.quorum != nil && (l.publishing || active) {
		changelog.Writer{Log: s.World.Log, Node: s.Node.NodeID, Active: active}.
			Write(before, l.image, changes)
	}
}
