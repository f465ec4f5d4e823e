package streams

import (
	"time"

	"odradek/client/manifest"
	"odradek/streams/internal/flow"
	"odradek/streams/internal/graph"
	"odradek/streams/internal/table"
)

// StoreOption is an option of a key-value store.
type StoreOption struct {
	ttl              time.Duration
	versioned        bool
	historyRetention time.Duration
}

// TTL expires an entry once the task's stream time reaches the entry's timestamp plus ttl. Lookups
// and queries then find nothing, an aggregate restarts, and the entry is deleted from the store
// and its changelog. An expired entry stays expired if the TTL is raised or removed.
//
// A write is never lost: if its timestamp has already expired, the entry receives stream time as
// its timestamp, and [Metrics].Expired counts the write. The emitted update keeps its own time, but
// later aggregates and table joins of the row inherit the new one.
//
// A table emits a tombstone for an expired row, with the time of its expiry, so later steps drop
// what they derived from it. To find those rows, a task scans the store when it starts and eight
// times per ttl, and keeps the keys that expire before the next scan in memory.
func TTL(ttl time.Duration) StoreOption { return StoreOption{ttl: ttl} }

// Versioned orders the updates of each key by timestamp instead of by arrival, and keeps earlier
// versions, as a versioned store of Kafka Streams does (KIP-889 and KIP-914). It applies to
// [FromTable], [Stream.ToTable], and [Table.Materialize] of a versioned table.
//
// [JoinTable] and [LeftJoinTable] use the version that was valid at the record's timestamp, which
// may be a deletion. They see only updates that have already been processed, and never correct a
// result. Queries, processors, [GroupTableBy] and joins of tables see the latest version. An
// out-of-order update does not reach them, but [Table.ToStream] emits it. [Table.Filter] and
// [MapTableValues] return versioned tables.
//
// The history reaches back historyRetention from the highest timestamp among the updates of the
// table's partition. An older update is dropped, even if its key is new. An older stream record
// finds the latest version if that was valid at its time, and otherwise no row. [Metrics].Late
// counts these drops and misses. The latest version never expires.
//
// The history is in the store <name>-history. Rename, discard or reset it together with the table's
// store. A deployed table keeps its rows when it gains the option, and each row is then its key's
// first version. It also keeps them when it loses the option, which needs [Topology.DiscardStore]
// for the history.
//
// A versioned table can have no [TTL] and no [Table.Coalesce]. The result of a join of tables has
// no versions, so a stream can join that of [JoinTables] only after [Table.Materialize].
func Versioned(historyRetention time.Duration) StoreOption {
	return StoreOption{versioned: true, historyRetention: historyRetention}
}

// addTableStorage is addStorage for the steps that accept [Versioned].
func addTableStorage[K, V any](
	t *Topology, name string, codecs flow.Codecs[K, V], options []StoreOption,
) table.Storage[K, V] {
	var versioning StoreOption
	var others []StoreOption
	for _, o := range options {
		if o.versioned {
			versioning = o
		} else {
			others = append(others, o)
		}
	}
	storage := addStorage(t, name, codecs.Key, codecs.Value, others)
	if !versioning.versioned {
		return storage
	}
	if storage.Store.TTLMillis > 0 {
		t.builder.Errorf("store %q: a versioned table cannot have a TTL; remove one option", name)
	}
	format := flow.Format(manifest.History, codecs.Key, codecs.Value)
	format.Retention = t.windowMillis(
		"Versioned", "the history retention", versioning.historyRetention, 0)
	history := graph.Store{Name: name + graph.HistorySuffix, Format: format}
	storage.Store.History = t.builder.AddStore(history)
	return storage
}

// addStorage adds a key-value store that can be queried.
func addStorage[K, V any](
	t *Topology, name string, key flow.Codec[K], value flow.Codec[V], options []StoreOption,
) table.Storage[K, V] {
	codecs := flow.Codecs[K, V]{Key: key, Value: value}
	format := flow.Format(manifest.KeyValue, key, value)
	spec := graph.Store{Name: name, Schema: codecs, Format: format}
	for _, o := range options {
		if o.versioned {
			t.builder.Errorf("store %q: this step does not support Versioned; pass it to FromTable or "+
				"ToTable", name)
			continue
		}
		if spec.TTLMillis = o.ttl.Milliseconds(); spec.TTLMillis <= 0 {
			t.builder.Errorf("store %q: the TTL is %v; pass at least 1ms", name, o.ttl)
		}
	}
	spec.Format.TTL = spec.TTLMillis
	return table.Storage[K, V]{Store: t.builder.AddStore(spec), Codecs: codecs}
}
