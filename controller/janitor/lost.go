package janitor

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/remote"
	"odradek/core/task"
)

// corruptBytesMax bounds the size of a corrupt object that is read again.
const corruptBytesMax = 64 << 20

func isLost(err error) bool {
	return errors.Is(err, env.ErrNotExist) || errors.Is(err, remote.ErrCorrupt)
}

// confirm passes on the error of a read. It reports corruption only if two more reads return the
// same corrupt bytes, because an object that was damaged in transit must not be replaced.
func (m *term) confirm(t *task.Task, key string, err error) error {
	if !errors.Is(err, remote.ErrCorrupt) {
		return err
	}
	var reads [2][]byte
	for i := range reads {
		o, failed := m.bucket.Store.Get(t, env.GetRequest{Key: key, BytesMax: corruptBytesMax,
			Deadline: t.Now().Plus(lease)})
		if errors.Is(failed, env.ErrNotExist) { // the caller has the version of the corrupt object
			return errOutdated
		} else if failed != nil {
			return fmt.Errorf("read %s: %w", key, failed)
		}
		reads[i] = o.Data
	}
	if !bytes.Equal(reads[0], reads[1]) ||
		!errors.Is(remote.DecodeDocument(key, reads[0], new(json.RawMessage)), remote.ErrCorrupt) {
		return fmt.Errorf("read %s: %w: its responses differ", key, env.ErrUnavailable)
	}
	return err
}

// replacement returns a topic for a directory whose own is missing, or corrupt with a version. Its
// generation is 0 if the directory is empty.
func (m *term) replacement(t *task.Task, d *directory, corrupt env.ObjectVersion) (
	remote.Topic, error) {
	topic, err := m.reconstruct(t, d.prefix)
	img := m.image()
	if err != nil || img == nil {
		return topic, cmp.Or(err, errOutdated)
	}
	if topic.Version = corrupt; topic.Generation == 0 && corrupt != "" {
		topic.Generation = m.owner.Generation // there are no records to protect
	}
	if topic.ID == (remote.ID{}) {
		topic.ID = remote.ID(likelyID(img, d))
	}
	id := kafka.TopicID(topic.ID)
	if known := img.TopicByID(id); known != nil {
		topic.Name = known.Name
	}
	if old := d.topic; old.ID == topic.ID && old.Version != "" && topic.Generation != 0 {
		topic.Name, topic.Configs, topic.Retention = old.Name, old.Configs, old.Retention
		topic.Partitions, topic.ReplicationFactor = old.Partitions, old.ReplicationFactor
		if old.State == remote.Purging {
			topic.State = remote.Purging
		}
	}
	if topic.Generation != 0 && topic.Generation <= m.owner.Generation && m.isStored(img, id) {
		err = m.resetLateManifests(t, id)
	}
	return topic, err
}

// likelyID returns the ID of the topic in a directory that has no manifest.
func likelyID(img *image.Image, d *directory) kafka.TopicID {
	if len(d.tiered) > 0 {
		return d.tiered[0]
	} else if d.topic.ID != (remote.ID{}) {
		return kafka.TopicID(d.topic.ID)
	} else if len(d.ended) > 0 {
		return d.ended[0]
	}
	for known := range img.TopicsByID() {
		if remote.TopicPrefix(known.ID) == d.prefix {
			return known.ID
		}
	}
	id, _ := anyID(d.prefix)
	return id
}

// reconstruct derives the ID, the partition count and the generation of a lost topic from the other
// objects. The ID is zero without a manifest, and so is the generation without any object.
func (m *term) reconstruct(t *task.Task, prefix string) (topic remote.Topic, err error) {
	id, _ := anyID(prefix)
	partitions, err := m.partitions(t, id)
	if err != nil {
		return topic, err
	}
	topic.State = remote.Live
	newest := remote.Writer{}
	for _, p := range partitions {
		topic.Partitions = max(topic.Partitions, int32(p.Partition)+1)
		manifest, err := m.bucket.Manifest(t, p)
		err = m.confirm(t, remote.ManifestKey(p), err)
		if err == nil && (topic.ID == remote.ID{} || manifest.Writer.Compare(newest) > 0) {
			topic.ID, newest = manifest.Topic, manifest.Writer
		} else if isLost(err) {
			err = m.eachSegment(t, p, func(name remote.Name) bool {
				topic.Generation = max(topic.Generation, name.Generation)
				return true
			})
		}
		if err != nil {
			return topic, err
		}
	}
	topic.Generation = max(topic.Generation, newest.Generation)
	return topic, nil
}

// partitions lists the partitions that have objects.
func (m *term) partitions(t *task.Task, id kafka.TopicID) (all []kafka.TopicPartition, err error) {
	prefix := remote.TopicPrefix(id)
	err = m.bucket.List(t, prefix, true, func(e env.ObjectEntry) (bool, error) {
		name, isDirectory := strings.CutSuffix(e.Key[len(prefix):], "/")
		if n, err := strconv.ParseUint(name, 10, 30); err == nil && isDirectory {
			all = append(all, kafka.TopicPartition{Topic: id, Partition: kafka.Partition(n)})
		}
		return true, nil
	})
	return all, err
}

// eachSegment calls visit for a partition's segments and pages, until it returns false.
func (m *term) eachSegment(t *task.Task, p kafka.TopicPartition,
	visit func(remote.Name) bool) error {
	prefix := remote.PartitionPrefix(p)
	return m.bucket.List(t, prefix, false, func(e env.ObjectEntry) (bool, error) {
		name, ok := remote.ParseName(e.Key[len(prefix):])
		return !ok || visit(name), nil
	})
}

// resetLateManifests empties the manifests whose partitions have no segment at all. A leader that
// was paused between its first upload and its commit leaves one behind after a purge.
func (m *term) resetLateManifests(t *task.Task, id kafka.TopicID) error {
	partitions, err := m.partitions(t, id)
	for i := 0; err == nil && i < len(partitions); i++ {
		err = m.resetLateManifest(t, partitions[i])
	}
	return err
}

func (m *term) resetLateManifest(t *task.Task, p kafka.TopicPartition) error {
	manifest, err := m.bucket.Manifest(t, p)
	err = m.confirm(t, remote.ManifestKey(p), err)
	if isLost(err) || err == nil && len(manifest.Entries) == 0 {
		return nil
	} else if err != nil {
		return err
	}
	found := false
	err = m.eachSegment(t, p, func(remote.Name) bool {
		found = true
		return false
	})
	if err != nil || found {
		return err
	}
	key := manifest.Key(manifest.Entries[0].Name) // the listing may be stale
	_, err = m.bucket.Store.Get(t, env.GetRequest{Key: key, BytesMax: 1,
		Deadline: t.Now().Plus(lease)})
	if err == nil || errors.Is(err, env.ErrTooLarge) {
		return nil
	} else if !errors.Is(err, env.ErrNotExist) {
		return fmt.Errorf("read %s: %w", key, err)
	}
	m.World.Log.Warn("emptying a manifest whose segments were purged", "key", remote.ManifestKey(p),
		"start", manifest.Start, "end", manifest.End)
	next := manifest.Next(manifest.Writer)
	next.Restart(manifest.Start)
	return m.bucket.Commit(t, next)
}
