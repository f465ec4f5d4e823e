package node

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"

	"odradek/core/env"
	"odradek/core/metadata/config"
	"odradek/diskio"
	"odradek/node/logdir"
)

// The dirs files prepare a node's log directories before the broker boots: they lock them, import
// what Apache Kafka left in them, and wait for free space. They must never write to a directory
// that they have not locked. See docs/operate/disks.md.

// dirSet holds the locked directories of a node.
type dirSet struct {
	// Opened holds the directories that were opened. The first is the directory of the metadata log.
	Opened []*diskio.Directory
	// data has an entry for each of log.dirs, with its Disk unset. It is nil if the node has one
	// directory.
	data []env.LogDir
	// guarded is set by AbandonHungCalls. If the node has several directories, each refers to it
	// through diskio.Options.Guarded.
	guarded atomic.Bool
}

// openDirs creates and locks a node's directories, which share the limit on open files. A directory
// that cannot be opened, or must not be initialized, is left offline. openDirs fails instead if
// that directory is locked or holds the metadata log, or if all of log.dirs would be offline.
func openDirs(ctx context.Context, node *config.Node,
	options func(path string) diskio.Options) (*dirSet, error) {
	if err := logdir.CheckOverlap(node); err != nil {
		return nil, err
	}
	s, files, failed := &dirSet{}, new(atomic.Int64), map[string]error{}
	for _, path := range node.Directories() {
		o := options(path)
		o.OpenFiles = files
		if len(node.Directories()) > 1 {
			o.Guarded = &s.guarded
		}
		directory, err := logdir.OpenInitialized(ctx, node, path, o)
		if err == nil {
			s.Opened = append(s.Opened, directory)
			continue
		}
		failed[path] = err
		if path == node.LogDir || errors.Is(err, logdir.ErrLocked) || len(failed) == len(node.LogDirs) {
			s.Abandon()
			return nil, err
		}
	}
	if len(node.Directories()) > 1 {
		for _, path := range node.LogDirs {
			s.data = append(s.data, env.LogDir{Path: path, Err: failed[path]})
		}
	}
	return s, nil
}

// ImportStartOffsets calls importLinkedStartOffsets for each directory. It returns an error only if
// the directory of the metadata log fails. Any other directory that fails is taken offline.
func (s *dirSet) ImportStartOffsets() error {
	for i, d := range s.Opened {
		if err := importLinkedStartOffsets(d.Path()); err != nil {
			err = fmt.Errorf("import the log start offsets of linked partitions: %w", err)
			if i == 0 {
				return err
			}
			s.data[s.indexOf(d)].Err = err
		}
	}
	return nil
}

// Several reports whether the node has several directories. Their disks are then guarded by package
// diskguard.
func (s *dirSet) Several() bool { return s.data != nil }

// AbandonHungCalls makes guarded disks stop waiting for calls to a hung file system. Call it only
// after startup, which needs every directory and does not retry an abandoned call.
func (s *dirSet) AbandonHungCalls() { s.guarded.Store(true) }

// indexOf returns a directory's position in s.data, or -1.
func (s *dirSet) indexOf(d *diskio.Directory) int {
	return slices.IndexFunc(s.data, func(l env.LogDir) bool { return l.Path == d.Path() })
}

// Close releases the locks.
func (s *dirSet) Close() {
	for _, d := range s.Opened {
		_ = d.Close() // all durable data has been synced
	}
}

// Abandon releases the locks after a failed startup, and removes the files and directories that
// openDirs created.
func (s *dirSet) Abandon() {
	for _, d := range slices.Backward(s.Opened) {
		_ = d.Abandon() // the startup error matters more
	}
}

// shardDisks holds one shard's handles for a dirSet. The embedded Disk is the directory of the
// metadata log.
type shardDisks struct {
	env.Disk
	all  []*diskio.Disk
	data []env.LogDir
}

// Disks opens a shard's handles. Call it on the shard's thread.
func (s *dirSet) Disks(r diskio.Reactor) (*shardDisks, error) {
	disks := &shardDisks{data: slices.Clone(s.data)}
	for _, d := range s.Opened {
		disk, err := d.Disk(r)
		if err != nil {
			disks.Close()
			return nil, err
		}
		disks.all = append(disks.all, disk)
		guarded := disk.Guard()
		if i := s.indexOf(d); i >= 0 && s.data[i].Err == nil {
			disks.data[i].Disk = guarded
		}
		if disks.Disk == nil {
			disks.Disk = guarded
		}
	}
	return disks, nil
}

// Install sets the directories of the shard's world.
func (d *shardDisks) Install(w *env.World) { w.Disk, w.LogDirs = d.Disk, d.data }

// Close closes all handles.
func (d *shardDisks) Close() {
	for _, disk := range d.all {
		disk.Close()
	}
}
