package client

import (
	"encoding/binary"
	"errors"
	"fmt"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/jepsen/check"
	"odradek/sim/trace"
)

// Read is a record as a fetch gave it.
type Read struct {
	// Hash is Content.Hash of what it holds; Headers and Tombstone say whether it has some, and
	// whether it has no value.
	Hash               check.Hash
	Headers, Tombstone bool
	Offset             kafka.Offset
	// Timestamp is the record's; Own is the one that its producer gave it, and
	// LogAppendTime tells which of the two the topic keeps.
	Timestamp, Own kafka.Timestamp
	LogAppendTime  bool
}

// Hash stands for everything of a record that the broker must not change.
func (c *Content) Hash() check.Hash {
	var some [8][]byte
	parts := append(some[:0], c.Key, c.Value)
	for _, h := range c.Headers {
		parts = append(parts, []byte(h.Key), h.Value)
	}
	return check.HashOf(parts...)
}

// ErrPartial: the bytes end within a batch, though this broker sends whole ones.
var ErrPartial = errors.New("truncated record batch")

// Fetched is what a fetch gave: batches, of which some may be without records, and the
// records of those that are not control batches.
type Fetched struct {
	Batches []batch.Batch
	Records []Read
}

// Next is the offset behind what was given, or an offset if that was nothing: where the
// next fetch goes on.
func (f *Fetched) Next(offset kafka.Offset) kafka.Offset {
	if len(f.Batches) == 0 {
		return offset
	}
	return f.Batches[len(f.Batches)-1].NextOffset()
}

// Reader decodes what fetches gave. Clients read the same batches again and again, so it
// remembers what it found in each. The zero value is ready.
type Reader struct {
	codecs  batch.Codecs
	fetched Fetched
	known   map[identity][]Read
}

// identity tells batches apart by all of their bytes but for the base offset: by their own
// checksum, and by another function of the same bytes.
type identity struct {
	crc    uint32
	digest uint64
}

// ReadAll decodes what a fetch gave; the result lasts until the next call. Every batch is checked
// first, as a consumer does. An error wraps batch.ErrCorrupt or ErrPartial.
func (r *Reader) ReadAll(records []byte) (Fetched, error) {
	r.fetched = Fetched{r.fetched.Batches[:0], r.fetched.Records[:0]}
	f := &r.fetched
	for len(records) > 0 {
		b, rest, err := batch.Next(records)
		if errors.Is(err, batch.ErrShort) {
			return *f, fmt.Errorf("%w: %d bytes remain", ErrPartial, len(records))
		}
		if err == nil {
			err = b.Check()
		}
		if err != nil {
			return *f, err
		}
		records = rest
		f.Batches = append(f.Batches, b)
		if b.IsControl() {
			continue
		}
		base := len(f.Records)
		held, err := r.recordsOf(b)
		f.Records = append(f.Records, held...)
		for i := range held {
			f.Records[base+i].Offset += b.BaseOffset()
		}
		if err != nil {
			return *f, err
		}
	}
	return *f, nil
}

// Forget drops what is known of the batches so far, and keeps the memory to decode others.
func (r *Reader) Forget() { r.fetched, r.known = Fetched{}, nil }

// recordsOf returns a batch's records as if it were at offset 0.
func (r *Reader) recordsOf(b batch.Batch) ([]Read, error) {
	who := identity{b.CRC(), trace.Digest(b[batch.PrefixSize:])}
	if held, known := r.known[who]; known {
		return held, nil
	}
	held, err := decodeRecords(&r.codecs, b)
	if err != nil {
		return held, err
	}
	if r.known == nil {
		r.known = map[identity][]Read{}
	}
	r.known[who] = held
	return held, nil
}

func decodeRecords(codecs *batch.Codecs, b batch.Batch) ([]Read, error) {
	var all []Read
	it := b.Records(batch.Limits{Codecs: codecs, Passing: true})
	for it.Next() {
		r := it.Record()
		c := Content{r.Key, r.Value, r.Headers}
		one := Read{Hash: c.Hash(), Headers: len(r.Headers) > 0, Tombstone: r.Value == nil,
			Offset: kafka.Offset(r.OffsetDelta), Timestamp: b.Timestamp(r),
			LogAppendTime: b.TimestampType() == batch.LogAppendTime}
		origin := r.Value
		if origin == nil {
			origin = r.Key
			if len(r.Headers) > 0 && len(r.Headers[0].Value) >= originBytes {
				origin = r.Headers[0].Value
			}
		}
		if len(origin) >= originBytes {
			one.Own = kafka.Timestamp(binary.BigEndian.Uint64(origin[12:]))
		}
		all = append(all, one)
	}
	return all, it.Err()
}
