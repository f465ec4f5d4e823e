package pebblestore

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"

	"odradek/streams/state"
)

// A key in the database is a store's prefix, one of these tags, and the key in
// the store.
const (
	tagCheckpoint byte = iota
	tagEntry
	tagEnd // unused by keys; the upper bound of scans
)

// framingBytesMax covers a key's prefix and tag, and a batch's overhead per change.
const framingBytesMax = 20

// store implements state.Store on a range of a database's keys.
type store struct {
	backend    *backend
	location   state.Location
	prefix     [8]byte
	database   *database
	checkpoint state.Checkpoint
	closed     bool
}

func prefixOf(at state.Location) [8]byte {
	hash := sha256.Sum256(fmt.Appendf(nil, "%d/%s", at.Partition, at.Name))
	return [8]byte(hash[:])
}

func (s *store) key(buffer []byte, tag byte, key []byte) []byte {
	return append(append(append(buffer[:0], s.prefix[:]...), tag), key...)
}

// attach acquires the database and reads the checkpoint.
func (s *store) attach() (err error) {
	if s.database, err = s.backend.acquire(s.location); err != nil {
		return err
	}
	value, found, err := s.get(nil, tagCheckpoint, nil)
	if found && err == nil {
		_, err = binary.Decode(value, binary.BigEndian, &s.checkpoint)
	}
	if err != nil {
		return errors.Join(err, s.backend.release(s.database))
	}
	return nil
}

func (s *store) Get(dst, key []byte) ([]byte, bool, error) { return s.get(dst, tagEntry, key) }

func (s *store) get(dst []byte, tag byte, key []byte) ([]byte, bool, error) {
	it, err := s.database.takeIterator()
	if err != nil {
		return dst, false, err
	}
	it.lower = s.key(it.lower, tag, key)
	it.SetBounds(nil, nil)
	found := it.SeekPrefixGE(it.lower) // an exact match: by default, the prefix is the whole key
	if found {
		dst = append(dst, it.Value()...)
	}
	s.database.returnIterator(it)
	return dst, found, s.database.err()
}

func (s *store) Range(from, to []byte, reverse bool, visit func(k, v []byte) bool) (err error) {
	if to != nil && bytes.Compare(from, to) >= 0 {
		return nil
	}
	it, err := s.database.takeIterator()
	if err != nil {
		return err
	}
	defer func() { // deferred because visit may panic
		s.database.returnIterator(it)
		err = s.database.err()
	}()
	it.lower, it.upper = s.key(it.lower, tagEntry, from), s.key(it.upper, tagEntry, to)
	if to == nil {
		it.upper = s.key(it.upper, tagEnd, nil)
	}
	it.SetBounds(it.lower, it.upper)
	first, next := it.First, it.Next
	if reverse {
		first, next = it.Last, it.Prev
	}
	for valid := first(); valid; valid = next() {
		value, err := it.ValueAndErr()
		if err != nil || !visit(it.Key()[len(s.prefix)+1:], value) {
			return err
		}
	}
	return nil
}

func (s *store) Apply(changes []state.Change, checkpoint state.Checkpoint) error {
	encoded, err := binary.Append(nil, binary.BigEndian, checkpoint)
	if err != nil {
		return err
	}
	d := s.database
	size := 0
	for _, change := range changes {
		size += framingBytesMax + len(change.Key) + len(change.Value)
	}
	batch := d.db.NewBatchWithSize(size + 2*framingBytesMax + len(encoded))
	key := s.key(nil, tagCheckpoint, nil)
	d.fail(batch.Set(key, encoded, nil))
	for _, change := range changes {
		if key = s.key(key, tagEntry, change.Key); change.Value == nil {
			d.fail(batch.Delete(key, nil))
		} else {
			d.fail(batch.Set(key, change.Value, nil))
		}
	}
	if err := d.apply(batch); err != nil {
		return err
	}
	s.checkpoint = checkpoint
	return nil
}

func (s *store) Checkpoint() state.Checkpoint { return s.checkpoint }

func (s *store) Clear() error {
	s.checkpoint = state.Checkpoint{}
	d := s.database
	batch := d.db.NewBatch()
	d.fail(batch.DeleteRange(s.key(nil, tagCheckpoint, nil), s.key(nil, tagEnd, nil), nil))
	d.fail(d.apply(batch))
	if err := d.flush(); !errors.Is(err, state.ErrCorrupt) {
		return err
	}
	replacement, err := s.backend.acquire(s.location)
	if err != nil {
		return err
	}
	s.database = replacement
	return s.backend.release(d)
}

// Close flushes the database if this is its last open store.
func (s *store) Close() error {
	if s.closed {
		return nil
	}
	s.closed = true
	return s.backend.release(s.database)
}
