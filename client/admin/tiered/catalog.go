package tiered

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/remote"
	"odradek/core/task"
)

const (
	// readsMax limits the concurrent reads of small objects.
	readsMax = 32
	// partitionsMax bounds the work that a corrupt topic object can demand.
	partitionsMax = 1 << 20
)

// Directory is a topic's directory in the bucket.
type Directory struct {
	// Prefix is the result of remote.TopicPrefix.
	Prefix string
	// Topic has only a Version and an ID that is derived from Prefix if Err is set.
	Topic remote.Topic
	// Err is set if the topic object is missing, corrupt or of a later format.
	Err error
}

// ID returns the topic's ID.
func (d Directory) ID() kafka.TopicID { return kafka.TopicID(d.Topic.ID) }

// String names the topic in a message.
func (d Directory) String() string {
	if d.Topic.Name == "" {
		return "the topic with ID " + d.ID().String()
	}
	return fmt.Sprintf("topic %s (ID %v)", d.Topic.Name, d.ID())
}

// IsCorruption reports whether an error describes an object, instead of a failure to access the
// store.
func IsCorruption(err error) bool {
	return errors.Is(err, env.ErrNotExist) || errors.Is(err, env.ErrTooLarge) ||
		errors.Is(err, remote.ErrCorrupt) || errors.Is(err, remote.ErrFormat) ||
		errors.Is(err, remote.ErrManifestLost) || errors.Is(err, ErrDirectoryLost)
}

// Directories returns all directories of the bucket that have an object, sorted by topic name and
// ID.
func Directories(t *task.Task, b *remote.Bucket) (all []Directory, err error) {
	err = b.List(t, remote.TopicsPrefix, true, func(e env.ObjectEntry) (bool, error) {
		name := strings.TrimSuffix(strings.TrimPrefix(e.Key, remote.TopicsPrefix), "/")
		id, err := kafka.ParseTopicID(name + "AAAAAA") // the last 4 bytes are zero
		if err == nil && remote.TopicPrefix(id) == e.Key {
			all = append(all, Directory{Prefix: e.Key, Topic: remote.Topic{ID: remote.ID(id)}})
		}
		return true, nil
	})
	if err == nil {
		err = Each(t, len(all), readsMax, func(t *task.Task, i int) error { return all[i].read(t, b) })
	}
	all = slices.DeleteFunc(all, func(d Directory) bool { return d.Prefix == "" })
	slices.SortFunc(all, func(a, b Directory) int {
		return cmp.Or(cmp.Compare(a.Topic.Name, b.Topic.Name), cmp.Compare(a.Prefix, b.Prefix))
	})
	return all, err
}

// read reads the topic object. It clears d if the directory has no object, as some stores list one
// for a while after its purge.
func (d *Directory) read(t *task.Task, b *remote.Bucket) error {
	topic, err := b.Topic(t, d.Prefix)
	if err == nil && (remote.TopicPrefix(kafka.TopicID(topic.ID)) != d.Prefix ||
		topic.Partitions < 0 || topic.Partitions > partitionsMax) {
		err = fmt.Errorf("read %s: %w: invalid ID or partition count", remote.TopicKey(d.Prefix),
			remote.ErrCorrupt)
	}
	switch {
	case err == nil:
		d.Topic = topic
	case errors.Is(err, env.ErrNotExist):
		d.Err = err
		used := false
		err = b.List(t, d.Prefix, false, func(e env.ObjectEntry) (bool, error) {
			used = !strings.HasSuffix(e.Key, "/")
			return !used, nil
		})
		if !used {
			*d = Directory{}
		}
		return err
	case IsCorruption(err):
		d.Topic.Version, d.Err = topic.Version, err
	default:
		return err
	}
	return nil
}

// Partition is a partition's directory in the bucket.
type Partition struct {
	ID kafka.TopicPartition
	// Manifest is nil if Err is set. It is empty and not stored if nothing was uploaded.
	Manifest *remote.Manifest
	// Err satisfies IsCorruption.
	Err error
}

// Partitions reads the manifests of a topic, in order. It includes partitions that the topic object
// does not count yet.
func Partitions(t *task.Task, b *remote.Bucket, d Directory) ([]Partition, error) {
	var all []Partition
	add := func(p int32) {
		all = append(all,
			Partition{ID: kafka.TopicPartition{Topic: d.ID(), Partition: kafka.Partition(p)}})
	}
	for p := range d.Topic.Partitions {
		add(p)
	}
	err := b.List(t, d.Prefix, true, func(e env.ObjectEntry) (bool, error) {
		p, err := strconv.ParseInt(strings.TrimSuffix(e.Key[len(d.Prefix):], "/"), 10, 32)
		if err == nil && int32(p) >= d.Topic.Partitions && e.Key == fmt.Sprint(d.Prefix, p, "/") {
			add(int32(p))
		}
		return true, nil
	})
	if err != nil {
		return nil, err
	}
	slices.SortFunc(all, func(a, b Partition) int { return a.ID.Compare(b.ID) })
	return all, Each(t, len(all), readsMax, func(t *task.Task, i int) (err error) {
		p := &all[i]
		if p.Manifest, err = b.ManifestOrNew(t, p.ID); IsCorruption(err) {
			p.Err, err = err, nil
		}
		return err
	})
}

// ErrDirectoryLost means that a partition has no objects, although the controller has seen some.
var ErrDirectoryLost = errors.New("the partition's directory is lost")

// MarkLost sets ErrDirectoryLost in the partitions to which it applies.
func MarkLost(d Directory, partitions []Partition) {
	for i, p := range partitions {
		if p.Err == nil && !p.Manifest.IsStored() && int32(p.ID.Partition) < d.Topic.Manifests {
			lost := fmt.Errorf("%w, with all objects in %s", ErrDirectoryLost, remote.PartitionPrefix(p.ID))
			partitions[i] = Partition{ID: p.ID, Err: lost}
		}
	}
}

// DescribeEmpty explains why the store has nothing of some partitions.
func DescribeEmpty(topic string, partitions []kafka.Partition) string {
	const shownMax = 10
	var numbers []string
	for _, p := range partitions[:min(len(partitions), shownMax)] {
		numbers = append(numbers, strconv.Itoa(int(p)))
	}
	which := "partition " + numbers[0]
	if len(partitions) > 1 {
		which = "partitions " + strings.Join(numbers, ", ")
	}
	if len(partitions) > shownMax {
		which += fmt.Sprintf(" and %d more", len(partitions)-shownMax)
	}
	return fmt.Sprintf("the store has no records of %s of topic %s: either none was uploaded "+
		"(see remote.storage.loss.window.ms), or the objects are lost", which, topic)
}

// Bytes returns the size of the batches in the readable manifests.
func Bytes(partitions []Partition) (sum int64) {
	for _, p := range partitions {
		if p.Err == nil {
			sum += p.Manifest.Total().Bytes
		}
	}
	return sum
}

// Each is like task.Each, but returns the first error and starts no work after it.
func Each(t *task.Task, count, width int, work func(t *task.Task, i int) error) (first error) {
	task.Each(t, "access the bucket", count, width, func(t *task.Task, i int) {
		if first == nil {
			err := work(t, i)
			first = cmp.Or(first, err)
		}
	})
	return first
}

// Size summarizes a directory.
type Size struct {
	Partitions int
	// Bytes omits the partitions whose manifests are unreadable.
	Bytes int64
	// Err is the first error of the topic object or a manifest.
	Err error
}

// Sizes reads the manifests of several directories.
func Sizes(t *task.Task, b *remote.Bucket, all []Directory) ([]Size, error) {
	sizes := make([]Size, len(all))
	return sizes, Each(t, len(all), readsMax/4, func(t *task.Task, i int) error {
		partitions, err := Partitions(t, b, all[i])
		sizes[i] = Size{len(partitions), Bytes(partitions), all[i].Err}
		for _, p := range partitions {
			if all[i].Topic.State != remote.Purging { // a purge deletes the manifests first
				sizes[i].Err = cmp.Or(sizes[i].Err, p.Err)
			}
		}
		return err
	})
}
