package index

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"odradek/core/assert"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/log/internal/fileio"
	"odradek/core/task"
)

// pendingMax is how many bytes of entries an index keeps before it writes them
// to its file: one write for about 2 MiB of log.
const pendingMax = 4096

// Index is a file of entries of one size, sorted, that is only appended to and
// cut: the common half of the offset index and the time index.
//
//	| entry 0 | entry 1 |  ...  | entry stored-1 | pending: in memory only |
//
// It is looked into where it lies: one block of it is kept, as lookups of one
// reader come close to each other.
type Index struct {
	disk      env.Disk
	Name      string
	entrySize int
	// file is open while it has entries that are not durable, or somebody looks into
	// it: see rest.
	file env.File
	// readers are tasks that wait for the disk to read the file.
	readers int
	// optional is set for an index whose file is made with its first entry, Exists when there
	// is a file, and Created until the directory durably has its name.
	optional, Exists, Created bool
	// kept is set when the file is about to lose its name: it stays open until close.
	kept bool
	// Suspect is set when the file was found to be missing, short or wrong: see rebuildSoon.
	Suspect bool
	// stored is how many entries the file has, pending what follows them.
	stored  int
	pending []byte
	// synced is how many entries are known durable, -1 while the file's length
	// is not.
	synced int
	// cache is a block of the file from entry cachedFrom on.
	cache      []byte
	cachedFrom int
	cached     int
}

// indexBlockBytes is how much of an index is read and kept at a time: whole
// entries of both kinds.
const indexBlockBytes = 4080

// Count returns the number of entries, including the pending ones.
func (x *Index) Count() int { return x.stored + len(x.pending)/x.entrySize }

// append adds an entry, in memory at first. An error of the file is not lost:
// what could not be stored stays pending, and the next sync reports it.
func (x *Index) append(entry []byte) {
	assert.That(len(entry) == x.entrySize, "an index entry has the size of its index")
	x.pending = append(x.pending, entry...)
	if len(x.pending) >= pendingMax {
		_ = x.store() // see above
	}
}

// Create makes the file, empty.
func (x *Index) Create() (err error) {
	if x.file, err = x.disk.Create(x.Name); err != nil {
		return err
	}
	return x.CloseIfIdle()
}

// CloseIfIdle closes the file unless somebody needs it to be open. A process may have some
// thousand files open, and a broker many thousand partitions to which nothing comes:
// each takes one of them, that of its log, not three.
func (x *Index) CloseIfIdle() error {
	if x.kept || x.readers > 0 || x.stored != x.synced {
		return nil
	}
	return x.Close()
}

// KeepOpen has the file open until close, for those who still read it when its name is
// gone or means another one.
func (x *Index) KeepOpen() error {
	x.kept = true
	if err := x.open(); !errors.Is(err, env.ErrNotExist) {
		return err
	}
	return nil // readers get zeros
}

// store writes what is pending to the file. What a full disk has taken of it is cut off again:
// the entries may change before there is room, and recovery knows an index by its length.
func (x *Index) store() error {
	if len(x.pending) == 0 {
		return nil
	}
	if err := x.openToWrite(); err != nil {
		return err
	}
	at := x.StoredBytes()
	if err := x.file.WriteAt(x.pending, kafka.Position(at)); err != nil {
		x.synced = -1
		return fmt.Errorf("write %s: %w", x.Name, cmp.Or(x.file.Truncate(at), err))
	}
	x.stored += len(x.pending) / x.entrySize
	x.pending = x.pending[:0]
	return nil
}

// open opens the file if it is not open.
func (x *Index) open() (err error) {
	if x.file != nil {
		return nil
	}
	x.file, err = x.disk.Open(x.Name)
	x.Exists = err == nil
	return err
}

// openToWrite is like open, but creates a missing file. Lost entries then read as zeros.
func (x *Index) openToWrite() error {
	err := x.open()
	if errors.Is(err, env.ErrNotExist) {
		x.file, err = x.disk.Create(x.Name)
		x.Exists, x.Created = err == nil, err == nil && x.optional
		x.Suspect = x.Suspect || x.stored > 0
	}
	return err
}

// Replace discards all entries, and writes the given ones. No task may be reading the file.
func (x *Index) Replace(entries []byte) error {
	_ = x.Close() // the name may mean another file, or none
	if err := x.openToWrite(); err != nil {
		return err
	}
	x.stored, x.synced, x.pending, x.Suspect = 0, -1, entries, false
	x.DropCache()
	if err := x.file.Truncate(0); err != nil {
		return err
	}
	_ = x.store() // as in append
	return nil
}

// Sync makes every entry durable. Entries that a full disk has no room for stay
// pending: recovery makes an index again that is too short.
func (x *Index) Sync(t *task.Task) error {
	if err := x.store(); err != nil && !errors.Is(err, env.ErrNoSpace) {
		return err
	}
	if len(x.pending) == 0 {
		x.pending = nil // an idle or closed segment keeps no buffer
	}
	stored := x.stored
	if stored == x.synced {
		return x.CloseIfIdle()
	}
	if err := x.openToWrite(); err != nil {
		return err
	}
	if err := x.file.Sync(t); err != nil {
		return fmt.Errorf("sync %s: %w", x.Name, err)
	}
	x.synced = min(stored, x.stored)
	return x.CloseIfIdle()
}

// DiscardPending drops what is pending, and reports whether there was anything.
func (x *Index) DiscardPending() bool {
	forgets := len(x.pending) > 0
	x.pending = x.pending[:0]
	return forgets
}

// entry returns entry i, valid until the next call. With a nil task it does
// not wait: env.ErrCold when the file is not in memory.
func (x *Index) entry(t *task.Task, i int) ([]byte, error) {
	assert.That(i >= 0 && i < x.Count(), "the index entry exists")
	if i >= x.stored {
		at := (i - x.stored) * x.entrySize
		return x.pending[at : at+x.entrySize], nil
	}
	if !x.isCached(i) {
		if err := x.fill(t, i); err != nil {
			return nil, err
		}
	}
	at := (i - x.cachedFrom) * x.entrySize
	return x.cache[at : at+x.entrySize], nil
}

func (x *Index) isCached(i int) bool { return i >= x.cachedFrom && i < x.cachedFrom+x.cached }

// fill reads the block that entry i is in. What the file lacks reads as zeros, which are detected
// like any other corrupt entry.
func (x *Index) fill(t *task.Task, i int) error {
	if err := x.open(); err != nil && !errors.Is(err, env.ErrNotExist) {
		return err
	}
	perBlock := indexBlockBytes / x.entrySize
	from := i - i%perBlock
	want := min(perBlock, x.stored-from)
	block := slices.Grow(x.cache[:0], want*x.entrySize)[:want*x.entrySize]
	x.DropCache() // the read may wait, and owns the block until it ends
	at := kafka.Position(from * x.entrySize)
	n, err := x.read(t, block, at)
	if err != nil {
		return err
	}
	if n < len(block) {
		clear(block[n:])
		x.Suspect = true
	}
	x.cache, x.cachedFrom, x.cached = block, from, want
	return nil
}

// DropCache frees the cached block.
func (x *Index) DropCache() { x.cache, x.cached = nil, 0 }

// read reads from the file, which stays open meanwhile.
func (x *Index) read(t *task.Task, p []byte, at kafka.Position) (int, error) {
	if x.file == nil {
		return 0, nil
	}
	x.readers++
	defer func() { x.readers-- }()
	return fileio.ReadAt(t, x.file, p, at)
}

// search finds the first entry for which reached is true, count() if none is.
func (x *Index) search(t *task.Task, reached func(entry []byte) bool) (int, error) {
	low, high := 0, x.Count()
	for low < high {
		middle := (low + high) / 2
		entry, err := x.entry(t, middle)
		if err != nil {
			return 0, err
		}
		if reached(entry) {
			high = middle
		} else {
			low = middle + 1
		}
	}
	return low, x.CloseIfIdle()
}

// TruncateEntries keeps the first n entries.
func (x *Index) TruncateEntries(n int) error {
	assert.That(n <= x.Count(), "truncation does not grow an index")
	if n >= x.stored {
		x.pending = x.pending[:(n-x.stored)*x.entrySize]
		return nil
	}
	if err := x.openToWrite(); err != nil {
		return err
	}
	x.pending = x.pending[:0]
	x.stored, x.synced, x.cached = n, -1, 0
	return x.file.Truncate(int64(n) * int64(x.entrySize))
}

// Close gives the file up.
func (x *Index) Close() error {
	if x.file == nil {
		return nil
	}
	file := x.file
	x.file = nil
	return file.Close()
}

// Restore sets the number of entries that the file has, all of them durable.
func (x *Index) Restore(entries int) { x.stored, x.synced = entries, entries }

// StoredBytes returns the expected size of the file.
func (x *Index) StoredBytes() int64 { return int64(x.stored) * int64(x.entrySize) }

// PendingBytes returns a copy of the entries that are not in the file yet.
func (x *Index) PendingBytes() []byte { return slices.Clone(x.pending) }

// Durable returns the number of synced entries, or a negative number if that is unknown.
func (x *Index) Durable() int { return x.synced }

// IsUnsynced reports whether the file is open and has changes that are not durable.
func (x *Index) IsUnsynced() bool { return x.file != nil && x.stored != x.synced }

// IsBeingRead reports whether a task is blocked in a read of the file.
func (x *Index) IsBeingRead() bool { return x.readers > 0 }

// AllowClose reverts KeepOpen.
func (x *Index) AllowClose() {
	x.kept = false
	_ = x.CloseIfIdle() // it closes only a durable file
}

// OpenAndTrim opens or creates the file during recovery, and truncates it to the restored entries.
// It reports whether the file has fewer than those.
func (x *Index) OpenAndTrim() (short bool, err error) {
	if x.file, err = fileio.OpenOrCreate(x.disk, x.Name); err != nil {
		return false, err
	}
	return x.trim()
}

func (x *Index) trim() (short bool, err error) {
	want := x.StoredBytes()
	if x.file.Size() > want {
		return false, x.file.Truncate(want)
	}
	return x.file.Size() < want, nil
}

// SyncStored makes an open file durable as it is. Pending entries are left to the next checkpoint.
func (x *Index) SyncStored(t *task.Task) error {
	const inFlight = -2 // any change other than an append overwrites it
	stored := x.stored
	if x.file == nil || stored == x.synced {
		return nil
	}
	x.synced = inFlight
	if err := x.file.Sync(t); err != nil {
		return fmt.Errorf("sync %s: %w", x.Name, err)
	}
	if x.synced == inFlight {
		x.synced = stored
	}
	return nil
}
