package kraft

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"odradek/controller"
	"odradek/controller/raft"
	"odradek/controller/snapshot"
	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/metadata/image"
	"odradek/core/shard"
	"odradek/core/task"
	"odradek/replica"
	"odradek/replica/storage"
)

// metadataLoader builds images from the committed metadata log on shard 0 and publishes them.
// Shards apply them independently (broker/apply_image.go), so a slow shard delays neither the
// others nor the controller. Source: Kafka's MetadataLoader.
type metadataLoader struct {
	manager *Manager
	// image includes all committed records except those of an open transaction.
	image *image.Image
	// delta holds the changes after image, which are the records of an open transaction.
	delta *image.Delta
	// pending counts the records in delta.
	pending int
	// next is the offset of the next batch to load. Unlike image, it also advances during a
	// transaction.
	next kafka.Offset
	// removed lists the topics that were deleted before publishing started.
	removed []kafka.TopicID
	// failed is set once a batch could not be applied.
	failed bool
	// publishing is set once images are sent to the shards, which began at publishingSince.
	publishing      bool
	publishingSince kafka.Instant
	publisher       *publisher
	// endAtStartup is the end of the metadata log that the previous process has left.
	endAtStartup kafka.Offset
	// applied is the last applied offset of each shard.
	applied  []kafka.Offset
	advanced task.Signal
}

// newMetadataLoader returns a loader that starts from an image.
func newMetadataLoader(m *Manager, from *image.Image) *metadataLoader {
	applied := make([]kafka.Offset, m.World.Shards.Count())
	for i := range applied {
		applied[i] = kafka.NoOffset
	}
	return &metadataLoader{manager: m, image: from, delta: from.Begin(), applied: applied,
		publisher: newPublisher(m), next: from.Provenance().LastOffset + 1}
}

// OpenMetadata opens and loads the metadata log. It returns the topics deleted since the last
// snapshot. A topic that is in neither this list nor the image is unknown to the metadata.
func (m *Manager) OpenMetadata(t *task.Task) (removed []kafka.TopicID, err error) {
	l, newest, err := m.openMetadataFiles(t)
	if err != nil {
		return nil, err
	}
	id, from := metadataLogID(), newest.Provenance().LastOffset+1
	if m.Observer != nil {
		m.Observer.LogHosted(id, l)
		m.Observer.MetadataLoaded(newest)
	}
	loader := newMetadataLoader(m, newest)
	loader.endAtStartup = l.LogEndOffset()
	if m.Node.Cluster != nil {
		if err := m.member.Check(t, l, m.recovery.loss.withVoters(newest)); err != nil {
			return nil, err
		}
		if m.member.HasMetEarlierRelease() {
			if err := m.checkLoggedReleases(t, l, newest); err != nil {
				return nil, err
			}
		}
		return nil, m.openAsVoter(t, loader, l, id)
	}
	err = storage.EachBatch(t, l, from, func(b batch.Batch) error {
		_, err := loader.load(b)
		return err
	})
	if errors.Is(err, log.ErrCorrupt) || errors.Is(err, batch.ErrCorrupt) ||
		errors.Is(err, batch.ErrShort) {
		return nil, m.markLogLost(t, fmt.Errorf("%s: %w", l.Dir(), err), raft.Position{})
	} else if err != nil {
		return nil, fmt.Errorf("%w: %w", snapshot.ErrMetadataLog, err)
	}
	if m.member.MayBeMember(loader.image) {
		if err := m.member.Check(t, l, newest); err != nil {
			return nil, err
		}
	}
	epoch := 1 + max(l.LastLeaderEpoch(), loader.image.Provenance().LeaderEpoch,
		m.member.ForkEpoch())
	m.metadataLoader = loader
	m.metadataSnapshots = newMetadataSnapshots(m, l, newest)
	m.metadataLog = &metadataLog{manager: m,
		leader: replica.New(kafka.MetadataTopic, l, id, m.Node.NodeID)}
	m.metadataLog.leader.SetLeader(m.Node.NodeID, epoch)
	return loader.removed, nil
}

// errReplaced means that a snapshot has replaced the metadata while a batch was being loaded.
var errReplaced = errors.New("a snapshot has replaced the metadata")

// loadCommitted loads and publishes a committed batch. It waits only if the batch is large, so t
// may otherwise be nil.
func (m *Manager) loadCommitted(t *task.Task, b batch.Batch) error {
	l := m.metadataLoader
	if l.failed {
		return nil
	}
	delta, proposal := l.delta, m.recovery.proposal
	var result loadedBatch
	apply := func() { result = applyBatch(delta, proposal, b) }
	if l.isLarge(b) {
		m.World.OnWorker(t, apply)
	} else {
		apply()
	}
	if l.delta != delta {
		return errReplaced
	}
	m.publishBatch(b, result)
	return nil
}

// isLarge reports whether the next batch is loaded on a worker thread. A standalone node's startup
// relies on batches being loaded as they are committed.
func (l *metadataLoader) isLarge(b batch.Batch) bool {
	m := l.manager
	records := l.pending + int(b.NextOffset()-b.BaseOffset())
	return (m.Serving || m.quorum != nil) &&
		records >= m.World.Limit("metadata records that are loaded at once", 4, shard.WorkerRecordsMin)
}

func (m *Manager) publishBatch(b batch.Batch, result loadedBatch) {
	l := m.metadataLoader
	before := l.image
	changes, err := l.advance(b, result)
	if err == nil && l.publishing { // before that, a later record may lower the level again
		err = controller.CheckFeatures(l.image.Features())
	}
	if err != nil {
		l.failed = true
		m.Abort(fmt.Errorf("%w: %w", snapshot.ErrMetadataLog, err))
		return
	}
	if c := m.leadingController(); c != nil {
		c.shareImage()
	}
	l.logChanges(before, changes)
	if l.publishing && l.image != before {
		if replacesTopic(changes, l.image) {
			changes = l.publishDeletions(changes, before.Provenance().LastOffset)
		}
		l.publish(changes)
	}
	l.advanced.Broadcast()
	m.metadataSnapshots.addCommitted(len(b))
	m.saveHistory()
}

// load applies the next committed batch and returns the changes, which are empty while a
// transaction is open. An error is fatal: the log is inconsistent or has records of a newer
// version.
func (l *metadataLoader) load(b batch.Batch) (image.Changes, error) {
	return l.advance(b, applyBatch(l.delta, l.manager.recovery.proposal, b))
}

// loadedBatch is the result of applyBatch. image is nil after an error and within a transaction.
type loadedBatch struct {
	image   *image.Image
	changes image.Changes
	err     error
}

// applyBatch changes nothing but delta, so it may run on a worker thread.
func applyBatch(delta *image.Delta, proposal snapshot.Proposal, b batch.Batch) loadedBatch {
	if err := proposal.ApplyBefore(delta, b); err != nil {
		return loadedBatch{err: err}
	}
	if err := snapshot.ApplyBatch(delta, b); err != nil || delta.InTransaction() {
		return loadedBatch{err: err}
	}
	next, changes, err := delta.Finish(image.Provenance{LastOffset: b.LastOffset(),
		LeaderEpoch: b.LeaderEpoch(), Timestamp: b.MaxTimestamp()})
	return loadedBatch{next, changes, err}
}

// advance moves the loader past a batch that was applied to its delta.
func (l *metadataLoader) advance(b batch.Batch, result loadedBatch) (image.Changes, error) {
	l.next = b.NextOffset()
	l.pending += int(b.NextOffset() - b.BaseOffset())
	if result.image != nil {
		l.setImage(result.image)
		l.noteRemoved(result.changes)
	}
	return result.changes, result.err
}

// setImage continues from an image, outside any transaction.
func (l *metadataLoader) setImage(next *image.Image) {
	l.image, l.delta = next, next.Begin()
	l.pending = 0
	if o := l.manager.Observer; o != nil {
		o.MetadataLoaded(next)
	}
}

// noteRemoved records deleted topics until publishing starts, so that startup can delete their
// logs.
func (l *metadataLoader) noteRemoved(changes image.Changes) {
	for _, change := range changes.Topics {
		if change.New == nil && !l.publishing {
			l.removed = append(l.removed, change.Old.ID)
		}
	}
}

// start publishes the current image in full and enables publishing of later images.
func (l *metadataLoader) start() {
	l.publishing = true
	l.publishingSince = l.manager.World.Loop.Now()
	l.publish(changesFromEmpty(l.image))
}

// publish sends the current image to every shard.
func (l *metadataLoader) publish(changes image.Changes) {
	l.publisher.publish(ImageUpdate{Image: l.image, Changes: changes,
		upTo: l.image.Provenance().LastOffset})
}

// publishDeletions publishes the deleted topics in an update of their own, so that a recreated
// topic's name is free when the shards create it; see publisher. It returns the other changes.
func (l *metadataLoader) publishDeletions(changes image.Changes, upTo kafka.Offset) image.Changes {
	var deleted, others []image.TopicChange
	for _, change := range changes.Topics {
		if change.New == nil {
			deleted = append(deleted, change)
		} else {
			others = append(others, change)
		}
	}
	l.publisher.publish(ImageUpdate{Image: l.image, Changes: image.Changes{Topics: deleted},
		Partial: true, upTo: upTo})
	changes.Topics = others
	return changes
}

// replacesTopic reports whether changes delete a topic and create another with its name, as those
// of a restore can.
func replacesTopic(changes image.Changes, next *image.Image) bool {
	return slices.ContainsFunc(changes.Topics, func(c image.TopicChange) bool {
		return c.New == nil && next.Topic(c.Old.Name) != nil
	})
}

// appliedBy records a shard's progress.
func (l *metadataLoader) appliedBy(progress imageApplied) {
	l.applied[progress.shard] = progress.upTo
	l.publisher.appliedBy(progress.shard, progress.number)
	l.advanced.Broadcast()
}

// isApplied reports whether every shard has applied the metadata up to an offset.
func (l *metadataLoader) isApplied(upTo kafka.Offset) bool { return slices.Min(l.applied) >= upTo }

// appliedEverywhere returns the last offset that every shard has applied.
func (l *metadataLoader) appliedEverywhere() kafka.Offset { return slices.Min(l.applied) }

// awaitApplied waits until every shard has applied the metadata up to an offset, which makes it
// visible on all connections. It reports whether it had to wait.
func (l *metadataLoader) awaitApplied(t *task.Task, upTo kafka.Offset) (waited bool) {
	for ; !l.isApplied(upTo); waited = true {
		// Wait cannot fail without a deadline.
		_ = l.advanced.Wait(t, kafka.Never, "all shards to apply the metadata")
	}
	return waited
}

// AwaitMetadataApplied waits until every shard has applied the latest published image, which a
// client may already have seen on another shard. It reports whether it waited, in which case a
// failed lookup is worth retrying.
func (m *Manager) AwaitMetadataApplied(t *task.Task) (changed bool) {
	m.shards.On(t, 0, "wait for metadata", func(t *task.Task, first *Manager) {
		if l := first.metadataLoader; l != nil {
			changed = l.awaitApplied(t, l.image.Provenance().LastOffset)
		}
	})
	return changed
}

// changesFromEmpty returns changes that create every topic of an image.
func changesFromEmpty(whole *image.Image) image.Changes {
	var changes image.Changes
	for topic := range whole.Topics() {
		changes.Topics = append(changes.Topics, image.TopicChange{New: topic})
	}
	return changes
}

// FinishMetadata waits for a snapshot that is being written.
func (m *Manager) FinishMetadata(t *task.Task) {
	if m.metadataLog != nil {
		m.metadataSnapshots.finish(t)
		m.finishHistory(t)
	}
}

// receivedMetadataTimeout limits the wait in AwaitReceivedMetadata, because the records in the log
// may never be committed.
const receivedMetadataTimeout = 500 * time.Millisecond

// AwaitReceivedMetadata waits until every shard has applied the records now in the metadata log.
func (m *Manager) AwaitReceivedMetadata(t *task.Task) {
	m.shards.On(t, 0, "wait for received metadata", func(t *task.Task, first *Manager) {
		loader, upTo := first.metadataLoader, first.metadataLog.end()-1
		until := t.Now().Plus(receivedMetadataTimeout)
		for !loader.isApplied(upTo) && t.Now() < until && !first.Stopping {
			_ = loader.advanced.Wait(t, until, "metadata that may have a new topic")
		}
	})
}

// logChanges logs the changes to the loader's image, except during the replay at startup.
func (l *metadataLoader) logChanges(before *image.Image, changes image.Changes) {
	m := l.manager
	if active := m.controller != nil; m.Serving || m.quorum != nil && (l.publishing || active) {
		changeLogger{Log: m.World.Log, Node: m.Node.NodeID, Active: active,
			MayBeRestarting: l.mayBeRestarting}.write(before, l.image, changes)
	}
}

// mayBeRestarting reports whether a broker's absence is expected because the whole cluster is
// starting. The last brokers to stop have no quorum that could record their shutdown, so they are
// fenced if they return a little later than the majority.
func (l *metadataLoader) mayBeRestarting(b *image.Broker) bool {
	m := l.manager
	if m.quorum == nil || kafka.Offset(b.Epoch) >= l.endAtStartup {
		return false
	}
	window := 3 * kafka.Milliseconds(m.Node.Cluster.SessionMs)
	return !l.publishing || m.World.Loop.Now().Since(l.publishingSince) < window
}
