package streams

import (
	"time"

	"odradek/internal/client/manifest"
	"odradek/streams/internal/flow"
	"odradek/streams/internal/graph"
	"odradek/streams/internal/table"
)

// StoreOption is an option of a key-value store.
type StoreOption struct{ ttl time.Duration }

// TTL expires an entry once the task's stream time reaches the entry's timestamp plus ttl. Lookups
// and queries then find nothing, an aggregate restarts, and the entry is eventually deleted from
// the store and its changelog. An expired entry stays expired if the TTL is raised or removed.
//
// A write is never lost: if its timestamp has already expired, the entry receives stream time as
// its timestamp, and [Metrics].Expired counts the write. The emitted update keeps its own time, but
// later aggregates and table joins of the row inherit the new one.
//
// Expiry emits no update, so later stores keep what they derived from the entry: a regrouped
// aggregate does not subtract it, and a foreign-key join keeps its result and its subscription.
// To propagate a deletion, emit a tombstone from a timer of [Process].
func TTL(ttl time.Duration) StoreOption { return StoreOption{ttl} }

// addStorage adds a key-value store that can be queried.
func addStorage[K, V any](
	t *Topology, name string, key flow.Codec[K], value flow.Codec[V], options []StoreOption,
) table.Storage[K, V] {
	codecs := flow.Codecs[K, V]{Key: key, Value: value}
	format := flow.Format(manifest.KeyValue, key, value)
	spec := graph.Store{Name: name, Schema: codecs, Format: format}
	for _, o := range options {
		if spec.TTLMillis = o.ttl.Milliseconds(); spec.TTLMillis <= 0 {
			t.builder.Errorf("store %q: the TTL is %v; pass at least 1ms", name, o.ttl)
		}
	}
	spec.Format.TTL = spec.TTLMillis
	return table.Storage[K, V]{Store: t.builder.AddStore(spec), Codecs: codecs}
}
