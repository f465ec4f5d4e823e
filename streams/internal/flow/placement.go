package flow

import (
	"bytes"
	"strings"
	"unicode/utf8"

	"odradek/streams/internal/graph"
	"odradek/streams/internal/store"
	"odradek/streams/internal/task"
)

// sampledKeysMax bounds the keys that a task reads from each store to check their placement.
const sampledKeysMax = 1000

// encodingInterval is the distance between the offsets whose keys are always encoded for the check.
// It is prime, so that it does not coincide with the positions of transaction markers.
const encodingInterval = 31

// examplesMax is the number of partitioners that can be ruled out.
const examplesMax = 3

// placement checks that the inputs of a step have equal keys in equal partitions.
//
// A task sees only its own partition, so it infers the partitioner of each input from the keys that
// it finds there. If another input's partitioner would have placed a key elsewhere, the key misses
// its partners. That stops the task once the partitioner is established. Until then, all inputs may
// have the same unknown partitioner, so the task only warns.
type placement[K any] struct {
	op               *task.Operator
	partition, count int32
	keysMin          int // see keysToEstablish
	inputs           []*placedInput[K]
	processors       bool // the inputs meet in a store of processors, not in a join

	// These flags are task variables, so that a failed step does not skip the work.
	started, unverified *int64

	oneCodec, allCertain bool // set by start
	warned               bool
}

// placedInput is one origin of one input.
type placedInput[K any] struct {
	graph.Origin
	codec     Codec[K]
	codecName string
	certain   bool      // the library has placed the keys, with murmur2 and codec
	evidence  *evidence // nil if certain
	examples  []K       // the latest keys that ruled out a partitioner, for error messages
	stores    []keyStore[K]
	buffer    []byte
}

type keyStore[K any] struct {
	*store.Store
	codec Codec[K]
}

func newPlacement[K any](op *task.Operator, count int32, processors bool) *placement[K] {
	return &placement[K]{
		op: op, partition: op.Partition(), count: count, keysMin: keysToEstablish(count),
		processors: processors, started: op.Volatile(0), unverified: op.Volatile(1),
	}
}

// start learns from the rows that were stored before there was evidence, as by release 0.1.
func (p *placement[K]) start() {
	*p.started = 1
	p.oneCodec, p.allCertain = true, true
	for _, in := range p.inputs {
		p.oneCodec = p.oneCodec && in.codecName == p.inputs[0].codecName
		p.allCertain = p.allCertain && in.certain
		if in.certain || len(in.stores) == 0 || *in.evidence&sampledFlag != 0 {
			continue
		}
		*in.evidence |= sampledFlag
		for _, key := range in.sample() {
			encoded := in.encode(key)
			p.learn(in, key, encoded, allPartitioners.placing(encoded, p.partition, p.count))
		}
	}
}

// settled reports whether the current item needs no check: the library has placed all inputs alike,
// or the key of the input record, as its producer wrote it, is where all inputs expect it. That
// saves encoding the key. Keys with spaces, and those of some offsets, do not qualify, so that a
// producer with another spelling is still found.
func (p *placement[K]) settled(in *placedInput[K]) bool {
	if !p.oneCodec || p.allCertain {
		return p.oneCodec
	}
	step := p.op.Step()
	if in.Processed || !p.established(in) || step.Topic != in.Topic.Name ||
		step.Record.Offset%encodingInterval == 0 || bytes.IndexByte(step.Record.Key, ' ') >= 0 {
		return false
	}
	own := in.candidates()
	for _, other := range p.inputs {
		if other.candidates()&own == 0 {
			return false
		}
	}
	return own.placing(PartitionKey(in.codec, step.Record.Key), p.partition, p.count) == own
}

// observe checks a key of an input, and adds it to the input's evidence.
func (p *placement[K]) observe(in *placedInput[K], key K) {
	var wanted partitioners
	for _, other := range p.inputs {
		if other == in || p.hasKeys(other) {
			wanted |= other.candidates()
		}
	}
	encoded := in.encode(key)
	placing := wanted.placing(encoded, p.partition, p.count)
	for _, other := range p.inputs {
		agrees := other.codecName == in.codecName && other.candidates()&placing != 0
		if other != in && !agrees && p.hasKeys(other) {
			p.compare(in, other, key, false)
		}
	}
	if !in.certain {
		p.learn(in, key, encoded, placing)
	}
}

func (p *placement[K]) learn(in *placedInput[K], key K, encoded []byte, placing partitioners) {
	before := *in.evidence
	after := before.with(encoded, placing, p.keysMin)
	if after == before || in.spellingVaries(encoded) {
		return
	}
	if after.candidates() != before.candidates() {
		in.examples = append(in.examples[max(len(in.examples)-examplesMax+1, 0):], key)
	}
	if *in.evidence = after; after.established(p.keysMin) && !before.established(p.keysMin) {
		*p.unverified = 1
	}
}

// verify checks the inputs' earlier keys against the established partitioners. That includes an
// input's own, because its rows may predate a call of Repartition.
func (p *placement[K]) verify() {
	*p.unverified = 0
	for _, in := range p.inputs {
		stored := in.sample()
		for _, other := range p.inputs {
			if !p.established(other) || other == in && !in.certain {
				continue
			}
			for _, key := range stored {
				p.compare(in, other, key, true)
			}
			disjoint := in.codecName == other.codecName && in.candidates()&other.candidates() == 0
			if disjoint && p.proves(in, other, nil) {
				for _, key := range in.examples {
					p.compare(in, other, key, false)
				}
				p.op.Stop(p.disagree(in, other))
			}
		}
	}
}

// compare stops the task or warns unless other would have a key of in in this partition.
func (p *placement[K]) compare(in, other *placedInput[K], key K, stored bool) {
	encoded := other.encode(key)
	switch {
	case other.candidates().placing(encoded, p.partition, p.count) != 0:
	case encoded == nil: // other cannot have this key
	case p.proves(in, other, encoded):
		p.op.Stop(p.misplaced(in, other, key, stored))
	case !p.warned:
		p.warned = true
		p.warn(in, other, key)
	}
}

// proves reports whether it is a fault that in has a key which other would have placed elsewhere. A
// processor's input may be placed on purpose, like settings that are sent to every partition, so it
// must also follow a known partitioner.
func (p *placement[K]) proves(in, other *placedInput[K], encoded []byte) bool {
	if p.processors && !in.certain && (in.evidence.keys() < p.keysMin || in.candidates() == 0) {
		return false
	}
	return other.certain || p.established(other) && !other.spellingVaries(encoded)
}

func (p *placement[K]) hasKeys(in *placedInput[K]) bool {
	return in.certain || in.evidence.keys() > 0
}

func (p *placement[K]) established(in *placedInput[K]) bool {
	return in.certain || in.evidence.established(p.keysMin)
}

func (in *placedInput[K]) candidates() partitioners {
	if in.certain {
		return murmur2
	}
	return in.evidence.candidates()
}

// spellingVaries reports whether a key is JSON with characters that libraries escape differently.
// Producers may agree on such a key although they differ from the codec.
func (in *placedInput[K]) spellingVaries(encoded []byte) bool {
	return strings.Contains(in.codecName, "JSON ") &&
		bytes.ContainsFunc(encoded, func(r rune) bool { return r == '\\' || r >= utf8.RuneSelf })
}

// encode returns the bytes that select a key's partition, which are valid until the next call. It
// returns nil if the codec fails, since the step itself may never need this encoding.
func (in *placedInput[K]) encode(key K) []byte {
	in.buffer = TryEncode(in.codec, in.buffer, key)
	return PartitionKey(in.codec, in.buffer)
}

// openStores opens those of the stores that are key-value stores with keys of type K.
func (in *placedInput[K]) openStores(op *task.Operator, specs []*graph.Store) {
	for _, spec := range specs {
		if schema, ok := spec.Schema.(interface{ keyCodec() Codec[K] }); ok {
			in.stores = append(in.stores, keyStore[K]{op.Store(spec), schema.keyCodec()})
		}
	}
}

// sample returns the first keys of each store.
func (in *placedInput[K]) sample() (keys []K) {
	for _, s := range in.stores {
		visited := 0
		s.Range(nil, nil, func(encoded, _ []byte, _ int64) bool {
			if key, ok := tryDecode(s.codec, encoded); ok {
				keys = append(keys, key)
			}
			visited++
			return visited < sampledKeysMax
		})
	}
	return keys
}
