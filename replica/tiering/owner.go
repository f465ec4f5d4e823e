package tiering

import (
	"errors"
	"fmt"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/remote"
	"odradek/core/task"
)

// The active controller decides whether this cluster owns the bucket, and only then registers its
// topics there. Topic IDs are random, so a broker that finds its topic registered in the owner's
// generation knows that it may write, and that it sees the same store as the controller.

// cachedOwner is the bucket's owner, which a shard reads at most once per interval.
type cachedOwner struct {
	remote.Owner
	until kafka.Instant
}

// checkOwner returns the generation in which the partition's directory belongs to this cluster. It
// reads the topic's state again if fresh is set.
func (p *partition) checkOwner(t *task.Task, fresh bool) (generation int64, err error) {
	m := p.manager
	cached := t.Now() < m.owner.until
	if !cached {
		owner, err := m.bucket.Owner(t)
		if err != nil {
			return 0, unregisteredIfAbsent(err)
		}
		m.owner = cachedOwner{owner, t.Now().Plus(m.interval())}
	}
	owner := m.owner.Owner
	if owner.ClusterID != m.ClusterID {
		return 0, fmt.Errorf("%w: cluster %q, generation %d", errNotOwner, owner.ClusterID,
			owner.Generation)
	}
	if !fresh && p.generation == owner.Generation {
		return p.generation, nil
	}
	p.generation = 0
	topic, err := m.bucket.Topic(t, remote.TopicPrefix(p.Partition.Topic))
	switch {
	case err != nil:
		return 0, unregisteredIfAbsent(err)
	case kafka.TopicID(topic.ID) != p.Partition.Topic:
		return 0, errRestoredElsewhere(topic.ID)
	case topic.Generation > owner.Generation && cached:
		m.owner.until = 0
		return p.checkOwner(t, fresh)
	case topic.Generation != owner.Generation ||
		topic.State != remote.Live && topic.State != remote.Restoring:
		return 0, fmt.Errorf("%w: it is %s in generation %d, and the bucket is in generation %d",
			errUnregistered, topic.State, topic.Generation, owner.Generation)
	}
	p.generation = owner.Generation
	return p.generation, nil
}

func unregisteredIfAbsent(err error) error {
	if errors.Is(err, env.ErrNotExist) {
		return fmt.Errorf("%w: %v", errUnregistered, err)
	}
	return err
}

func errRestoredElsewhere(id remote.ID) error {
	return fmt.Errorf("%w: %w with the ID %v", errNotOwner, errRestored, kafka.TopicID(id))
}

// writer returns the identity under which the leader of an epoch may replace a manifest.
func (p *partition) writer(t *task.Task, base *remote.Manifest, epoch kafka.LeaderEpoch) (
	w remote.Writer, err error) {
	m := p.manager
	if base.ID() != p.Partition {
		return w, errRestoredElsewhere(base.Topic)
	}
	// Without a manifest, no CAS would notice that the directory is being purged.
	if w.Generation, err = p.checkOwner(t, !base.IsStored()); err != nil {
		return w, err
	}
	if w.Epoch = epoch; w.Compare(base.Writer) < 0 {
		return w, fmt.Errorf("%w: epoch %d of generation %d", errFenced, base.Writer.Epoch,
			base.Writer.Generation)
	}
	m.probes.Acquire(t, "another probe of the object store")
	defer m.probes.Release()
	return w, m.bucket.Probe(t, fmt.Sprintf("broker-%d-%d", m.Node.NodeID, m.Index()))
}
