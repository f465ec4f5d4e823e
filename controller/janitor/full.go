package janitor

import (
	"math"

	"odradek/controller"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/remote"
	"odradek/core/task"
)

// stall is since when a full store has kept the term from replacing a version of a deleted topic.
type stall struct {
	version env.ObjectVersion
	since   kafka.Instant
}

// freeSpace is called when a full store has rejected the write of a topic. If the topic is deleted,
// it counts the grace period in memory, and then deletes segments until the write succeeds.
// A term that begins while the store is full cannot rewrite the owner, and so purges nothing.
func (m *term) freeSpace(t *task.Task, d *directory) error {
	if !m.isAbandoned(d) {
		d.stall = stall{}
		return nil
	}
	if d.stall.version != d.topic.Version {
		d.stall = stall{d.topic.Version, t.Now()}
		if d.written && d.topic.State == remote.Deleted {
			d.stall.since = d.since
		}
	}
	left := m.gracePeriod() - kafka.Milliseconds(d.topic.WaitedMs)
	if d.topic.State != remote.Purging && t.Now().Since(d.stall.since) < left {
		return nil
	}
	keys, err := m.bucket.SegmentsThrough(t, d.prefix, math.MaxInt64)
	if err != nil || len(keys) == 0 {
		return err
	}
	if !m.cluster.ConfirmLeadership(t) || !m.isAbandoned(d) {
		return errOutdated
	}
	if err := m.deleteLeased(t, d, nil); err != nil {
		return err
	}
	if err := m.bucket.DeleteAll(t, keys); err != nil {
		return err
	}
	next := d.topic
	next.State = remote.Purging
	return m.write(t, d, next)
}

// isAbandoned reports whether a directory's topic no longer exists, and so cannot be tiered again.
func (m *term) isAbandoned(d *directory) bool {
	img, topic := m.image(), &d.topic
	if img == nil || !d.read || d.derived || len(d.tiered) > 0 || controller.IsInternal(topic.Name) {
		return false
	}
	return topic.Generation == m.owner.Generation && img.TopicByID(kafka.TopicID(topic.ID)) == nil
}
