package streams

import (
	"odradek/client/manifest"
	"odradek/streams/internal/flow"
	"odradek/streams/internal/graph"
	"odradek/streams/internal/table"
)

// GlobalTable is a read-only copy of a whole topic on every instance, so a stream can join it by
// any key without repartitioning. It is loaded before processing starts. Later updates apply as
// they arrive, and are not ordered with other input by timestamp.
type GlobalTable[K, V any] struct{ rows table.Table[K, V] }

// FromGlobalTable reads all partitions of a topic into the named store. The topic should be
// compacted, because the store is restored from it: an instance stops if retention has removed
// records that it has yet to load. Keys are decoded as they are loaded, so they may have any
// spelling that the codec reads. A value is decoded when a lookup finds it: a malformed value fails
// the stream record that joins it. A truncate event of the PostgreSQL source stops the application,
// until [Topology.StartAtTime] hides the earlier rows.
func FromGlobalTable[K, V any](
	t *Topology, topic, name string, key Codec[K], value Codec[V],
) *GlobalTable[K, V] {
	codecs := givenCodecs(t, "FromGlobalTable", key, value)
	if flow.MixesIDs(key) {
		t.builder.Errorf("FromGlobalTable: the keys must have one schema ID; copy topic %q with "+
			"From(...).To(...) in another application, and read the copy with schemas.Key", topic)
	}
	spec := t.builder.AddStore(graph.Store{Name: name, Changelog: topic, Global: true,
		Schema: codecs, Format: flow.Format(manifest.KeyValue, codecs.Key, codecs.Value)})
	return &GlobalTable[K, V]{table.ReadOnly(table.Storage[K, V]{Store: spec, Codecs: codecs})}
}

// JoinGlobal joins each record with the current row of the key that selectKey returns. The result
// keeps the record's key and timestamp. Records without a row are dropped. For null values, see
// [Stream].
func JoinGlobal[K, L, G, R, Out any](
	s *Stream[K, L], g *GlobalTable[G, R], selectKey func(K, L) G, join func(L, R) Out,
) *Stream[K, Out] {
	return joinGlobal(s, g, selectKey, table.Inner("JoinGlobal", join))
}

// LeftJoinGlobal is [JoinGlobal], but passes nil if the selected key is null or has no row.
func LeftJoinGlobal[K, L, G, R, Out any](
	s *Stream[K, L], g *GlobalTable[G, R], selectKey func(K, L) G, join func(L, *R) Out,
) *Stream[K, Out] {
	return joinGlobal(s, g, selectKey, table.Left("LeftJoinGlobal", join))
}

func joinGlobal[K, L, G, R, Out any](
	s *Stream[K, L], g *GlobalTable[G, R], selectKey func(K, L) G, j *table.Joiner[L, R, Out],
) *Stream[K, Out] {
	s.topology.requireFunc(j.Kind, j.Valid && selectKey != nil)
	null := flow.NullOf[G]()
	keyOf := func(r flow.Record[K, L]) (G, bool) {
		key := selectKey(r.Key, r.Value)
		return key, null.Is(key)
	}
	return derive(s, table.JoinStream(s.port, g.rows, keyOf, j), false)
}
