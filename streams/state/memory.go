package state

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
)

const (
	// snapshotBytesDefault is the default of Memory.SnapshotBytes. That much changelog replays in
	// about a second.
	snapshotBytesDefault = 16 << 20
	// snapshotAgeMillisMax keeps the snapshot of a rarely changed store well
	// within the changelog's tombstone retention, a day by default.
	snapshotAgeMillisMax = 60 * 60 * 1000
)

// Memory is the default [Backend]. It keeps each store in memory and saves
// checksummed snapshots, so that a restart replays only the end of the changelog.
// The zero value is ready to use.
//
// A store writes a snapshot when it is closed, once an hour, and when the changes since the last
// one exceed both SnapshotBytes and twice that snapshot's size, so the cost per change is constant.
// Processing waits for the snapshot. A failure to write a snapshot is logged, and only makes the
// next restore longer.
type Memory struct {
	// Files holds the snapshots. Nil selects the instance's state directory;
	// without one, there are no snapshots.
	Files Files
	// SnapshotBytes is the minimum size of the changes that triggers a snapshot. The default is 16
	// MiB.
	SnapshotBytes int64
}

// Open implements [Backend]. It never fails.
func (m Memory) Open(at Location) (Store, error) {
	logger := cmp.Or(at.Logger, slog.New(slog.DiscardHandler))
	s := &memoryStore{
		contents:        newTree(),
		files:           m.Files,
		file:            snapshotName(at),
		changedBytesMin: cmp.Or(m.SnapshotBytes, snapshotBytesDefault),
	}
	s.logger = logger.With("dir", at.Dir, "file", s.file)
	if s.files == nil && at.Dir != "" {
		s.files = directory(at.Dir)
	}
	if s.files == nil {
		return s, nil
	}
	if err := s.load(); err != nil && !errors.Is(err, fs.ErrNotExist) {
		s.logger.Warn("discarding an unreadable snapshot; "+
			"the store will be restored from its changelog", "error", err)
	}
	return s, nil
}

type memoryStore struct {
	contents   *tree
	checkpoint Checkpoint

	files  Files // nil if there are no snapshots
	file   string
	logger *slog.Logger

	unsaved         bool  // the store differs from its snapshot
	changedBytes    int64 // since the last attempt to write a snapshot
	changedBytesMin int64
	snapshotBytes   int64 // size of the contents at the last snapshot attempt
	snapshotTime    int64 // checkpoint time at the last snapshot attempt
}

func (s *memoryStore) Get(dst, key []byte) ([]byte, bool, error) {
	value, found := s.contents.get(key)
	return append(dst, value...), found, nil
}

func (s *memoryStore) Range(from, to []byte, reverse bool, visit func(k, v []byte) bool) error {
	if reverse {
		s.contents.descend(from, to, visit)
	} else {
		s.contents.ascend(from, to, visit)
	}
	return nil
}

func (s *memoryStore) Apply(changes []Change, checkpoint Checkpoint) error {
	for _, change := range changes {
		if change.Value == nil {
			s.contents.delete(change.Key)
		} else {
			s.contents.set(change.Key, change.Value)
		}
		s.changedBytes += int64(len(change.Key) + len(change.Value))
	}
	s.checkpoint, s.unsaved = checkpoint, true
	s.snapshotTime = cmp.Or(s.snapshotTime, checkpoint.Time)
	if s.changedBytes >= max(s.changedBytesMin, 2*s.snapshotBytes) ||
		checkpoint.Time-s.snapshotTime >= snapshotAgeMillisMax {
		s.save()
	}
	return nil
}

func (s *memoryStore) Checkpoint() Checkpoint { return s.checkpoint }

func (s *memoryStore) Clear() error {
	s.contents, s.checkpoint, s.unsaved = newTree(), Checkpoint{}, false
	s.resetSchedule()
	if s.files == nil {
		return nil
	}
	if err := s.files.Remove(s.file); err != nil {
		return fmt.Errorf("delete snapshot: %w", err)
	}
	return nil
}

func (s *memoryStore) Close() error {
	if s.unsaved {
		s.save()
	}
	return nil
}

// load reads the snapshot. It leaves the store unchanged if it fails.
func (s *memoryStore) load() error {
	file, err := s.files.Open(s.file)
	if err != nil {
		return err
	}
	defer file.Close()
	contents, checkpoint, err := readSnapshot(file, s.file)
	if err != nil {
		return err
	}
	s.contents, s.checkpoint = contents, checkpoint
	s.resetSchedule()
	return nil
}

func (s *memoryStore) save() {
	s.resetSchedule()
	if s.files == nil {
		return
	}
	if err := s.files.Replace(s.file, s.writeSnapshot); err != nil {
		s.logger.Warn("cannot write a snapshot, so the next restore will take longer; "+
			"check the free space and permissions of the state directory", "error", err)
		return
	}
	s.unsaved = false
}

func (s *memoryStore) resetSchedule() {
	s.changedBytes, s.snapshotBytes, s.snapshotTime = 0, s.contents.bytes, s.checkpoint.Time
}
