package flow

import (
	"bytes"
	"fmt"

	"odradek/streams/internal/graph"
	"odradek/streams/internal/store"
	"odradek/streams/internal/task"
)

// sampledKeysMax bounds the keys that a task reads from each store to check their placement.
const sampledKeysMax = 1000

// The check always encodes the keys of the offsets below encodedOffsets and of the multiples of
// encodingInterval. The interval is prime, so that it does not coincide with transaction markers.
const encodedOffsets, encodingInterval = 1000, 61

// placement checks that the inputs of a step have equal keys in equal partitions.
//
// A task sees only its own partition, so it infers the partitioner of each input from the keys that
// it finds there. Once an input has established a known partitioner, a key of another input stops
// the task if that partitioner would put it elsewhere. Too few keys, or a custom partitioner,
// establish nothing. The witness covers those by comparing the keys of all tasks.
type placement[K any] struct {
	op               *task.Operator
	partition, count int32
	inputs           []*placedInput[K]
	witness          *witness[K]
}

// placedInput is one origin of one input.
type placedInput[K any] struct {
	graph.Origin
	role      string
	codec     Codec[K]
	codecName string
	json      bool // the codec is JSON, whose spaces vary among producers
	certain   bool // the library places the keys, with murmur2 and codec
	keysMin   int  // the number of distinct keys that establish a partitioner
	evidence  *evidence
	reviewed  evidence // the latest evidence that has passed review
	finding   string   // describes the key that ruled out murmur2, if this task has read it
	stores    []keyStore[K]
	buffer    []byte
	// merged is the stream in which this origin is merged with others, unless it is a side of a join.
	merged *graph.Node
	list   *keyList[K]

	spelled       Spelled // nil unless the codec has several spellings
	spellsAsCodec bool    // the producer has written an ambiguous key as the codec does
}

type keyStore[K any] struct {
	store  *store.Store // not embedded, which would compile its methods again for each K
	schema KeySchema[K]
}

// KeySchema is the Schema of a store that holds the keys of records.
type KeySchema[K any] interface {
	KeyCodec() Codec[K]
	// RecordKey returns the encoded key of an entry, or nil if the entry does not stand for one.
	RecordKey(storeKey []byte) []byte
	// PlacedKey returns the part of RecordKey that selects the partition.
	PlacedKey(storeKey []byte) []byte
}

// rawKey returns the key of the current item of in as its producer wrote it, or nil.
func (p *placement[K]) rawKey(in *placedInput[K]) []byte {
	if step := p.op.Step(); !in.Processed && step.Topic == in.Topic.Name {
		return step.Record.Key
	}
	return nil
}

// settled reports whether the current item of in can do without the check, which encodes its key.
// Usually the key of the input record, as its producer wrote it, shows that there is nothing to
// learn. Some offsets never qualify, so that another spelling or codec is still found.
func (p *placement[K]) settled(in *placedInput[K]) bool {
	step, e := p.op.Step(), *in.evidence
	if offset := step.Record.Offset; offset < encodedOffsets || offset%encodingInterval == 0 ||
		e != in.reviewed || e&sampledFlag == 0 {
		return false
	}
	if in.spelled != nil && !in.certain {
		return false // only some keys have two spellings
	}
	if e.candidates() == 0 {
		return true
	}
	if in.certain || in.Processed || step.Topic != in.Topic.Name {
		return e.keys() >= in.keysMin
	}
	raw := step.Record.Key
	return !(in.json && bytes.IndexByte(raw, ' ') >= 0) &&
		e.with(raw, p.partition, p.count, in.keysMin) == e
}

// observe checks a key of an input.
func (p *placement[K]) observe(in *placedInput[K], key K) {
	p.checkSpelling(in, key) // first, because its error is more specific
	p.sample()
	p.learn(in, key, false)
	p.review(in)
	p.witness.add(in.list, key)
}

// checkSpelling stops a join if a producer's spelling has put a key into this partition, while the
// library or a producer with the codec's spelling puts its partners into another.
func (p *placement[K]) checkSpelling(in *placedInput[K], key K) {
	if in.certain || in.spelled == nil || in.role == lookupRole {
		return
	}
	read := p.op.Step().Record.Key
	if own := in.encode(key); !in.spellsAsCodec && bytes.Equal(read, own) {
		in.spellsAsCodec = in.spelled.IsAmbiguous(own)
	}
	for _, other := range p.inputs {
		known := other.certain || (other.spellsAsCodec && other.established())
		if other.spelled == nil || !known || in.role == other.role || !in.joins(other) {
			continue
		}
		theirs := other.encode(key)
		if other.spelled.Respells(read, theirs) &&
			other.candidates().partition(theirs, p.count) != p.partition {
			p.op.Stop(in.stop(other, fmt.Sprintf("topic %s has the key %.64q, which the codec writes "+
				"as %.64q (see schemas.SortKeyFields)", in.topics(), read, theirs)))
		}
	}
}

// observeRequest notes a request of a foreign-key join, whose key needs no check.
func (p *placement[K]) observeRequest(in *placedInput[K]) {
	p.sample()
	*in.evidence |= 1 << bitmapShift
	p.review(in)
}

// sample learns from the rows that were stored before there was evidence, as by the first release.
func (p *placement[K]) sample() {
	for _, in := range p.inputs {
		if *in.evidence&sampledFlag == 0 {
			*in.evidence |= sampledFlag
			for _, key := range in.storedKeys() {
				p.learn(in, key, true)
			}
		}
	}
}

// learn adds a key to the evidence of an input, and compares it with that of the others.
func (p *placement[K]) learn(in *placedInput[K], key K, stored bool) {
	encoded, before := in.encode(key), *in.evidence
	if encoded == nil {
		return
	}
	*in.evidence = before.with(encoded, p.partition, p.count, in.keysMin)
	if before.candidates()&^in.candidates()&murmur2 != 0 {
		in.finding = p.describe(in, key, stored)
	}
	for _, other := range p.inputs {
		// The rows beyond the sample may still rule out the partitioner that stored keys suggest.
		conclusive := !stored || in.certain || other.certain
		if conclusive && in.joins(other) && other.established() {
			p.compare(in, other, key)
		}
	}
}

// compare stops the task if the partitioner and the codec of other would put a key of in elsewhere.
func (p *placement[K]) compare(in, other *placedInput[K], key K) {
	theirs := other.encode(key)
	if theirs == nil || p.fits(other, theirs) {
		return
	}
	if own := in.encode(key); !bytes.Equal(own, theirs) {
		p.op.Stop(in.stop(other, p.codecsDiffer(in, other, own, theirs)))
	}
	if !p.maySpellAlike(in, other, theirs) {
		p.op.Stop(in.stop(other, p.partitionersDiffer(in, other)))
	}
}

// maySpellAlike reports whether the current key of in is here only because its producer spells it
// differently from the codec, as that of other may too. The earlier keys of other rule that out for
// the spaces and the field order of JSON, but not for escapes.
func (p *placement[K]) maySpellAlike(in, other *placedInput[K], encoded []byte) bool {
	if other.certain || in.certain {
		return false
	}
	raw := p.op.Step().Record.Key
	escapes := bytes.IndexByte(raw, '\\') >= 0 || bytes.IndexByte(encoded, '\\') >= 0
	return !in.Processed && p.fits(other, raw) && (escapes || !in.json)
}

// fits reports whether a partitioner that can have placed the keys of in puts a key into this task.
func (p *placement[K]) fits(in *placedInput[K], encoded []byte) bool {
	return in.evidence.with(encoded, p.partition, p.count, 0).candidates() != 0
}

// review stops the task if the earlier keys of in and of another input prove two partitioners.
func (p *placement[K]) review(in *placedInput[K]) {
	for _, other := range p.inputs {
		if in.candidates()&other.candidates() == 0 && in.proves(other) {
			p.op.Stop(in.stop(other, p.partitionersDiffer(in, other)))
		}
	}
	in.reviewed = *in.evidence
}

// joins reports whether the keys of in look for partners among those of other.
func (in *placedInput[K]) joins(other *placedInput[K]) bool {
	if in.role == lookupRole || other.role == lookupRole {
		return in.role == rightRole || other.role == rightRole
	}
	return in.role != other.role || (in.role == processorRole && in.Topic != other.Topic)
}

// proves reports whether it is a fault that no known partitioner fits the earlier keys of both
// inputs. In a merged stream, every key that contradicts the partitioner of another topic gets a
// second row. In a join, it may be the exception of a partitioner that both sides share.
func (in *placedInput[K]) proves(other *placedInput[K]) bool {
	if in.mergedWith(other) {
		haveKeys := in.evidence.keys() > 0 && other.evidence.keys() > 0
		return haveKeys && (in.established() || other.established())
	}
	return in.joins(other) && in.established() && other.established()
}

func (in *placedInput[K]) mergedWith(other *placedInput[K]) bool {
	return in.merged != nil && in.merged == other.merged && in != other
}

// established reports whether the library places the keys, or a known partitioner has placed too
// many for a coincidence.
func (in *placedInput[K]) established() bool {
	return (in.certain || in.evidence.keys() >= in.keysMin) && in.candidates() != 0
}

func (in *placedInput[K]) candidates() partitioners { return in.evidence.candidates() }

// encode returns the bytes that select a key's partition, which are valid until the next call. It
// returns nil if the codec fails, since the step itself may never need this encoding.
func (in *placedInput[K]) encode(key K) []byte {
	in.buffer = TryEncode(in.codec, in.buffer, key)
	return PartitionKey(in.codec, in.buffer)
}

// storedKeys returns the first keys of each store.
func (in *placedInput[K]) storedKeys() (keys []K) {
	for _, s := range in.stores {
		visited := 0
		s.store.Range(nil, nil, func(storeKey, _ []byte, _ int64) bool {
			encoded := s.schema.RecordKey(storeKey)
			if encoded == nil {
				return true
			}
			if key, ok := tryDecode(s.schema.KeyCodec(), encoded); ok {
				keys = append(keys, key)
			}
			visited++
			return visited < sampledKeysMax
		})
	}
	return keys
}
