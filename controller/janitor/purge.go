package janitor

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"odradek/controller"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/remote"
	"odradek/core/task"
)

const (
	// lease is how long after reading a Purging topic a term may delete its manifests or itself.
	lease = 10 * time.Second
	// leasedMax is the number of objects that are deleted under one lease.
	leasedMax = 32
	// sweptMax is the number of segments that a directory loses in one pass.
	sweptMax = 256
	// checkpoints is how often the elapsed part of a grace period is stored. A change of controller
	// loses the time since then.
	checkpoints = 24
	// waitMax keeps deadlines from overflowing.
	waitMax = 100 * 365 * 24 * time.Hour
)

func (m *term) gracePeriod() time.Duration {
	return min(kafka.Milliseconds(m.Node.Remote.DeletedRetentionMs), waitMax)
}

// quietPeriod is how long a purged directory must stay empty. It outlasts a lease, a delayed
// request, a stale listing, and a leader that has not seen the topic's state yet.
func (m *term) quietPeriod() time.Duration {
	return time.Duration(m.World.Limit("seconds until a purge ends", 46, 120))*time.Second +
		min(kafka.Milliseconds(m.Node.Remote.TaskIntervalMs), waitMax)
}

// await counts the grace period of a Deleted topic, and then starts its purge.
func (m *term) await(t *task.Task, d *directory, r *round) error {
	if err := m.write(t, d, d.topic); err != nil {
		return err
	}
	grace, next := m.gracePeriod(), d.topic
	left := grace - min(kafka.Milliseconds(next.WaitedMs), grace)
	interval := max(grace/checkpoints, time.Minute)
	if elapsed := t.Now().Since(d.since); elapsed < left {
		if elapsed >= interval {
			next.WaitedMs, left = next.WaitedMs+elapsed.Milliseconds(), left-elapsed
		}
		err := m.write(t, d, next)
		d.due = d.since.Plus(min(left, interval))
		return err
	}
	if controller.IsInternal(next.Name) && slices.ContainsFunc(m.directories, isRestorable) {
		return nil
	}
	if r.sweepsLeft--; r.sweepsLeft < 0 {
		d.due = t.Now()
		return nil
	}
	// The topic is stored as Deleted, so no leader relies on it if tiering is enabled after this.
	if !m.cluster.ConfirmLeadership(t) {
		return errOutdated
	}
	if img := m.image(); img == nil || m.isStored(img, kafka.TopicID(next.ID)) {
		return errOutdated
	}
	next.State, d.due = remote.Purging, t.Now()
	return m.write(t, d, next)
}

// isRestorable reports whether a directory may have a topic that needs the committed offsets.
func isRestorable(d *directory) bool {
	return !d.gone && !controller.IsInternal(d.topic.Name) && d.topic.State != remote.Purging
}

// purge takes one step in deleting a directory: the manifests, so that nothing refers to a missing
// object; then the other objects, until none has appeared for a while; and then the topic.
func (m *term) purge(t *task.Task, d *directory, r *round) error {
	if err := m.write(t, d, d.topic); err != nil {
		return err
	}
	if d.due = d.since.Plus(m.quietPeriod()); d.manifestsDeleted && d.empty && t.Now() < d.due {
		return nil
	}
	if r.sweepsLeft--; r.sweepsLeft < 0 {
		d.due = t.Now()
		return nil
	}
	listedAt := t.Now()
	manifests, others, err := m.remaining(t, d)
	if err != nil {
		return err
	}
	if d.empty = len(manifests)+len(others) == 0; d.empty && listedAt >= d.due {
		return m.finishPurge(t, d)
	} else if d.empty {
		d.manifestsDeleted = true
		return nil
	}
	for keys := range slices.Chunk(manifests, leasedMax) {
		if err := m.deleteLeased(t, d, keys); err != nil {
			return err
		}
	}
	// Segments that were listed before the topic is seen as Purging belong to the purged records.
	if err = m.deleteLeased(t, d, nil); err == nil {
		err = m.bucket.DeleteAll(t, others)
	}
	d.manifestsDeleted, d.since, d.due = true, t.Now(), t.Now()
	return err
}

// remaining returns the next objects to delete.
func (m *term) remaining(t *task.Task, d *directory) (manifests, others []string, err error) {
	if !d.manifestsDeleted {
		partitions, err := m.partitions(t, kafka.TopicID(d.topic.ID))
		for _, p := range partitions {
			manifests = append(manifests, remote.ManifestKey(p))
		}
		if err != nil || len(manifests) > 0 {
			return manifests, nil, err
		}
	}
	err = m.bucket.List(t, d.prefix, false, func(e env.ObjectEntry) (bool, error) {
		if strings.HasSuffix(e.Key, "/manifest") {
			manifests = append(manifests, e.Key)
		} else if e.Key != remote.TopicKey(d.prefix) {
			others = append(others, e.Key)
		}
		return len(manifests)+len(others) < sweptMax, nil
	})
	return manifests, others, err
}

// deleteLeased checks that the topic is as the term wrote it, and deletes objects within a lease.
// It does not retry, so at most one deletion of a key is pending.
func (m *term) deleteLeased(t *task.Task, d *directory, keys []string) error {
	deadline := t.Now().Plus(lease)
	topic, err := m.bucket.Topic(t, d.prefix)
	switch {
	case isLost(err) || err == nil && topic.Version != d.topic.Version:
		return fmt.Errorf("purge %s: %w", d.prefix, env.ErrConflict)
	case err != nil:
		return err
	case m.image() == nil:
		return errOutdated
	}
	task.Each(t, "delete a manifest", len(keys), len(keys), func(t *task.Task, i int) {
		failed := env.ErrUnavailable
		if t.Now() < deadline {
			failed = m.bucket.Store.Delete(t, env.DeleteRequest{Key: keys[i], Deadline: deadline})
		}
		if failed != nil {
			err = fmt.Errorf("delete %s: %w", keys[i], failed)
		}
	})
	return err
}

// finishPurge removes the topic from an empty directory, or gives the directory to a tiered topic.
func (m *term) finishPurge(t *task.Task, d *directory) (err error) {
	img, name := m.image(), d.topic.Name
	if img == nil {
		return errOutdated
	}
	i := slices.IndexFunc(d.tiered, func(id kafka.TopicID) bool { return m.isStored(img, id) })
	if i >= 0 {
		err = m.write(t, d, m.live(img, d.tiered[i]))
	} else {
		err = m.deleteLeased(t, d, []string{remote.TopicKey(d.prefix)})
	}
	if err == nil {
		d.gone, d.due = i < 0, kafka.Never
		m.purged++
		m.World.Log.Info("purged a topic's remote records", "topic", name, "directory", d.prefix)
	}
	return err
}
