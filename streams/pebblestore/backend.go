package pebblestore

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"
	"sync"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"

	"odradek/streams/state"
)

const (
	memoryBytesDefault = 32 << 20
	memoryBytesMin     = 4 << 20
)

// Options configures [New].
type Options struct {
	// MemoryBytes is the budget for the block cache and memtables of all stores
	// together. The default is 32 MiB and the minimum 4 MiB. Reads are fastest if
	// it holds the Bloom filters and indexes: allow 4 bytes per key.
	MemoryBytes int64
}

// New returns a backend. Applications in one process that use the same backend share its budget.
// The backend holds no resources while no store is open.
func New(options Options) state.Backend {
	return &backend{
		memoryBytes: cmp.Or(options.MemoryBytes, memoryBytesDefault),
		files:       vfs.Default,
		current:     map[string]*database{},
	}
}

type backend struct {
	memoryBytes int64
	files       vfs.FS

	mutex   sync.Mutex
	cache   *pebble.Cache        // nil while current is empty
	current map[string]*database // by root directory
}

func (b *backend) Open(at state.Location) (state.Store, error) {
	if b.memoryBytes < memoryBytesMin {
		return nil, fmt.Errorf("pebblestore: MemoryBytes is %d; set it to at least %d",
			b.memoryBytes, memoryBytesMin)
	}
	if at.Dir == "" {
		return nil, errors.New("pebblestore: no state directory; set Config.StateDir")
	}
	s := &store{backend: b, location: at, prefix: prefixOf(at)}
	err := s.attach()
	if errors.Is(err, state.ErrCorrupt) {
		err = s.attach() // the retry attaches to a new database that replaces the corrupt one
	}
	if err != nil {
		return nil, err
	}
	return s, nil
}

// acquire returns the database of a state directory, opening it if necessary. It replaces a corrupt
// database, which stays open until its last store has released it.
func (b *backend) acquire(at state.Location) (*database, error) {
	b.mutex.Lock()
	defer b.mutex.Unlock()
	defer b.releaseIdleCache()
	root := filepath.Join(at.Dir, "pebble")
	d := b.current[root]
	if d == nil || d.corrupt() {
		if b.cache == nil {
			b.cache = pebble.NewCache(b.memoryBytes)
		}
		var err error
		logger := cmp.Or(at.Logger, slog.New(slog.DiscardHandler))
		if d, err = b.openDatabase(root, d != nil, logger); err != nil {
			return nil, fmt.Errorf("open Pebble in %s: %w; %s", root, err, diskRemedy)
		}
		b.current[root] = d
	}
	d.stores++
	return d, nil
}

func (b *backend) release(d *database) error {
	b.mutex.Lock()
	defer b.mutex.Unlock()
	defer b.releaseIdleCache()
	if d.stores--; d.stores > 0 {
		return nil
	}
	if root := filepath.Dir(d.dir); b.current[root] == d {
		delete(b.current, root)
	}
	return d.close()
}

func (b *backend) releaseIdleCache() {
	if len(b.current) == 0 && b.cache != nil {
		b.cache.Unref()
		b.cache = nil
	}
}
