package janitor

import (
	"time"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/metadata/image"
	"odradek/core/protocol/statetopic"
	"odradek/core/remote"
	"odradek/core/task"
)

// Leaders store a manifest for every partition, even an empty one. Once the janitor has seen
// them, it records that in the topic object, so that a restore can tell a lost partition directory
// from an empty partition.

// censusPauseMax limits the doubling pause between searches for a missing manifest. From then on,
// only the passes that have another cause search.
const censusPauseMax = 30 * time.Minute

// census schedules the search for the manifests of a directory.
type census struct {
	at    kafka.Instant
	pause time.Duration
}

func (c *census) due() kafka.Instant {
	if c.pause == censusPauseMax {
		return kafka.Never
	}
	return c.at
}

// keepLive updates the object of a topic that is tiered or backed up.
func (m *term) keepLive(t *task.Task, d *directory, img *image.Image) error {
	next := m.live(img, kafka.TopicID(d.topic.ID))
	next.Manifests = min(d.topic.Manifests, next.Partitions)
	if err := m.write(t, d, next); err != nil {
		return err
	}
	if next.Manifests == next.Partitions {
		d.census = census{}
		return nil
	}
	c := &d.census
	if t.Now() < c.at {
		d.due = c.due()
		return nil
	}
	if c.pause > 0 { // the leaders have had time
		if err := m.countManifests(t, &next); err != nil {
			return err
		}
	}
	interval := min(kafka.Milliseconds(m.Node.Remote.TaskIntervalMs), censusPauseMax)
	c.pause = min(2*max(c.pause, interval), censusPauseMax)
	c.at = t.Now().Plus(c.pause)
	if next.Manifests < next.Partitions {
		d.due = c.due()
	}
	return m.write(t, d, next)
}

// countManifests advances topic.Manifests to the first partition that has no objects. It lists only
// directories, because a topic can have millions of segments.
func (m *term) countManifests(t *task.Task, topic *remote.Topic) error {
	id := kafka.TopicID(topic.ID)
	found := map[string]bool{}
	err := m.bucket.List(t, remote.TopicPrefix(id), true, func(e env.ObjectEntry) (bool, error) {
		found[e.Key] = true
		return true, nil
	})
	for ; topic.Manifests < topic.Partitions; topic.Manifests++ {
		p := kafka.TopicPartition{Topic: id, Partition: kafka.Partition(topic.Manifests)}
		if !found[remote.PartitionPrefix(p)] {
			break
		}
	}
	return err
}

// isBackupOnly reports whether an object is that of a state topic that is not tiered, so that the
// brokers have all of its records.
func isBackupOnly(topic *remote.Topic) bool {
	kind := statetopic.Of(topic.Name, topic.Configs[statetopic.Setting])
	enable := topic.Configs[config.RemoteStorageEnable]
	tiered := config.IsTiered(new(image.Config).With(config.RemoteStorageEnable, &enable))
	// A replacement of a lost object may have no configs.
	return kind.IsBrokers() || (kind.IsBackedUp() && topic.Configs != nil && !tiered)
}
