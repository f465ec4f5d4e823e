package streams

import (
	"fmt"
	"iter"
	"reflect"

	"odradek/streams/internal/flow"
	"odradek/streams/internal/graph"
	"odradek/streams/internal/store"
	"odradek/streams/internal/task"
)

// Store is an ordered key-value store for processors, with a changelog. Each partition has its own
// contents, which the methods reach through the processor's [Context]. Processors that share a
// store run in the same task, so their inputs must have equal partition counts.
//
// Scans are in the byte order of the encoded keys. A loop may write to the store that it scans,
// and sees writes to keys that it has not reached yet.
type Store[K, V any] struct {
	spec   *graph.Store
	codecs flow.Codecs[K, V]
}

// AnyStore is a [*Store], a [*Table] or a [*GlobalTable] of any types.
type AnyStore interface {
	// declare prepares for a processor, and returns the stores that it must use. The result is empty
	// for a nil pointer or a zero value.
	declare() []*graph.Store
	open(*task.Operator) any
}

// AnyContext is a [*Context] of any types.
type AnyContext interface{ current() *scope }

// NewStore adds a store. List it in the Stores of each [Processor] that uses it.
func NewStore[K, V any](
	t *Topology, name string, key Codec[K], value Codec[V], options ...StoreOption,
) *Store[K, V] {
	codecs := givenCodecs(t, "NewStore", key, value)
	return &Store[K, V]{addStorage(t, name, codecs.Key, codecs.Value, options).Store, codecs}
}

// Get returns the value of key, or the zero value and false.
func (s *Store[K, V]) Get(c AnyContext, key K) (value V, found bool) {
	p := s.partition(c)
	data, _, found := p.store.Get(p.keys.Encode(key))
	return p.values.Decode(data), found
}

// Put sets the value of key; a null value deletes it. A [TTL] counts from c's current time.
func (s *Store[K, V]) Put(c AnyContext, key K, value V) {
	if p := s.partition(c); p.null.Is(value) {
		s.Delete(c, key)
	} else {
		p.store.Put(p.keys.Encode(key), p.values.Encode(value), c.current().time)
	}
}

// Delete deletes key.
func (s *Store[K, V]) Delete(c AnyContext, key K) {
	p := s.partition(c)
	p.store.Delete(p.keys.Encode(key), c.current().time)
}

// All scans the whole partition.
func (s *Store[K, V]) All(c AnyContext) iter.Seq2[K, V] { return s.partition(c).scan(nil, nil) }

// Range scans the keys in [from, to).
func (s *Store[K, V]) Range(c AnyContext, from, to K) iter.Seq2[K, V] {
	p := s.partition(c)
	return p.scan(p.keys.Append(nil, from), p.keys.Append([]byte{}, to))
}

// Prefix scans the keys whose encoding starts with that of prefix.
func (s *Store[K, V]) Prefix(c AnyContext, prefix K) iter.Seq2[K, V] {
	p := s.partition(c)
	from := p.keys.Append(nil, prefix)
	for i := len(from) - 1; i >= 0; i-- {
		if from[i] < 0xff {
			return p.scan(from, append(from[:i:i], from[i]+1))
		}
	}
	return p.scan(from, nil)
}

func (s *Store[K, V]) declare() []*graph.Store {
	if s == nil || s.spec == nil {
		return nil
	}
	return []*graph.Store{s.spec}
}

func (s *Store[K, V]) open(op *task.Operator) any {
	return &storePartition[K, V]{
		spec: s.spec, store: op.Store(s.spec), null: flow.NullOf[V](),
		keys:   flow.NewCoder(op, "key of store "+s.spec.Name, s.codecs.Key),
		values: flow.NewCoder(op, "value of store "+s.spec.Name, s.codecs.Value),
	}
}

func (s *Store[K, V]) partition(c AnyContext) *storePartition[K, V] {
	for _, opened := range c.current().stores {
		if p, ok := opened.(*storePartition[K, V]); ok && p.spec == s.spec {
			return p
		}
	}
	c.current().op.Stop(fmt.Errorf("store %q is missing from Processor.Stores; add it", s.spec.Name))
	return nil
}

// storeAccess describes how a processor with keys of type K uses its Stores.
type storeAccess[K any] struct {
	written []*graph.Store
	read    []*graph.Store     // those of tables and global tables
	tables  []flow.Keyed[K, K] // without global tables
}

func declareStores[K any](t *Topology, stores []AnyStore) (access storeAccess[K]) {
	for _, store := range stores {
		var specs []*graph.Store
		if store != nil {
			specs = store.declare()
		}
		switch table, isTable := store.(partitionedTable); {
		case len(specs) == 0:
			t.builder.Errorf("Process: a store is nil; create it with NewStore")
		case isTable:
			keys, ok := table.keys().(flow.Keyed[K, K])
			if !ok {
				t.builder.Errorf("Process: the table of store %q does not have the input's key type %v; "+
					"call SelectKey on the input, or use FromGlobalTable",
					specs[0].Name, reflect.TypeFor[K]())
				continue
			}
			access.tables = append(access.tables, keys)
			access.read = append(access.read, specs...)
		case specs[0].Global:
			access.read = append(access.read, specs...)
		default:
			access.written = append(access.written, specs...)
		}
	}
	return access
}

// storePartition is one partition of a Store, opened for one processor of one task.
type storePartition[K, V any] struct {
	spec   *graph.Store
	store  *store.Store
	keys   *flow.Coder[K]
	values *flow.Coder[V]
	null   flow.Null[V]
}

func (p *storePartition[K, V]) scan(from, to []byte) iter.Seq2[K, V] {
	return func(yield func(K, V) bool) {
		p.store.Range(from, to, func(key, value []byte, _ int64) bool {
			return yield(p.keys.Decode(key), p.values.Decode(value))
		})
	}
}

// scope is the part of a Context that stores need.
type scope struct {
	op     *task.Operator
	stores []any // each element is a *storePartition or a *tableReader
	time   int64 // the current time as Context defines it, in Unix milliseconds
}

func openScope(op *task.Operator, stores []AnyStore) scope {
	s := scope{op: op}
	for _, declared := range stores {
		s.stores = append(s.stores, declared.open(op))
	}
	return s
}

func (s *scope) current() *scope { return s }
