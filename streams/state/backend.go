package state

import (
	"errors"
	"log/slog"
)

// ErrCorrupt is wrapped by the error of a [Store] that finds its files corrupt
// while it is in use. The application clears the store and restores it.
var ErrCorrupt = errors.New("corrupt local state")

// Backend opens stores.
type Backend interface {
	// Open opens or creates one partition of a store. If its files are corrupt,
	// Open logs that and returns an empty store with a zero checkpoint.
	Open(Location) (Store, error)
}

// Location identifies one partition of a store on one instance.
type Location struct {
	// Dir is the instance's state directory, which all its stores share and no
	// other instance uses. It is empty if the instance has none.
	Dir string
	// Name is the store's name. It need not be a valid file name.
	Name      string
	Partition int32
	// Logger receives warnings about the store's files. Nil discards them.
	Logger *slog.Logger
}

// Store is a map of byte strings, ordered by bytes.Compare. Keys and values may
// be empty. No method retains its arguments.
//
// Get, Range and Checkpoint may run concurrently with each other, and may be called from Range's
// callback. Apply, Clear and Close never run concurrently with another method.
type Store interface {
	// Get appends the value of key to dst.
	Get(dst, key []byte) (value []byte, found bool, err error)
	// Range visits the keys in [from, to), in descending order if reverse is set,
	// until visit returns false. A nil bound is unlimited. The slices are
	// read-only, and valid until visit returns.
	Range(from, to []byte, reverse bool, visit func(key, value []byte) bool) error
	// Apply makes the changes, in order, and sets the checkpoint, atomically.
	Apply(changes []Change, checkpoint Checkpoint) error
	// Checkpoint returns the checkpoint of the contents: zero for a new store.
	Checkpoint() Checkpoint
	// Clear deletes the contents and the checkpoint, including any files.
	Clear() error
	// Close saves the store for the next Open and releases its resources.
	Close() error
}

// Change sets Key to Value, or deletes it if Value is nil.
type Change struct {
	Key, Value []byte
}

// Checkpoint is the position in a changelog that a store's contents reflect.
type Checkpoint struct {
	// Offset is the first changelog offset that has not been applied.
	Offset int64
	// TopicID detects a changelog topic that was deleted and created again.
	TopicID [16]byte
	// Time is the wall-clock time of the checkpoint, in Unix milliseconds. It detects a store so old
	// that compaction may have removed tombstones that the store has not applied.
	Time int64
}
