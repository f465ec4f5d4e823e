package flow

import (
	"fmt"
	"hash/fnv"
	"math/bits"
	"slices"

	"odradek/client/manifest"
	"odradek/streams/internal/graph"
)

// witness finds a key that two inputs bring to different tasks, which is exact proof under any
// partitioner and for any number of keys. Each task records the first keys of each input for the
// others, and a sample of the later keys of a custom partitioner; see stratumOf. It looks up its
// own keys among those. Recording all keys would cost as much as repartitioning them, so two large
// inputs that share only a few keys are left to placement, which needs a known partitioner.
type witness[K any] struct {
	*placement[K]
	lists []*keyList[K] // of the inputs
	// rows has the stored keys of merged inputs, which may be older than the lists or than the merge.
	rows      *keyList[K]
	loaded    bool // the stored keys have been added
	processor bool // the stored keys may be unrelated to those of the records
	pending   []sighting[K]
}

// keyList has a sample of the keys of an input, or of the stored rows, in one task.
type keyList[K any] struct {
	in *placedInput[K]
	id uint64
	// partners has the lists to compare with. Without any, the list stays empty.
	partners []*keyList[K]
	keys     map[uint64]bool // by the hash of their encoding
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

func hashOf(data []byte) uint64 {
	h := fnv.New64a()
	h.Write(data)
	return h.Sum64()
}

// watch gives each of the inputs a list, which ends with a recreated topic or when one of the
// stores is discarded.
func (w *witness[K]) watch(inputs []*placedInput[K], stores []*graph.Store) {
	for _, in := range inputs {
		in.list = w.newList(in, stores)
		for _, other := range w.lists {
			// If the library has placed the keys of one input, placement checks those of the other.
			unknown := !in.certain && !other.in.certain
			if in.joins(other.in) && (unknown || (w.rows != nil && in.mergedWith(other.in))) {
				pair(in.list, other)
			}
		}
		if w.rows != nil && in.merged != nil {
			pair(in.list, w.rows)
		}
		w.lists = append(w.lists, in.list)
	}
}

// watchRows adds the list of the store that merged inputs feed, unless the library has placed all
// of their keys. The rows of an aggregation also count as evidence of a partitioner.
func (w *witness[K]) watchRows(inputs []*placedInput[K], store *graph.Store, processor bool) {
	uncertain := func(in *placedInput[K]) bool { return !in.certain }
	if w.rows != nil || len(inputs) < 2 || !slices.ContainsFunc(inputs, uncertain) {
		return
	}
	changelog := &graph.Topic{Name: store.Changelog}
	w.processor = processor
	w.rows = w.newList(&placedInput[K]{
		Origin: graph.Origin{Topic: changelog, Placed: []*graph.Topic{changelog}},
		role:   processorRole, codec: inputs[0].codec, codecName: inputs[0].codecName,
		keysMin: keysToEstablish(w.count), evidence: (*evidence)(w.op.Volatile(0)),
		merged: inputs[0].merged, stores: openStores[K](w.op, []*graph.Store{store}),
	}, nil)
	if !processor {
		w.inputs = append(w.inputs, w.rows.in)
	}
}

func (w *witness[K]) newList(in *placedInput[K], stores []*graph.Store) *keyList[K] {
	id := fmt.Appendln(nil, in.role, in.Processed, w.count, in.Topic.Name, w.op.TopicID(in.Topic.Name))
	for _, s := range stores {
		id = fmt.Appendln(id, s.Changelog, w.op.TopicID(s.Changelog))
	}
	return &keyList[K]{in: in, id: hashOf(id), keys: map[uint64]bool{}}
}

func pair[K any](a, b *keyList[K]) {
	a.partners = append(a.partners, b)
	b.partners = append(b.partners, a)
}

// wants reports whether add may need a key. Unless it is nil, raw is that key as its producer wrote
// it.
func (w *witness[K]) wants(l *keyList[K], raw []byte) bool {
	if len(l.partners) == 0 {
		return false
	}
	if raw == nil {
		return !l.isComplete()
	}
	hash := hashOf(raw)
	if l.hasSpaceFor(hash) {
		return true
	}
	_, found := w.findConflict(sighting[K]{list: l, hash: hash, partition: w.partition})
	return found
}

// isComplete reports whether the list has its first keys, and placement can check the others.
func (l *keyList[K]) isComplete() bool {
	return len(l.keys) >= manifest.SightingsMax && l.in.candidates() != 0
}

func (l *keyList[K]) hasSpaceFor(hash uint64) bool {
	return !l.isComplete() && l.counts[stratumOf(hash)] < manifest.SightingsMax && !l.keys[hash]
}

// add ignores the empty key, which librdkafka places at random. All lists use one codec.
func (w *witness[K]) add(l *keyList[K], key K) {
	if len(l.partners) == 0 {
		return
	}
	if encoded := w.inputs[0].encode(key); len(encoded) > 0 && w.wants(l, encoded) {
		hash := hashOf(encoded)
		l.keys[hash] = true
		l.counts[stratumOf(hash)]++
		w.pending = append(w.pending, sighting[K]{l, string(encoded), hash, w.partition})
	}
}

// Pending implements task.Witness.
func (w *witness[K]) Pending() (all []manifest.Sighting) {
	if !w.loaded {
		w.loadStoredKeys()
		w.loaded = true
	}
	for _, s := range w.pending {
		list := s.list.id + stratumOf(s.hash)
		all = append(all, manifest.Sighting{List: list, Key: s.hash, Partition: s.partition})
	}
	return all
}

// loadStoredKeys covers the records that were processed before the check applied to them.
func (w *witness[K]) loadStoredKeys() {
	for _, l := range w.lists {
		if len(l.partners) > 0 {
			for _, key := range l.in.storedKeys() {
				w.add(l, key)
			}
		}
	}
	if w.rows == nil {
		return
	}
	for _, key := range w.rows.in.storedKeys() {
		if !w.processor || w.fitsAnInput(key) {
			w.add(w.rows, key)
		}
	}
}

// fitsAnInput reports whether the partitioner of an input's earlier keys puts key into this task.
func (w *witness[K]) fitsAnInput(key K) bool {
	return slices.ContainsFunc(w.lists, func(l *keyList[K]) bool {
		return l.in.evidence.keys() > 0 && w.fits(l.in, l.in.encode(key))
	})
}

// Compare implements task.Witness.
func (w *witness[K]) Compare() error {
	for _, own := range w.pending {
		if other, found := w.findConflict(own); found {
			return own.list.in.stop(other.list.in, describeSightings(own, other))
		}
	}
	w.pending = nil
	return nil
}

func (w *witness[K]) findConflict(own sighting[K]) (other sighting[K], found bool) {
	for _, list := range own.list.partners {
		// A lookup is right if it precedes its row, and the program may have been corrected since.
		if list.in.role == lookupRole {
			continue
		}
		for _, partition := range w.sighted(list, own.hash) {
			other = sighting[K]{list, own.key, own.hash, partition}
			if w.conflict(own, other) {
				return other, true
			}
		}
	}
	return other, false
}

func (w *witness[K]) sighted(l *keyList[K], hash uint64) []int32 {
	return w.op.Sighted(l.id+stratumOf(hash), hash)
}

// conflict reports whether the sightings of a key in two lists prove a fault. A key that only one
// topic has in several partitions does not: it may be sent to all of them on purpose.
func (w *witness[K]) conflict(a, b sighting[K]) bool {
	if a.partition == b.partition {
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
		return slices.Contains(w.sighted(l, row.hash), row.partition)
	}
	if slices.ContainsFunc(w.lists, explainsRow) {
		return false // that sighting is compared instead, since its topic is known
	}
	return !w.processor || !slices.Contains(w.sighted(w.rows, row.hash), record.partition)
}
