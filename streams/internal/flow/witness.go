package flow

import (
	"fmt"
	"hash/fnv"
	"math/bits"
	"slices"

	"odradek/internal/client/gateway"
	"odradek/internal/client/manifest"
	"odradek/streams/internal/graph"
)

const errKeyInTwoTasks gateway.PermanentError = "the inputs are not co-partitioned"

// witness finds a key of merged inputs that reaches two tasks, which is exact proof under any
// partitioner. It covers the first keys of each input. Beyond those, placement stops at any key
// that contradicts a known partitioner, and the keys of a custom one are sampled; see stratumOf.
// Nothing predicts the partitions of those keys, and comparing all of them would cost as much as
// repartitioning them. If the inputs share only a few keys, the task may therefore only warn.
type witness[K any] struct {
	*placement[K]
	lists []*keyList[K] // of the inputs
	// rows has the stored keys, which may be older than the lists or than the merge.
	rows      *keyList[K]
	loaded    bool // rows has been filled
	processor bool // the stored keys may be unrelated to those of the records
	pending   []sighting[K]
}

// keyList has a sample of the keys of an input, or of the stored rows, in one task.
type keyList[K any] struct {
	in   *placedInput[K]
	id   uint64
	keys map[uint64]bool // by the hash of their encoding
	// counts has the number of keys by stratum. Each stratum has its own list in the manifest's log.
	counts [64/stratumBits + 1]int
}

const stratumBits = 4

// stratumOf divides keys into strata, each a sixteenth the size of the previous one. However many
// keys the inputs have, and in whatever order, all tasks record the whole of the smallest strata.
func stratumOf(hash uint64) uint64 {
	const odd = 0x9e3779b97f4a7c15
	return uint64(bits.LeadingZeros64((hash^hash>>32)*odd) / stratumBits)
}

type sighting[K any] struct {
	list      *keyList[K]
	key       string
	hash      uint64
	partition int32
}

// sighted is manifest.Log.Sighted.
type sighted = func(list, key uint64) []int32

func hashOf(data []byte) uint64 {
	h := fnv.New64a()
	h.Write(data)
	return h.Sum64()
}

// watch adds a witness for merged inputs, unless the library has placed all of their keys. The
// store is nil for an aggregation, whose rows also count as evidence of a partitioner.
func (p *placement[K]) watch(inputs []*placedInput[K], store *graph.Store) *witness[K] {
	uncertain := func(in *placedInput[K]) bool { return !in.certain }
	if len(inputs) < 2 || !slices.ContainsFunc(inputs, uncertain) {
		return nil
	}
	w := &witness[K]{placement: p, processor: store != nil}
	if !w.processor {
		store = p.op.Stores()[0]
	}
	newList := func(in *placedInput[K]) *keyList[K] {
		// A list ends with a discarded store or a recreated input.
		id := fmt.Appendln(nil, store.Changelog, p.op.TopicID(store.Changelog), p.count,
			in.Topic.Name, p.op.TopicID(in.Topic.Name))
		return &keyList[K]{in: in, id: hashOf(id), keys: map[uint64]bool{}}
	}
	for _, in := range inputs {
		in.list = newList(in)
		w.lists = append(w.lists, in.list)
	}
	changelog := &graph.Topic{Name: store.Changelog}
	w.rows = newList(&placedInput[K]{
		Origin: graph.Origin{Topic: changelog, Placed: []*graph.Topic{changelog}},
		role:   processorRole, codec: inputs[0].codec, codecName: inputs[0].codecName,
		keysMin: keysToEstablish(p.count), evidence: (*evidence)(p.op.Volatile(0)),
		merged: inputs[0].merged, stores: openStores[K](p.op, []*graph.Store{store}),
	})
	if !w.processor {
		p.inputs = append(p.inputs, w.rows.in)
	}
	p.op.AddWitness(w)
	return w
}

// wants reports whether the list has space, and may lack the key of the current item. Unless it is
// nil, raw is that key as its producer wrote it.
func (l *keyList[K]) wants(raw []byte) bool {
	if len(l.keys) >= manifest.SightingsMax && l.in.candidates() != 0 {
		return false
	}
	if raw == nil {
		return true
	}
	hash := hashOf(raw)
	return l.counts[stratumOf(hash)] < manifest.SightingsMax && !l.keys[hash]
}

// add ignores the empty key, which librdkafka places at random.
func (w *witness[K]) add(l *keyList[K], key K) {
	if encoded := l.in.encode(key); len(encoded) > 0 && l.wants(encoded) {
		hash := hashOf(encoded)
		l.keys[hash] = true
		l.counts[stratumOf(hash)]++
		w.pending = append(w.pending, sighting[K]{l, string(encoded), hash, w.partition})
	}
}

// Pending implements task.Witness.
func (w *witness[K]) Pending() (all []manifest.Sighting) {
	if !w.loaded {
		for _, key := range w.rows.in.storedKeys() {
			if !w.processor || w.fitsAnInput(key) {
				w.add(w.rows, key)
			}
		}
		w.loaded = true
	}
	for _, s := range w.pending {
		list := s.list.id + stratumOf(s.hash)
		all = append(all, manifest.Sighting{List: list, Key: s.hash, Partition: s.partition})
	}
	return all
}

// fitsAnInput reports whether the partitioner of an input's earlier keys puts key into this task.
func (w *witness[K]) fitsAnInput(key K) bool {
	return slices.ContainsFunc(w.lists, func(l *keyList[K]) bool {
		e := *l.in.evidence
		return e.keys() > 0 && e.with(l.in.encode(key), w.partition, w.count, 0).candidates() != 0
	})
}

// Compare implements task.Witness.
func (w *witness[K]) Compare(recorded sighted) error {
	find := func(list, key uint64) []int32 { return recorded(list+stratumOf(key), key) }
	lists := append(slices.Clone(w.lists), w.rows)
	for _, own := range w.pending {
		for _, list := range lists {
			for _, partition := range find(list.id, own.hash) {
				other := sighting[K]{list, own.key, own.hash, partition}
				if w.conflict(own, other, find) {
					return fmt.Errorf("%w: the key %.64q is in partition %d of topic %s and in partition "+
						"%d of topic %s, so each task would have a part of its result; %s", errKeyInTwoTasks,
						own.key, own.partition, own.list.in.topics(), partition, list.in.topics(), mergeRemedy)
				}
			}
		}
	}
	w.pending = nil
	return nil
}

// conflict reports whether two sightings of a key prove a fault of the merge. A key that one topic
// has in several partitions does not: it may be sent to all of them on purpose.
func (w *witness[K]) conflict(a, b sighting[K], find sighted) bool {
	if a.partition == b.partition || a.list == b.list {
		return false
	}
	row, record := a, b
	if b.list == w.rows {
		row, record = b, a
	}
	if row.list != w.rows {
		return true
	}
	explainsRow := func(l *keyList[K]) bool {
		return slices.Contains(find(l.id, row.hash), row.partition)
	}
	if slices.ContainsFunc(w.lists, explainsRow) {
		return false // that sighting is compared instead, since its topic is known
	}
	return !w.processor || !slices.Contains(find(w.rows.id, row.hash), record.partition)
}
