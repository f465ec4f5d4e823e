package journal

import (
	"errors"
	"fmt"
	"slices"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
)

// The State of a log with very many producers can exceed a regular journal file, and is then
// written to a large file. Before a file is released, the logs that need it append new States, and
// this must also work on a full disk. The journal therefore keeps large files free: one for each
// log whose next State may need one, and one more for the States that compaction writes (see
// ReadyForSwap). If the disk fills up before these files are created, checkpoints wait for space
// (see PrepareState).

// largeInUse returns the size of the largest file in use, or 0 if all have the regular size.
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

// largeWanted returns the size for a free large file, or 0 if none is needed.
func (j *Journal) largeWanted() int64 {
	if size := j.largeInUse(); size > 0 || j.longestState <= j.writers.regularMax {
		return size
	}
	return int64(padded(int(j.longestState))) + 2*env.BlockSize
}

// freeLarge counts the free large files of at least size bytes. A State can outgrow the others.
func (j *Journal) freeLarge(size int64) (count int) {
	for _, f := range j.large {
		if f.size >= size {
			count++
		}
	}
	return count
}

// lacksLarge reports whether fewer large files are free than may soon be needed.
func (j *Journal) lacksLarge() bool {
	size := j.largeWanted()
	return size > 0 && j.freeLarge(size) < j.writers.long+1
}

// mustCreateLarge reports whether the janitor should create a large file now.
func (j *Journal) mustCreateLarge() bool { return !j.noSpace && j.lacksLarge() }

// ReadyForSwap is like Ready for the State that compaction appends when it replaces segments with
// their cleaned copy (a swap). The State may have any size, but may not take the last free large
// file. That file is reserved for checkpoints: without them no file could be released, and a full
// disk would block all commits.
func (j *Journal) ReadyForSwap(stateBytes int) error {
	err := j.Ready(stateBytes)
	if !errors.Is(err, ErrTooLarge) {
		return err
	}
	if sizeOf(stateBytes) > j.writers.regularMax && len(j.large) < 2 {
		j.janitor.Broadcast()
		return ErrCongested
	}
	return nil
}

// AwaitReadyForSwap waits until ReadyForSwap returns something other than ErrCongested.
func (j *Journal) AwaitReadyForSwap(t *task.Task, stateBytes int) error {
	for {
		err := j.AwaitReady(t, stateBytes, kafka.Never)
		if errors.Is(err, ErrTooLarge) {
			err = j.ReadyForSwap(stateBytes)
		}
		if !errors.Is(err, ErrCongested) {
			return err
		}
		// A timeout just triggers the retry.
		_ = j.files.Wait(t, t.Now().Plus(fileRetryInterval), "a large journal file")
	}
}

// PrepareState creates a large file if a State needs one and none is free, and reports whether it
// blocked. Appending the State without a free file could stall the commits of all logs until the
// disk has space. On a full disk PrepareState returns env.ErrNoSpace.
func (j *Journal) PrepareState(t *task.Task, stateBytes int) (waited bool, err error) {
	size := sizeOf(stateBytes) + env.BlockSize
	if sizeOf(stateBytes) <= j.writers.regularMax || j.freeLarge(size) > 0 {
		return false, nil
	}
	return true, j.addLarge(t, withMargin(size))
}

// addLarge creates a free large file, in place of a smaller one if there is any.
func (j *Journal) addLarge(t *task.Task, size int64) error {
	f, err := j.createDurable(t, size)
	if err != nil {
		return fmt.Errorf("create a large journal file for shard %d: %w", j.shard, err)
	}
	at := slices.IndexFunc(j.large, func(f *journalFile) bool { return f.size < size })
	if at < 0 {
		j.large = append(j.large, f)
		return nil
	}
	f, j.large[at] = j.large[at], f
	return j.remove(f)
}

// withMargin adds 25% to the size of a new large file, because the next State may be larger.
func withMargin(size int64) int64 { return size + size/4/env.BlockSize*env.BlockSize }

// recycleLarge keeps a released large file if too few are free, and otherwise removes it. If no
// State needs a large file any more, it also removes the free ones.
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

// takeFreeLarge removes and returns a free large file, preferring one of at least size bytes. It
// returns nil if none is free.
func (j *Journal) takeFreeLarge(size int64) *journalFile {
	if len(j.large) == 0 {
		return nil
	}
	at := max(0, slices.IndexFunc(j.large, func(f *journalFile) bool { return f.size >= size }))
	f := j.large[at]
	j.large = slices.Delete(j.large, at, at+1)
	return f
}

// createLarge adds a free large file. A full disk is not a failure, because a large file that is in
// use will eventually be released.
func (j *Journal) createLarge(t *task.Task) error {
	err := j.addLarge(t, j.largeWanted())
	if isFull(err) {
		j.noSpace = true
		return nil
	}
	return err
}

// takeLarge puts a large file at the front of j.ready. size is the size of the frame to be written
// plus the end frame.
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
		f, err = j.createDurable(t, withMargin(size))
		if err != nil && !isFull(err) {
			return err
		}
		if f == nil {
			// A timeout just triggers the retry.
			_ = j.files.Wait(t, t.Now().Plus(fileRetryInterval), "disk space for a large journal file")
		}
		if j.failed != nil {
			return j.failed
		}
	}
	j.ready = slices.Insert(j.ready, 0, f)
	return nil
}
