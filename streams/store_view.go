package streams

import (
	"bytes"
	"errors"
	"fmt"
	"reflect"

	"odradek/streams/internal/flow"
	"odradek/streams/internal/store"
)

// A scan copies entries in pages of this size, and holds the thread's lock only while it copies
// one. A slow callback therefore does not delay commits.
const (
	pageEntriesMax = 512
	pageBytesMax   = 1 << 20
)

// StoreView reads the committed contents of a key-value store, from any goroutine. An instance that
// is disconnected, or was just suspended, serves its last committed state, which may be stale.
//
// Get and Owner infer the partitioner of Java, librdkafka or Sarama from a sample of the local
// keys. If that establishes none and the store has partitions on other instances, they look for the
// key in the changelog, and so can block on the brokers. Get fails if another instance may have
// the key in an unexpected partition. All and Range find every local entry.
//
// That failure affects a store that reads an input directly, if it follows no known partitioner and
// has more than 4,096 keys, or if a partition has had 64 misplaced keys. To avoid it, add a
// [Stream.Repartition] before the store.
type StoreView[K, V any] struct {
	target *queryTarget
	codecs flow.Codecs[K, V]
}

// QueryStore returns a view of the named store of a table, a global table or a processor. It fails
// if there is no such store with these types. It may be called before [App.Run], and the view
// remains valid across rebalances.
func QueryStore[K, V any](app *App, name string) (*StoreView[K, V], error) {
	target, err := app.queryTarget(name)
	if err != nil {
		return nil, err
	}
	codecs, ok := target.spec.Schema.(flow.Codecs[K, V])
	if !ok {
		return nil, target.wrap(fmt.Errorf("it is not a key-value store from %v to %v; use the "+
			"types of its codecs", reflect.TypeFor[K](), reflect.TypeFor[V]()))
	}
	target.firstKeys = firstStoreKeys
	return &StoreView[K, V]{&target, codecs}, nil
}

func firstStoreKeys(c store.Committed) (keys [][]byte, err error) {
	err = c.Range(nil, nil, func(key, _ []byte, _ int64) bool {
		keys = append(keys, bytes.Clone(key))
		return len(keys) < sampledKeysMax
	})
	return keys, err
}

// Get returns the value of a key. Its error may wrap [ErrNotLocal] or [ErrUnavailable].
func (s *StoreView[K, V]) Get(key K) (value V, found bool, err error) {
	at, err := newLookup(*s.target, s.codecs.Key, key)
	if err != nil {
		return value, false, s.target.wrap(err)
	}
	var data []byte
	err = at.search(func(partition int32) (bool, error) {
		err := s.target.read(partition, func(c store.Committed) (err error) {
			data, _, found, err = c.Get(at.key)
			return err
		})
		return found, err
	})
	if err != nil || !found {
		return value, false, s.target.wrap(err)
	}
	value, err = s.codecs.Value.Decode(data)
	return value, err == nil, s.target.wrap(err)
}

// Owner returns the instance on which Get finds a key. Its error may wrap [ErrUnavailable].
func (s *StoreView[K, V]) Owner(key K) (Owner, error) {
	return ownerOf(*s.target, s.codecs.Key, key)
}

// All visits the entries that this instance owns until visit returns false: partition by partition,
// in the order of the encoded keys. Processing continues meanwhile, so the entries are not a
// snapshot. The error wraps [ErrUnavailable] if a partition is being restored or has moved.
func (s *StoreView[K, V]) All(visit func(K, V) bool) error {
	return s.target.wrap(s.scan(nil, nil, visit))
}

// Range is like All for the keys whose encoding is in [from, to).
func (s *StoreView[K, V]) Range(from, to K, visit func(K, V) bool) error {
	low, lowErr := encodeQueryKey(s.codecs.Key, from)
	high, highErr := encodeQueryKey(s.codecs.Key, to)
	if err := errors.Join(lowErr, highErr); err != nil || bytes.Compare(low, high) >= 0 {
		return s.target.wrap(err)
	}
	return s.target.wrap(s.scan(low, high, visit))
}

func (s *StoreView[K, V]) scan(from, to []byte, visit func(K, V) bool) error {
	partitions, err := s.target.localPartitions()
	for _, partition := range partitions {
		for p := (page{from: from, to: to, more: true}); p.more; {
			if err := s.target.read(partition, p.fill); errors.Is(err, ErrNotLocal) {
				return ErrUnavailable
			} else if err != nil {
				return err
			}
			for _, entry := range p.entries {
				key, keyErr := s.codecs.Key.Decode(entry.Key)
				value, valueErr := s.codecs.Value.Decode(entry.Value)
				if err := errors.Join(keyErr, valueErr); err != nil || !visit(key, value) {
					return err
				}
			}
		}
	}
	return err
}

// page is the position of a scan in one partition.
type page struct {
	from, to []byte // the key range that is still to be scanned
	more     bool
	entries  []store.Record
}

func (p *page) fill(c store.Committed) error {
	p.entries, p.more = p.entries[:0], false
	size := 0
	return c.Range(p.from, p.to, func(key, value []byte, _ int64) bool {
		key = append([]byte{}, key...)
		if len(p.entries) == pageEntriesMax || size >= pageBytesMax {
			p.from, p.more = key, true
			return false
		}
		size += len(key) + len(value)
		p.entries = append(p.entries, store.Record{Key: key, Value: bytes.Clone(value)})
		return true
	})
}
