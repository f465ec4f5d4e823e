package tiered

import (
	"errors"
	"fmt"
	"math"
	"slices"

	"odradek/core/env"
	"odradek/core/remote"
	"odradek/core/task"
)

// deletedMax is the number of objects that Purge deletes between checks of the topic object.
const deletedMax = 1000

// ErrChanged means that the topic object was replaced, for example by a restore.
var ErrChanged = errors.New("the topic has changed in the bucket")

// Purge deletes a directory, unless its topic object has changed since d was read. The manifests go
// first and the topic object last, so an interrupted purge leaves nothing that looks restorable,
// and can be repeated. progress is called with the number of objects that were just deleted.
//
// reusable must be set if a cluster may still have the topic, and so could tier it again. The topic
// object then stays for its controller, which waits for delayed deletions before any reuse.
func Purge(t *task.Task, b *remote.Bucket, d Directory, reusable bool,
	progress func(objects int)) error {
	if d.Topic.State != remote.Purging {
		if err := markPurging(t, b, d, progress); err != nil {
			return err
		}
	}
	// The controller may finish the purge first, and then reuse the directory if the topic is tiered
	// again. So keys are deleted only if the topic was still being purged after they were listed.
	remove := func(keys []string) error {
		now, err := b.Topic(t, d.Prefix)
		if err == nil && now.State != remote.Purging {
			return ErrChanged
		} else if err != nil && !errors.Is(err, env.ErrNotExist) {
			return err
		}
		if err = b.DeleteAll(t, keys); err == nil {
			progress(len(keys))
		}
		return err
	}
	partitions, err := Partitions(t, b, d)
	var manifests []string
	for _, p := range partitions {
		if p.Err != nil && !errors.Is(p.Err, remote.ErrManifestLost) ||
			p.Err == nil && p.Manifest.IsStored() {
			manifests = append(manifests, remote.ManifestKey(p.ID))
		}
	}
	for keys := range slices.Chunk(manifests, deletedMax) {
		if err == nil {
			err = remove(keys)
		}
	}
	if err == nil {
		err = removeContents(t, b, d.Prefix, remove)
	}
	if err == nil && !reusable {
		err = remove([]string{remote.TopicKey(d.Prefix)})
	}
	if err != nil {
		return fmt.Errorf("the purge is incomplete: %w", err)
	}
	return nil
}

// markPurging changes the topic's state. In a full store, it deletes segments until that succeeds.
func markPurging(t *task.Task, b *remote.Bucket, d Directory, progress func(objects int)) error {
	topic := d.Topic
	topic.State = remote.Purging
	for {
		swapErr := b.SwapTopic(t, &topic)
		if errors.Is(swapErr, env.ErrConflict) {
			return ErrChanged
		}
		if !errors.Is(swapErr, env.ErrNoSpace) {
			return swapErr
		}
		keys, err := b.SegmentsThrough(t, d.Prefix, math.MaxInt64)
		if err != nil || len(keys) == 0 {
			return errors.Join(swapErr, err)
		}
		now, err := b.Topic(t, d.Prefix)
		if err != nil && !IsCorruption(err) {
			return err
		}
		if now.Version != topic.Version {
			return ErrChanged
		}
		if err := b.DeleteAll(t, keys); err != nil {
			return err
		}
		progress(len(keys))
	}
}

// removeContents passes all keys of a directory, except that of the topic object, to remove.
func removeContents(t *task.Task, b *remote.Bucket, prefix string,
	remove func(keys []string) error) error {
	var keys []string
	err := b.List(t, prefix, false, func(e env.ObjectEntry) (_ bool, err error) {
		if e.Key != remote.TopicKey(prefix) {
			keys = append(keys, e.Key)
		}
		if len(keys) == deletedMax {
			err, keys = remove(keys), nil
		}
		return true, err
	})
	if err == nil && len(keys) > 0 {
		err = remove(keys)
	}
	return err
}
