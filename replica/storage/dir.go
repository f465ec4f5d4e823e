package storage

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"odradek/core/env"
	"odradek/core/journal"
	"odradek/core/log"
	"odradek/core/metadata/record"
	"odradek/core/shard"
	"odradek/core/task"
)

// Dir is one shard's view of a log directory.
type Dir struct {
	// Index is the position in Store.All, which is the same on every shard.
	Index int
	// ID is the directory.id, or zero if meta.properties has not been read.
	ID   record.UUID
	Path string
	// Disk is nil if the directory could not be opened.
	Disk env.Disk
	// Recovered is the result of recovery, which all shards share. Recovered, Journal and Logs stay
	// nil if the directory fails before startup has set them.
	Recovered *log.Recovered
	Journal   *journal.Journal
	Logs      *log.Home
	// Returned is set if the directory was absent during the node's previous run.
	Returned bool
	// DeletedBytes is the size of this shard's segments that were deleted by hand since startup.
	DeletedBytes int64

	store  *Store
	failed error
	// changes counts the detached Changes of all shards.
	changes    int
	watch      journalWatch
	files      fileWatch
	strayCount strayCount
	// run identifies the journals that this process writes. It is set on shard 0, as soon as startup
	// may have created journal files.
	run journal.Run
}

// ErrDirFailed is wrapped by the error of a replica that is offline with its log directory.
var ErrDirFailed = errors.New("log directory offline")

// DirFailedEvent is the trace event of a directory that goes offline on a shard.
const DirFailedEvent = "log directory failed"

// Failed returns the reason why the directory is offline, or nil.
func (d *Dir) Failed() error { return d.failed }

// Fail handles a disk error. A full disk fails only the write. Any other error takes the directory
// offline on all shards until a restart, or halts the node if it cannot run without the directory.
func (d *Dir) Fail(err error) {
	s := d.store
	switch {
	case d.failed != nil:
	case d.isEssential():
		s.DiskFailed(d.Describe(err))
	case shard.IsFullDisk(err), s.Stopping && errors.Is(err, log.ErrClosed):
	default:
		d.takeOffline(err)
	}
}

// Tolerate handles a startup error. If the node can run without the directory, an I/O error or a
// corrupt journal takes the directory offline. Tolerate returns nil if the directory is offline,
// and otherwise the error.
func (d *Dir) Tolerate(err error) error {
	if errors.Is(err, env.ErrIO) || errors.Is(err, journal.ErrCorrupt) {
		if !d.isEssential() {
			d.Fail(err)
		}
	}
	if d.failed != nil {
		return nil
	}
	return d.Describe(err)
}

// Describe adds the path to an error if the node has several directories.
func (d *Dir) Describe(err error) error {
	if err == nil || len(d.store.All) == 1 {
		return err
	}
	return fmt.Errorf("%s: %w", d.Path, err)
}

// isEssential reports whether the directory has the metadata log or is the last online one.
func (d *Dir) isEssential() bool {
	return d == d.store.Metadata || !slices.ContainsFunc(d.store.Dirs,
		func(other *Dir) bool { return other != d && other.failed == nil })
}

// holdsPartitions is false for a directory that has only the metadata log.
func (d *Dir) holdsPartitions() bool { return d.Index < len(d.store.Dirs) }

func (d *Dir) takeOffline(cause error) {
	s := d.store
	d.failed = fmt.Errorf("%w: %s: %s", ErrDirFailed, d.Path, cause.Error())
	s.World.Trace.Event(DirFailedEvent, d.Path, int64(s.Index()), 0)
	if d.Journal != nil {
		d.Journal.Fail(cause)
	}
	for _, fn := range s.onDirFailed {
		fn(d)
	}
	fail := func(_ *task.Task, other *Store) { other.All[d.Index].Fail(cause) }
	s.World.Loop.Spawn("report a failed log directory", func(t *task.Task) {
		if s.Index() != 0 {
			s.shards.On(t, 0, "fail a log directory", fail)
			return
		}
		s.World.Trace.Sometimes("a log directory fails during startup", !s.Serving)
		s.World.Log.Error("a log directory has failed; its replicas are offline", "directory", d.Path,
			"error", cause,
			"remedy", "repair or replace the disk, or remove it from log.dirs; then restart the node")
		s.shards.OnAll(t, "fail a log directory", fail)
	})
}

// OnDirFailed registers a function that is called when a directory goes offline. It must not wait.
func (s *Store) OnDirFailed(fn func(*Dir)) { s.onDirFailed = append(s.onDirFailed, fn) }

// DirByID returns the entry of log.dirs with an ID, or nil. It may have failed.
func (s *Store) DirByID(id record.UUID) *Dir {
	for _, d := range s.Dirs {
		if d.ID == id && id.IsAssigned() {
			return d
		}
	}
	return nil
}

// OnlineIDs returns the IDs of the online entries of log.dirs.
func (s *Store) OnlineIDs() []record.UUID { return s.ids(false) }

// FailedIDs returns the known IDs of the failed directories.
func (s *Store) FailedIDs() []record.UUID { return s.ids(true) }

func (s *Store) ids(failed bool) (ids []record.UUID) {
	for _, d := range s.Dirs {
		if (d.failed != nil) == failed && d.ID.IsAssigned() {
			ids = append(ids, d.ID)
		}
	}
	return ids
}

// eachOnline calls fn concurrently for the online directories. It returns the errors that Tolerate
// does not accept.
func (s *Store) eachOnline(t *task.Task, name string, fn func(*task.Task, *Dir) error) error {
	if len(s.All) == 1 {
		return fn(t, s.Metadata)
	}
	errs := make([]error, len(s.All))
	task.Each(t, name, len(errs), len(errs), func(t *task.Task, i int) {
		if d := s.All[i]; d.failed == nil {
			errs[i] = d.Tolerate(fn(t, d))
		}
	})
	return errors.Join(errs...)
}

// probeInterval bounds the time to detect the failure of a directory that receives no writes.
const probeInterval = 5 * time.Second

// StartProbes periodically opens and syncs meta.properties in each directory, if there are several.
func (s *Store) StartProbes() {
	if len(s.All) == 1 {
		return
	}
	for _, d := range s.All {
		s.World.Loop.Spawn("probe a log directory", func(t *task.Task) {
			for t.Sleep(probeInterval); d.failed == nil && !s.Stopping; t.Sleep(probeInterval) {
				file, err := d.Disk.Open("meta.properties")
				if err == nil {
					err = errors.Join(file.Sync(t), file.Close())
				}
				if err != nil {
					d.Fail(err)
				}
			}
		})
	}
}

// ReservedBytes returns what the file system withheld at the last call of Disk.Space.
func (d *Dir) ReservedBytes() int64 {
	type reserving interface{ ReservedBytes() int64 }
	if disk, ok := d.Disk.(reserving); ok { //sim:unreached only real disks do
		return disk.ReservedBytes()
	}
	return 0
}
