package janitor

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"

	"odradek/controller"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/metadata/image"
	"odradek/core/protocol/ancestry"
	"odradek/core/remote"
	"odradek/core/task"
)

// directory is what a term knows about a topic's directory in the bucket.
type directory struct {
	prefix string
	// tiered lists the topics that want the directory. There are several only if a topic and its
	// restored copy both exist. ended lists those that endedTopics returns.
	tiered, ended []kafka.TopicID
	// topic is valid if read is set. written is set if the term also wrote it, with no failure since.
	topic         remote.Topic
	read, written bool
	// derived is set if topic replaces a lost object, and has not been written yet.
	derived bool
	// reported is set once the directory has been logged as unknown. gone is set if it is empty and
	// unwanted.
	reported, gone bool
	// since is when the term last wrote the topic or, during a purge, deleted an object.
	since kafka.Instant
	// absentUntil is when an ended topic that has no objects is looked for again, or 0.
	absentUntil kafka.Instant
	// manifestsDeleted is set once a purge has passed its first stage, and empty if its latest listing
	// found nothing.
	manifestsDeleted, empty bool
	due                     kafka.Instant
	failure                 failure
	census                  census
	stall                   stall
}

// visit updates a directory. It makes no request if there is nothing to do.
func (m *term) visit(t *task.Task, d *directory, r *round) {
	d.due = kafka.Never
	held := isRestorable(d)
	err := m.update(t, d, r)
	full := errors.Is(err, env.ErrNoSpace)
	if full {
		err = cmp.Or(m.freeSpace(t, d), err)
	}
	if m.note(&d.failure, err); err != nil {
		if _, rejected := errors.AsType[*rejection](err); !rejected {
			d.read, d.written = false, false
		}
		d.due = d.failure.retryAt
		r.interrupted = r.interrupted || (remote.IsOutage(err) && !full) || errors.Is(err, errOutdated)
		return
	}
	// The mirror of the offsets may have waited for this topic.
	r.again = r.again || held && !isRestorable(d)
}

func (m *term) update(t *task.Task, d *directory, r *round) error {
	differs := func(id kafka.TopicID) bool { return !d.written || id != kafka.TopicID(d.topic.ID) }
	if !d.read || slices.ContainsFunc(d.tiered, differs) || slices.ContainsFunc(d.ended, differs) {
		if len(d.tiered) == 0 && t.Now() < d.absentUntil {
			d.due = d.absentUntil
			return nil
		} else if err := m.read(t, d); err != nil {
			return err
		} else if d.gone {
			m.awaitLateTopic(t, d)
			return nil
		}
		d.absentUntil = 0
	}
	img, id := m.image(), kafka.TopicID(d.topic.ID)
	var err error
	switch stored := img != nil && m.isStored(img, id); {
	case img == nil:
		return errOutdated
	case d.topic.Generation > m.owner.Generation:
		return m.laterGeneration(t, d)
	case d.topic.State == remote.Purging &&
		(d.topic.Generation == m.owner.Generation || len(d.tiered) > 0):
		return m.purge(t, d, r)
	case stored:
		err = m.keepLive(t, d, img)
	case d.topic.Generation < m.owner.Generation:
		r.keep(d)
	case d.topic.State == remote.Deleted:
		err = m.await(t, d, r)
	default:
		err = m.markDeleted(t, d, r)
	}
	for _, other := range d.tiered {
		if topic := img.TopicByID(other); err == nil && other != id && topic != nil &&
			d.topic.State != remote.Purging {
			return occupied(topic.Name, d)
		}
	}
	return err
}

func occupied(name string, d *directory) error {
	return &rejection{"a restored topic has taken over a topic's directory, so nothing is uploaded",
		fmt.Sprintf("the directory %s of topic %s belongs to the topic with ID %s", d.prefix, name,
			kafka.TopicID(d.topic.ID)),
		"this is permanent, and the restored topic lacks the records that were not uploaded: copy " +
			"those that you need, delete this topic, and run `odradek remote restore " + name + "`"}
}

// read reads the topic. If it is lost, read derives one that the caller can write.
func (m *term) read(t *task.Task, d *directory) error {
	topic, err := m.bucket.Topic(t, d.prefix)
	if err == nil && d.written && topic.Version == d.topic.Version {
		d.read = true
		return nil
	}
	err = m.confirm(t, remote.TopicKey(d.prefix), err)
	lost := isLost(err)
	if lost {
		topic, err = m.replacement(t, d, topic.Version)
	}
	if err != nil {
		return err
	}
	d.topic, d.read, d.written = topic, true, false
	d.derived = lost && topic.Generation != 0
	d.gone = lost && topic.Generation == 0 && len(d.tiered) == 0
	if topic.Generation == m.owner.Generation && hasPosition(&topic) && m.contradicts(topic.Metadata) {
		return m.rewind()
	}
	return nil
}

// laterGeneration handles a topic that was written by a later owner than the term's.
func (m *term) laterGeneration(t *task.Task, d *directory) error {
	if o, err := m.bucket.Owner(t); err != nil || o.Version != m.owner.Version {
		return errOutdated
	}
	if len(d.tiered) == 0 {
		return nil
	}
	if hasPosition(&d.topic) && m.compare(t, d.topic.Metadata) == followed {
		m.highest = max(m.highest, d.topic.Generation) // an earlier term wrote it
		return errOutdated
	}
	return &rejection{"a later owner has taken over a topic's directory, so nothing is uploaded",
		fmt.Sprintf("%s has generation %d, but the bucket has generation %d", remote.TopicKey(d.prefix),
			d.topic.Generation, m.owner.Generation),
		"if no other cluster uses the prefix, take over with `odradek remote claim`"}
}

// markDeleted starts the grace period of a Live or Restoring topic that the metadata does not have
// as tiered, if that is provably a user's decision.
func (m *term) markDeleted(t *task.Task, d *directory, r *round) error {
	img, id := m.image(), kafka.TopicID(d.topic.ID)
	exists := img.TopicByID(id) != nil
	switch {
	case d.written:
	case slices.Contains(d.ended, id):
		// A change that the metadata has lost may have enabled tiering again.
		if hasPosition(&d.topic) && m.compare(t, d.topic.Metadata) == contradicted {
			return m.rewind()
		}
	case d.topic.State == remote.Restoring && !exists:
		return nil // the restore has not created it yet
	case exists && (d.topic.State == remote.Restoring || isBackupOnly(&d.topic)):
	case d.reported:
		return nil
	default:
		// A reconstructed topic, or late writes into a purged directory, have only the owner's position.
		order := unknown
		if hasPosition(&d.topic) {
			order = m.compare(t, d.topic.Metadata)
		} else if d.derived && !m.unproven {
			order = followed
		}
		if order == contradicted {
			return m.rewind()
		} else if order == unknown {
			r.keep(d)
			return nil
		}
	}
	next := d.topic
	next.State, next.DeletedAt, next.WaitedMs = remote.Deleted, m.World.Clock.Wall(), 0
	if err := m.write(t, d, next); err != nil {
		return err
	}
	m.World.Log.Info("a topic's remote records will be purged unless it is restored",
		"topic", next.Name, "directory", d.prefix, "after", m.gracePeriod())
	return m.await(t, d, r)
}

// keep notes a topic that the term must leave alone. Every restore leaves an old mirror of the
// offsets behind, which is no reason for a warning.
func (r *round) keep(d *directory) {
	if !d.reported && d.topic.Generation != 0 && !controller.IsInternal(d.topic.Name) {
		d.reported = true
		r.kept, r.example = r.kept+1, cmp.Or(d.topic.Name, d.prefix)
	}
}

// write stores a topic, unless the term has already stored an equal one.
func (m *term) write(t *task.Task, d *directory, next remote.Topic) error {
	old := &d.topic
	if d.written && old.ID == next.ID && old.State == next.State && old.WaitedMs == next.WaitedMs &&
		old.Partitions == next.Partitions && old.ReplicationFactor == next.ReplicationFactor &&
		old.Manifests == next.Manifests &&
		maps.Equal(old.Configs, next.Configs) && maps.Equal(old.Retention, next.Retention) {
		return nil
	}
	img := m.image()
	if img == nil || next.State == remote.Live && storeInUse(img) == "" {
		return errOutdated
	}
	next.Generation, next.Version = m.owner.Generation, old.Version
	next.Metadata = positionOf(img, next.Generation)
	if err := m.bucket.SwapTopic(t, &next); err != nil {
		return err
	}
	if d.derived {
		m.World.Log.Warn(replacedMessage, "key", remote.TopicKey(d.prefix), "topic", next.Name)
	}
	m.backup.stale = m.backup.stale || next.State == remote.Live
	d.topic, d.since = next, t.Now()
	d.written, d.derived, d.manifestsDeleted = true, false, false
	return nil
}

// live returns the Live object of a topic in the metadata.
func (m *term) live(img *image.Image, id kafka.TopicID) remote.Topic {
	topic := describe(img, id)
	effective := controller.ViewOf(m.Context).At(img).TopicConfig(topic.Name)
	topic.Retention = map[string]int64{config.RetentionMs: effective.RetentionMs,
		config.RetentionBytes: effective.RetentionBytes}
	return topic
}

// describe returns what the metadata has of a topic.
func describe(img *image.Image, id kafka.TopicID) remote.Topic {
	topic := img.TopicByID(id)
	configs := map[string]string{}
	for _, e := range img.Config(image.TopicResource(topic.Name)).Entries() {
		configs[e.Name] = e.Value
	}
	ancestors, _ := ancestry.DecodeAncestors([]byte(topic.Ancestry)) // the controller has encoded it
	return remote.Topic{ID: remote.ID(id), Name: topic.Name, State: remote.Live, Configs: configs,
		Partitions: int32(topic.PartitionCount()), ReplicationFactor: replicationFactor(topic),
		Ancestors: ancestors}
}

// replicationFactor is that of the first partition, after any reassignment.
func replicationFactor(topic *image.Topic) int16 {
	p := topic.Partition(0)
	if p == nil {
		return 1
	}
	return int16(len(p.Replicas) - len(p.RemovingReplicas))
}
