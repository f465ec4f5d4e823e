package log

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"odradek/core/assert"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
)

// pendingMax is how many bytes of entries an index keeps before it writes them
// to its file: one write for about 2 MiB of log.
const pendingMax = 4096

// index is a file of entries of one size, sorted, that is only appended to and
// cut: the common half of the offset index and the time index.
//
//	| entry 0 | entry 1 |  ...  | entry stored-1 | pending: in memory only |
//
// It is looked into where it lies: one block of it is kept, as lookups of one
// reader come close to each other.
type index struct {
	disk      env.Disk
	name      string
	entrySize int
	// file is open while it has entries that are not durable, or somebody looks into
	// it: see rest.
	file env.File
	// readers are tasks that wait for the disk to read the file.
	readers int
	// optional is set for an index whose file is made with its first entry, exists when there
	// is a file, and created until the directory durably has its name.
	optional, exists, created bool
	// kept is set when the file is about to lose its name: it stays open until close.
	kept bool
	// suspect is set when the file was found to be missing, short or wrong: see rebuildSoon.
	suspect bool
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

func (x *index) count() int { return x.stored + len(x.pending)/x.entrySize }

// append adds an entry, in memory at first. An error of the file is not lost:
// what could not be stored stays pending, and the next sync reports it.
func (x *index) append(entry []byte) {
	assert.That(len(entry) == x.entrySize, "an index entry has the size of its index")
	x.pending = append(x.pending, entry...)
	if len(x.pending) >= pendingMax {
		_ = x.store() // see above
	}
}

// create makes the file, empty.
func (x *index) create() (err error) {
	if x.file, err = x.disk.Create(x.name); err != nil {
		return err
	}
	return x.rest()
}

// rest closes the file unless somebody needs it to be open. A process may have some
// thousand files open, and a broker many thousand partitions to which nothing comes:
// each takes one of them, that of its log, not three.
func (x *index) rest() error {
	if x.kept || x.readers > 0 || x.stored != x.synced {
		return nil
	}
	return x.close()
}

// keep has the file open until close, for those who still read it when its name is
// gone or means another one.
func (x *index) keep() error {
	x.kept = true
	if err := x.open(); !errors.Is(err, env.ErrNotExist) {
		return err
	}
	return nil // readers get zeros
}

// store writes what is pending to the file. What a full disk has taken of it is cut off again:
// the entries may change before there is room, and recovery knows an index by its length.
func (x *index) store() error {
	if len(x.pending) == 0 {
		return nil
	}
	if err := x.openToWrite(); err != nil {
		return err
	}
	at := int64(x.stored) * int64(x.entrySize)
	if err := x.file.WriteAt(x.pending, kafka.Position(at)); err != nil {
		x.synced = -1
		return fmt.Errorf("write %s: %w", x.name, cmp.Or(x.file.Truncate(at), err))
	}
	x.stored += len(x.pending) / x.entrySize
	x.pending = x.pending[:0]
	return nil
}

// open opens the file if it is not open.
func (x *index) open() (err error) {
	if x.file != nil {
		return nil
	}
	x.file, err = x.disk.Open(x.name)
	x.exists = err == nil
	return err
}

// openToWrite is like open, but creates a missing file. Lost entries then read as zeros.
func (x *index) openToWrite() error {
	err := x.open()
	if errors.Is(err, env.ErrNotExist) {
		x.file, err = x.disk.Create(x.name)
		x.exists, x.created = err == nil, err == nil && x.optional
		x.suspect = x.suspect || x.stored > 0
	}
	return err
}

// replace discards all entries, and writes the given ones. No task may be reading the file.
func (x *index) replace(entries []byte) error {
	_ = x.close() // the name may mean another file, or none
	if err := x.openToWrite(); err != nil {
		return err
	}
	x.stored, x.synced, x.pending, x.suspect = 0, -1, entries, false
	x.dropCache()
	if err := x.file.Truncate(0); err != nil {
		return err
	}
	_ = x.store() // as in append
	return nil
}

// sync makes every entry durable. Entries that a full disk has no room for stay
// pending: recovery makes an index again that is too short.
func (x *index) sync(t *task.Task) error {
	if err := x.store(); err != nil && !errors.Is(err, env.ErrNoSpace) {
		return err
	}
	if len(x.pending) == 0 {
		x.pending = nil // an idle or closed segment keeps no buffer
	}
	stored := x.stored
	if stored == x.synced {
		return x.rest()
	}
	if err := x.openToWrite(); err != nil {
		return err
	}
	if err := x.file.Sync(t); err != nil {
		return fmt.Errorf("sync %s: %w", x.name, err)
	}
	x.synced = min(stored, x.stored)
	return x.rest()
}

// forgetUnstored drops what is pending, and reports whether there was anything.
func (x *index) forgetUnstored() bool {
	forgets := len(x.pending) > 0
	x.pending = x.pending[:0]
	return forgets
}

// entry returns entry i, valid until the next call. With a nil task it does
// not wait: env.ErrCold when the file is not in memory.
func (x *index) entry(t *task.Task, i int) ([]byte, error) {
	assert.That(i >= 0 && i < x.count(), "the index entry exists")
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

func (x *index) isCached(i int) bool { return i >= x.cachedFrom && i < x.cachedFrom+x.cached }

// fill reads the block that entry i is in. What the file lacks reads as zeros, which are detected
// like any other corrupt entry.
func (x *index) fill(t *task.Task, i int) error {
	if err := x.open(); err != nil && !errors.Is(err, env.ErrNotExist) {
		return err
	}
	perBlock := indexBlockBytes / x.entrySize
	from := i - i%perBlock
	want := min(perBlock, x.stored-from)
	block := slices.Grow(x.cache[:0], want*x.entrySize)[:want*x.entrySize]
	x.dropCache() // the read may wait, and owns the block until it ends
	at := kafka.Position(from * x.entrySize)
	n, err := x.read(t, block, at)
	if err != nil {
		return err
	}
	if n < len(block) {
		clear(block[n:])
		x.suspect = true
	}
	x.cache, x.cachedFrom, x.cached = block, from, want
	return nil
}

func (x *index) dropCache() { x.cache, x.cached = nil, 0 }

// read reads from the file, which stays open meanwhile.
func (x *index) read(t *task.Task, p []byte, at kafka.Position) (int, error) {
	if x.file == nil {
		return 0, nil
	}
	x.readers++
	defer func() { x.readers-- }()
	return readFile(t, x.file, p, at)
}

// search finds the first entry for which reached is true, count() if none is.
func (x *index) search(t *task.Task, reached func(entry []byte) bool) (int, error) {
	low, high := 0, x.count()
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
	return low, x.rest()
}

// truncate keeps the first n entries.
func (x *index) truncate(n int) error {
	assert.That(n <= x.count(), "truncation does not grow an index")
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

// close gives the file up.
func (x *index) close() error {
	if x.file == nil {
		return nil
	}
	file := x.file
	x.file = nil
	return file.Close()
}

// readFile reads, waiting when there is a task.
func readFile(t *task.Task, file env.File, p []byte, at kafka.Position) (int, error) {
	if t != nil {
		return file.ReadAt(t, p, at)
	}
	n, err := file.ReadNow(p, at)
	if isCold(err) {
		return 0, &coldError{file, at, len(p)}
	}
	return n, err
}

// coldError is env.ErrCold, and what would have to be read first.
type coldError struct {
	file     env.File
	position kafka.Position
	length   int
}

// Error implements error.
func (e *coldError) Error() string { return e.file.Name() + ": " + env.ErrCold.Error() }

// Unwrap makes it an env.ErrCold.
func (e *coldError) Unwrap() error { return env.ErrCold }
