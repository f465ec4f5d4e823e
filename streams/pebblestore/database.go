package pebblestore

import (
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"sync"
	"time"

	"github.com/cockroachdb/pebble/v2"

	"odradek/streams/state"
)

const (
	// flushInterval keeps the checkpoints on disk recent when there are few writes.
	flushInterval = time.Minute
	// nodeBytes slightly overestimates a memtable's overhead per entry.
	nodeBytes = 48
	// idleIteratorsMax covers nested scans and a few concurrent queries.
	idleIteratorsMax = 8
)

// database is the Pebble database that the stores of one state directory share.
type database struct {
	db            *pebble.DB
	dir           string
	logger        *slog.Logger
	memtableBytes int
	stores        int // guarded by backend.mutex

	failOnce sync.Once
	failed   chan struct{} // closed once failure is set
	failure  error

	mutex          sync.Mutex
	version        int        // number of applied batches
	idle           []iterator // reusable iterators of the current version
	unflushedBytes int
	unflushedSince time.Time
	flushed        <-chan struct{} // closed when the latest flush is done
}

// iterator is a Pebble iterator that is reused until the next write, because opening one costs more
// than a seek.
type iterator struct {
	*pebble.Iterator
	version      int
	lower, upper []byte // buffers for keys
}

func (d *database) takeIterator() (iterator, error) {
	d.mutex.Lock()
	defer d.mutex.Unlock()
	if n := len(d.idle) - 1; n >= 0 {
		it := d.idle[n]
		d.idle = d.idle[:n]
		return it, nil
	}
	it, err := d.db.NewIter(&pebble.IterOptions{UseL6Filters: true})
	return iterator{Iterator: it, version: d.version}, err
}

// returnIterator keeps an iterator for reuse, or closes it. An iterator error fails the database.
func (d *database) returnIterator(it iterator) {
	d.mutex.Lock()
	defer d.mutex.Unlock()
	if it.Error() == nil && it.version == d.version && len(d.idle) < idleIteratorsMax {
		d.idle = append(d.idle, it)
		return
	}
	d.fail(it.Error())
	d.fail(it.Close())
}

func (d *database) closeIdleIterators() {
	for _, it := range d.idle {
		d.fail(it.Close())
	}
	d.idle = d.idle[:0]
}

// apply commits and closes a batch. At most one memtable is being flushed while
// the next one fills.
func (d *database) apply(batch *pebble.Batch) error {
	d.mutex.Lock()
	defer d.mutex.Unlock()
	defer batch.Close()
	d.version++
	d.closeIdleIterators()
	size := batch.Len() + nodeBytes*int(batch.Count())
	if d.unflushedBytes+size > d.memtableBytes || time.Since(d.unflushedSince) > flushInterval {
		d.startFlush()
	}
	if d.err() == nil {
		d.fail(batch.Commit(pebble.NoSync))
		d.unflushedBytes += size
	}
	return d.err()
}

// flush makes all applied batches durable.
func (d *database) flush() error {
	d.mutex.Lock()
	defer d.mutex.Unlock()
	d.startFlush()
	d.awaitFlush()
	return d.err()
}

func (d *database) startFlush() {
	if d.awaitFlush(); d.unflushedBytes > 0 && d.err() == nil {
		var err error
		d.flushed, err = d.db.AsyncFlush()
		d.fail(err)
	}
	d.unflushedBytes, d.unflushedSince = 0, time.Now()
}

func (d *database) awaitFlush() {
	if d.flushed != nil {
		select {
		case <-d.flushed:
		case <-d.failed:
		}
	}
}

// close flushes and closes the database, and deletes its files if they are corrupt.
func (d *database) close() error {
	d.closeIdleIterators()
	err := errors.Join(d.flush(), d.db.Close())
	if d.corrupt() {
		return os.RemoveAll(d.dir)
	}
	return err
}

// fail records the first error, which all later operations return.
func (d *database) fail(err error) {
	if err == nil {
		return
	}
	d.failOnce.Do(func() {
		d.failure = fmt.Errorf("access Pebble in %s: %w; %s", d.dir, err, diskRemedy)
		if pebble.IsCorruptionError(err) || errors.Is(err, fs.ErrNotExist) {
			d.failure = fmt.Errorf("%w in %s: %w", state.ErrCorrupt, d.dir, err)
			d.logger.Warn(discardMessage, "dir", d.dir, "error", err.Error())
		}
		close(d.failed)
	})
}

func (d *database) err() error {
	select {
	case <-d.failed:
		return d.failure
	default:
		return nil
	}
}

func (d *database) corrupt() bool { return errors.Is(d.err(), state.ErrCorrupt) }
