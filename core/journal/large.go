package journal

import (
	"errors"
	"fmt"
	"slices"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
)

// The State of a log with very many producers may be longer than a file. It gets a file that is
// long enough. As no older file can be given up before the States in it are written once more, and
// a full disk would have no room for that, such files are kept free: one for each log whose next
// State may want one, and one more, for States that need not be written: see ReadyForSwap. If the
// disk is full before they are made, a checkpoint waits for room: see PrepareState.

// largeInUse is the size of the largest file that is in use, or 0 if all are usual ones.
func (j *Journal) largeInUse() (size int64) {
	size = j.current.size
	for _, f := range j.used {
		size = max(size, f.size)
	}
	if size <= j.options.FileBytes {
		return 0
	}
	return size
}

// largeWanted is the size of the file that is to be free, 0 if there needs to be none.
func (j *Journal) largeWanted() int64 {
	if size := j.largeInUse(); size > 0 || j.longestState <= j.writers.usualMax {
		return size
	}
	return int64(padded(int(j.longestState))) + 2*env.BlockSize
}

// lacksLarge reports whether fewer large files are free than may soon be needed.
func (j *Journal) lacksLarge() bool {
	return j.largeWanted() > 0 && len(j.large) < j.writers.long+1
}

// mustMakeLarge reports whether one is to be made now.
func (j *Journal) mustMakeLarge() bool { return !j.noSpace && j.lacksLarge() }

// ReadyForSwap is Ready for the State by which compaction puts other segments in the place of some.
// It may be as long as it is, but a large file is left to those without which no file is given up:
// else nothing at all would be committed on a full disk.
func (j *Journal) ReadyForSwap(stateBytes int) error {
	err := j.Ready(stateBytes)
	if !errors.Is(err, ErrTooLarge) {
		return err
	}
	if sizeOf(stateBytes) > j.writers.usualMax && len(j.large) < 2 {
		j.janitor.Broadcast()
		return ErrCongested
	}
	return nil
}

// AwaitReadyForSwap waits until ReadyForSwap is not ErrCongested.
func (j *Journal) AwaitReadyForSwap(t *task.Task, stateBytes int) error {
	for {
		err := j.AwaitReady(t, stateBytes, kafka.Never)
		if errors.Is(err, ErrTooLarge) {
			err = j.ReadyForSwap(stateBytes)
		}
		if !errors.Is(err, ErrCongested) {
			return err
		}
		// A deadline that passes is the moment to look again.
		_ = j.files.Wait(t, t.Now().Plus(fileRetryInterval), "a large journal file")
	}
}

// PrepareState makes a large file if a State has grown so fast that it needs one and none is free,
// and reports whether it has waited for that. A State that is appended without one holds up the
// commits of all logs until there is room. env.ErrNoSpace.
func (j *Journal) PrepareState(t *task.Task, stateBytes int) (waited bool, err error) {
	if sizeOf(stateBytes) <= j.writers.usualMax || len(j.large) > 0 {
		return false, nil
	}
	f, err := j.makeNamed(t, withMargin(sizeOf(stateBytes)+env.BlockSize))
	if err != nil {
		return true, fmt.Errorf("create a large journal file for shard %d: %w", j.shard, err)
	}
	j.large = append(j.large, f)
	return true, nil
}

// withMargin is the size of a new file for a frame: the next State may be longer.
func withMargin(size int64) int64 { return size + size/4/env.BlockSize*env.BlockSize }

// recycleLarge keeps a large file that was given up, if the States are still such that it takes one
// and too few are free.
func (j *Journal) recycleLarge(f *journalFile) error {
	if j.lacksLarge() {
		f.generation, f.position = 0, 0
		j.large = append(j.large, f)
		return nil
	}
	for len(j.large) > 0 && j.largeWanted() == 0 {
		if err := j.remove(j.takeFreeLarge(0)); err != nil {
			return err
		}
	}
	return j.remove(f)
}

// takeFreeLarge takes a free large file of at least a size out of the list, or one that is too
// small if there is no other; nil if none is free.
func (j *Journal) takeFreeLarge(size int64) *journalFile {
	if len(j.large) == 0 {
		return nil
	}
	at := max(0, slices.IndexFunc(j.large, func(f *journalFile) bool { return f.size >= size }))
	f := j.large[at]
	j.large = slices.Delete(j.large, at, at+1)
	return f
}

// makeLarge makes a free one. A full disk is no failure: the last one is made free some day.
func (j *Journal) makeLarge(t *task.Task) error {
	f, err := j.makeNamed(t, j.largeWanted())
	if isFull(err) {
		j.noSpace = true
		return nil
	}
	if err != nil {
		return fmt.Errorf("create a large journal file for shard %d: %w", j.shard, err)
	}
	j.large = append(j.large, f)
	return nil
}

// takeLarge makes a large file the next to be used, for a frame that takes so much with the mark
// behind it.
func (j *Journal) takeLarge(t *task.Task, size int64) error {
	f := j.takeFreeLarge(size)
	if f != nil && f.size < size {
		if err := j.remove(f); err != nil {
			return err
		}
		f = nil
	}
	for f == nil {
		var err error
		f, err = j.makeNamed(t, withMargin(size))
		if err != nil && !isFull(err) {
			return err
		}
		if f == nil {
			// A deadline that passes is the moment to try again.
			_ = j.files.Wait(t, t.Now().Plus(fileRetryInterval), "disk space for a large journal file")
		}
		if j.failed != nil {
			return j.failed
		}
	}
	j.ready = slices.Insert(j.ready, 0, f)
	return nil
}
