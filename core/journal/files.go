package journal

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"odradek/core/assert"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
)

// directory is the journals' subdirectory of the log directory.
const directory = "journal"

// journalFile is a preallocated journal file. It moves from Journal.ready to Journal.current to
// Journal.used. Once no log needs its entries, it is released and becomes ready again.
type journalFile struct {
	file env.File
	name string
	// number is the number in the file name, from 1.
	number uint32
	size   int64
	// generation numbers the uses of a shard's files, from 1 in each run.
	generation uint64
	// position is the byte position of the next frame.
	position int64
	// lost is set if the file was deleted or resized by another program, so it cannot be recycled.
	lost bool
}

// left returns the space that remains for frames. The last block is reserved for the end frame,
// without which replay could not detect a missing next file.
func (f *journalFile) left() int64 { return f.size - f.position - env.BlockSize }

// fileName returns the name of a shard's nth file. Files are ordered by generation, not by n.
func fileName(shard uint32, n int) string {
	return fmt.Sprintf("%s/%d-%d", directory, shard, n)
}

// parseFileName is the inverse of fileName, for a name without the directory.
func parseFileName(name string) (shard uint32, n int, ok bool) {
	left, right, found := strings.Cut(name, "-")
	if !found {
		return 0, 0, false
	}
	s, err := strconv.ParseUint(left, 10, 31)
	if err != nil {
		return 0, 0, false
	}
	number, err := strconv.ParseUint(right, 10, 31)
	return uint32(s), int(number), err == nil
}

// openFiles reuses the shard's files from earlier runs, whose contents Begin has made obsolete. It
// creates more files until there are filesMin.
func (j *Journal) openFiles(t *task.Task) error {
	entries, err := j.disk.List(directory)
	if err != nil {
		return err
	}
	for _, entry := range entries {
		shard, n, ok := parseFileName(entry.Name)
		if !ok || shard != j.shard {
			continue
		}
		j.lastFileNumber = max(j.lastFileNumber, n)
		if err := j.reuseFile(n, entry.Size); err != nil {
			return err
		}
	}
	for len(j.ready) < filesMin {
		f, err := j.createFile(t, j.options.FileBytes)
		if err != nil {
			return err
		}
		j.ready = append(j.ready, f)
	}
	if err := j.disk.SyncDir(t, directory); err != nil {
		return err
	}
	j.use(j.ready[0])
	return nil
}

func (j *Journal) reuseFile(n int, size int64) error {
	name := fileName(j.shard, n)
	if size != j.options.FileBytes || len(j.ready) == j.options.FilesMax {
		return j.disk.Remove(name)
	}
	file, err := j.disk.Open(name)
	if err != nil {
		return err
	}
	j.ready = append(j.ready, &journalFile{file: file, name: name, number: uint32(n), size: size})
	return nil
}

// addFile creates a file and adds it to j.ready. The file's directory entry is made durable first:
// the committer may use the file at once, and a power loss must not lose acknowledged entries.
func (j *Journal) addFile(t *task.Task) error {
	f, err := j.createDurable(t, j.options.FileBytes)
	if err == nil {
		j.ready = append(j.ready, f)
	}
	return err
}

// createDurable creates a file whose size and directory entry are durable. A failed directory sync
// is reported as ErrIO, so that callers do not retry it as a full disk.
func (j *Journal) createDurable(t *task.Task, size int64) (*journalFile, error) {
	f, err := j.createFile(t, size)
	if err != nil {
		return nil, err
	}
	if err := j.disk.SyncDir(t, directory); err != nil {
		return nil, fmt.Errorf("%w: %w", env.ErrIO, err)
	}
	return f, nil
}

// isFull reports whether err is a full disk, which is retriable, and not an I/O failure.
func isFull(err error) bool {
	return errors.Is(err, env.ErrNoSpace) && !errors.Is(err, env.ErrIO)
}

// createFile creates a file and makes its size durable. The caller must sync the directory.
func (j *Journal) createFile(t *task.Task, size int64) (*journalFile, error) {
	j.lastFileNumber++
	number := uint32(j.lastFileNumber) // j.lastFileNumber may change while this task blocks
	name := fileName(j.shard, j.lastFileNumber)
	file, err := j.disk.Create(name)
	if err != nil {
		return nil, err
	}
	err = file.Preallocate(size)
	if err != nil {
		_ = file.Close()        // the file is discarded, so errors do not matter
		_ = j.disk.Remove(name) // the next startup removes a leftover of the wrong size
		return nil, err
	}
	if err := file.Sync(t); err != nil {
		return nil, err
	}
	return &journalFile{file: file, name: name, number: number, size: size}, nil
}

// fileRetryInterval is how long the committer waits for a file to be released before it creates
// one. It is also the retry interval on a full disk.
const fileRetryInterval = 100 * time.Millisecond

// use makes the first ready file the current one.
func (j *Journal) use(f *journalFile) {
	assert.That(f == j.ready[0], "files are used in the order in which they became ready")
	copy(j.ready, j.ready[1:])
	j.ready = j.ready[:len(j.ready)-1]
	j.generation++
	f.generation, f.position = j.generation, 0
	j.current = f
	if f.lost {
		j.corruptUpTo = f.generation
	}
}

// advance rolls to the next file, waiting for one if necessary. size and first are the size and
// first sequence of the frame to be written.
func (j *Journal) advance(t *task.Task, size int64, first Sequence) error {
	if size+env.BlockSize > j.options.FileBytes {
		if err := j.takeLarge(t, size+env.BlockSize); err != nil {
			return err
		}
	}
	for len(j.ready) == 0 {
		if err := j.awaitFile(t); err != nil {
			return err
		}
	}
	if err := j.writeEndFrame(t, j.ready[0], first); err != nil {
		return err
	}
	j.used = append(j.used, j.current)
	j.use(j.ready[0])
	j.janitor.Broadcast()
	return nil
}

// awaitFile waits briefly for a file to be released, and otherwise creates one.
//
// It cannot wait indefinitely, because the janitor task, which releases files, may itself be
// waiting for this commit, directly or through another task. That happens if entries that are
// appended without calling Ready, such as State and LogStart, have used up the reserved space.
// Exceeding FilesMax is better than a deadlock. Data entries never cause this, because Ready must
// admit them first.
func (j *Journal) awaitFile(t *task.Task) error {
	j.janitor.Broadcast()
	deadline := t.Now().Plus(fileRetryInterval)
	for len(j.ready) == 0 && j.failed == nil && !j.releasing {
		if j.files.Wait(t, deadline, "a journal file to be released") != nil {
			break
		}
	}
	if len(j.ready) > 0 || j.failed != nil {
		return j.failed
	}
	err := j.addFile(t)
	if err == nil || !isFull(err) {
		return err
	}
	// A timeout just triggers the retry.
	_ = j.files.Wait(t, t.Now().Plus(fileRetryInterval), "disk space for a journal file")
	return j.failed
}

// oldest returns the lowest generation that replay needs.
func (j *Journal) oldest() uint64 {
	if len(j.used) > 0 {
		return j.used[0].generation
	}
	return j.current.generation
}

// janitorLoop creates and releases files, and runs requested checkpoints. It checkpoints one log at
// a time to limit the effect on commit latency.
func (j *Journal) janitorLoop(t *task.Task) {
	for j.failed == nil {
		var err error
		switch {
		case j.mustGrow():
			err = j.grow(t)
		case j.mustCreateLarge():
			err = j.createLarge(t)
		case j.mustRelease() && (len(j.checkpointQueue) == 0 || j.lowOnSpace()):
			// If appends are about to block, release a file before running requested checkpoints. Otherwise
			// logs that roll segments frequently could request so many checkpoints that no file would ever
			// be released.
			err = j.releaseOldest(t)
		case j.mustRoll() || j.mustLeaveCurrent() && len(j.ready) > 0:
			j.rollNext = true
			j.stage(&Entry{Kind: Nothing})
		case len(j.checkpointQueue) > 0:
			err = j.runRequestedCheckpoint(t)
			t.Pace(1)
		case j.mustShrink():
			err = j.shrink(t)
		case j.noSpace:
			// Retry after a while: the disk may have space again, and there may be no file to release.
			if j.janitor.Wait(t, t.Now().Plus(fileRetryInterval), "disk space for a journal file") != nil {
				j.noSpace = false
			}
		case j.isCheckpointDue():
			err = j.checkpoint(t, j.writers.first)
			t.Pace(1)
		default:
			// A wait without a deadline cannot fail.
			_ = j.janitor.Wait(t, kafka.Never, "a journal file to fill")
		}
		if isFull(err) {
			// A checkpoint failed because the disk is full, so some of the log's batches exist only in the
			// journal and in memory. Wait, then retry the checkpoint.
			_ = j.janitor.Wait(t, t.Now().Plus(fileRetryInterval), "disk space for a log checkpoint")
		} else if err != nil {
			j.Fail(err)
		}
	}
}

func (j *Journal) runRequestedCheckpoint(t *task.Task) error {
	w := j.checkpointQueue[0]
	j.checkpointQueue[0] = nil
	j.checkpointQueue = j.checkpointQueue[1:]
	w.checkpointRequested = false
	if w.owner == nil {
		return nil
	}
	err := w.owner.Checkpoint(t)
	if isFull(err) {
		w.RequestCheckpoint()
	}
	return err
}

// grow creates another file. On a full disk it sets noSpace instead, and the journal continues by
// reusing released files.
func (j *Journal) grow(t *task.Task) error {
	err := j.addFile(t)
	if isFull(err) {
		j.noSpace = true
		return nil
	}
	if err != nil {
		return fmt.Errorf("create a journal file for shard %d: %w", j.shard, err)
	}
	j.files.Broadcast()
	return nil
}

// releaseOldest releases the oldest used file, after checkpointing every log that may need it.
func (j *Journal) releaseOldest(t *task.Task) error {
	f := j.used[0]
	began := t.Now()
	for w := j.writers.first; w != nil && w.generation <= f.generation; w = j.writers.first {
		if err := j.checkpointFirst(t, f.generation, began); err != nil {
			return err
		}
		if j.failed != nil {
			return nil
		}
		assert.That(j.writers.first != w || w.generation > f.generation,
			"a checkpointed log needs no older journal file")
		if j.mustGrow() {
			if err := j.grow(t); err != nil {
				return err
			}
		}
		t.Yield()
	}
	j.releasing = true
	defer func() { j.releasing = false }()
	j.files.Broadcast()
	// The States must be durable before a frame records the release, and that frame must be durable
	// before the file is overwritten. Await fails only if the journal has already recorded a failure.
	if err := j.Await(t, j.appended, kafka.Never); err != nil {
		return nil
	}
	copy(j.used, j.used[1:])
	j.used = j.used[:len(j.used)-1]
	if err := j.Await(t, j.stage(&Entry{Kind: Nothing}), kafka.Never); err != nil {
		return nil
	}
	if err := j.recycle(f); err != nil {
		return err
	}
	if j.freeBytes(j.rejectedBytes) >= j.stagedBytes+j.rejectedBytes+j.reserve() {
		j.rejectedBytes = 0
	}
	j.noSpace = false
	j.files.Broadcast()
	return nil
}

// recycle makes a released file ready again, or removes it if there are too many. A power loss may
// undo the removal, but replay ignores the file because of its generation.
func (j *Journal) recycle(f *journalFile) error {
	if f.lost {
		return j.remove(f)
	}
	if f.size == j.options.FileBytes && j.filesTotal() < j.filesMax()+filesSpare {
		f.generation, f.position = 0, 0
		j.ready = append(j.ready, f)
		return nil
	}
	if f.size > j.options.FileBytes {
		return j.recycleLarge(f)
	}
	return j.remove(f)
}

func (j *Journal) remove(f *journalFile) error {
	if err := errors.Join(f.file.Close(), removeIfExists(j.disk, f.name)); err != nil {
		return fmt.Errorf("remove %s: %w", f.name, err)
	}
	return nil
}

func (j *Journal) closeFiles() {
	files := append(append([]*journalFile{j.current}, j.used...), j.ready...)
	files = append(files, j.large...)
	for _, f := range files {
		_ = f.file.Close() // all writes are already durable
	}
}
