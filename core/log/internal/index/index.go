package index

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"odradek/core/assert"
	"odradek/core/env"
	"odradek/core/internal/fileio"
	"odradek/core/kafka"
	"odradek/core/task"
)

// pendingMax is the size in bytes at which pending entries are written: one write for about 2 MiB
// of batches.
const pendingMax = 4096

// Index is a sorted file of fixed-size entries, which is only appended to and truncated. It is the
// common part of Offsets, Times and Transactions.
//
//	| entry 0 | entry 1 |  ...  | entry stored-1 | pending: in memory only |
//
// Lookups search the file directly. One block is cached, because a reader's consecutive lookups are
// close together.
type Index struct {
	disk      env.Disk
	Name      string
	entrySize int
	// file is open while it has unsynced entries or is being read: see CloseIfIdle.
	file env.File
	// readers counts the tasks that are blocked in a read of the file.
	readers int
	// optional is set if the file is created only with the first entry. Exists is set if the file is
	// known to exist. Created is set from the creation of an optional file until its directory is
	// synced.
	optional, Exists, Created bool
	// kept is set if the file is about to be removed or replaced, and so must stay open until Close.
	kept bool
	// Suspect is set if the file was found missing, short or corrupt. The log then rebuilds it.
	Suspect bool
	// stored is the number of entries in the file, and pending has the later ones.
	stored  int
	pending []byte
	// synced is the number of durable entries, or negative while the file's length is not durable.
	// Invariant: synced <= stored.
	synced int
	// cache holds cached entries of the file, starting with entry cachedFrom.
	cache      []byte
	cachedFrom int
	cached     int
}

// indexBlockBytes is the size of a cached block. It is a multiple of all three entry sizes.
const indexBlockBytes = 4080

// Count returns the number of entries, including the pending ones.
func (x *Index) Count() int { return x.stored + len(x.pending)/x.entrySize }

// append adds a pending entry, and writes the pending entries if there are enough.
func (x *Index) append(entry []byte) {
	assert.That(len(entry) == x.entrySize, "an index entry has the size of its index")
	x.pending = append(x.pending, entry...)
	if len(x.pending) >= pendingMax {
		_ = x.store() // after an error the entries stay pending, and Sync retries
	}
}

// StoresAtNextEntry reports whether adding an entry will write the pending ones.
func (x *Index) StoresAtNextEntry() bool { return len(x.pending)+x.entrySize >= pendingMax }

// Create creates the empty file.
func (x *Index) Create() (err error) {
	if x.file, err = x.disk.Create(x.Name); err != nil {
		return err
	}
	return x.CloseIfIdle()
}

// CloseIfIdle closes the file unless it is unsynced, kept or being read. An idle partition then
// needs one descriptor instead of three, which matters with many thousands of partitions.
func (x *Index) CloseIfIdle() error {
	if x.kept || x.readers > 0 || x.stored != x.synced {
		return nil
	}
	return x.Close()
}

// KeepOpen keeps the file open until Close, so that it stays readable after it is removed or
// replaced.
func (x *Index) KeepOpen() error {
	x.kept = true
	if err := x.open(); !errors.Is(err, env.ErrNotExist) {
		return err
	}
	return nil // the entries of a missing file read as zeros
}

// store writes the pending entries. After a failed write it truncates the file to its previous
// length. Leftover bytes could pass for valid entries, because recovery validates an index only by
// its length, and the pending entries may change before the retry.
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

// openToWrite is like open, but creates the file if it is missing. The entries that were lost with
// the old file then read as zeros.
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
	_ = x.Close() // the file may have been replaced or removed
	if err := x.openToWrite(); err != nil {
		return err
	}
	x.stored, x.synced, x.pending, x.Suspect = 0, -1, entries, false
	x.DropCache()
	if err := x.file.Truncate(0); err != nil {
		return err
	}
	_ = x.store() // after an error the entries stay pending, and Sync retries
	return nil
}

// Sync makes all entries durable. On a full disk they stay pending, which is safe because recovery
// rebuilds a short index.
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

// DiscardPending drops the pending entries, and reports whether there were any.
func (x *Index) DiscardPending() bool {
	had := len(x.pending) > 0
	x.pending = x.pending[:0]
	return had
}

// entry returns entry i, which is valid until the next call. With a nil task it returns env.ErrCold
// instead of blocking.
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

// fill caches the block that contains entry i. Entries that are unreadable or beyond the end of the
// file read as zeros, which are detected like any other corrupt entry.
func (x *Index) fill(t *task.Task, i int) error {
	if err := x.open(); err != nil && !errors.Is(err, env.ErrNotExist) {
		return err
	}
	perBlock := indexBlockBytes / x.entrySize
	from := i - i%perBlock
	want := min(perBlock, x.stored-from)
	block := slices.Grow(x.cache[:0], want*x.entrySize)[:want*x.entrySize]
	x.DropCache() // the read reuses the cache's buffer and may block, so other tasks must not use it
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

// read reads from the file, which stays open meanwhile. An unreadable range has no bytes.
func (x *Index) read(t *task.Task, p []byte, at kafka.Position) (int, error) {
	if x.file == nil {
		return 0, nil
	}
	x.readers++
	defer func() { x.readers-- }()
	file := x.file
	var n int
	err := fileio.Reread(func() (err error) {
		n, err = fileio.ReadAt(t, file, p, at)
		return err
	})
	if errors.Is(err, env.ErrIO) {
		return 0, nil
	}
	return n, err
}

// search returns the index of the first entry for which reached is true, or Count.
func (x *Index) search(t *task.Task, reached func(entry []byte) bool) (int, error) {
	low, high := 0, x.Count()
	first, last := x.cachedFrom, x.cachedFrom+x.cached-1
	for low < high {
		middle := (low + high) / 2
		// Try the ends of the cached block first. A search that ends within it then reads nothing.
		if first <= last && low <= first && first < high {
			middle = first
		} else if first <= last && low <= last && last < high {
			middle = last
		}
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

// Close closes the file if it is open.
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
	_ = x.CloseIfIdle() // the file is closed only if it is synced, so an error loses no data
}

// OpenAndTrim opens or creates the file during recovery, and truncates it to the number of entries
// that Restore has set. It reports whether the file has fewer entries than that.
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

// SyncStored syncs the file if it is open. It leaves the pending entries to the next checkpoint.
func (x *Index) SyncStored(t *task.Task) error {
	const inFlight = -2 // marks synced, to detect a truncation or failed write during the sync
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
