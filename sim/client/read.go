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

// Read is a fetched record.
type Read struct {
	// Hash is the record's Content.Hash. Headers is set if it has headers, and Tombstone if its value
	// is null.
	Hash               check.Hash
	Headers, Tombstone bool
	Offset             kafka.Offset
	// Timestamp is the fetched timestamp and Own the one that the producer assigned. They may differ
	// if LogAppendTime is set.
	Timestamp, Own kafka.Timestamp
	LogAppendTime  bool
}

// Hash returns a hash of the parts of a record that the broker must not change.
func (c *Content) Hash() check.Hash {
	var some [8][]byte
	parts := append(some[:0], c.Key, c.Value)
	for _, h := range c.Headers {
		parts = append(parts, []byte(h.Key), h.Value)
	}
	return check.HashOf(parts...)
}

// ErrPartial reports fetched data that ends inside a batch. This broker always sends whole batches.
var ErrPartial = errors.New("truncated record batch")

// Fetched holds the fetched batches, some of which may be empty, and the records of the non-control
// batches.
type Fetched struct {
	Batches []batch.Batch
	Records []Read
}

// Next returns the next fetch offset: the end of the last batch, or offset if there is no batch.
func (f *Fetched) Next(offset kafka.Offset) kafka.Offset {
	if len(f.Batches) == 0 {
		return offset
	}
	return f.Batches[len(f.Batches)-1].NextOffset()
}

// Reader decodes fetched data. It caches each batch's records, because clients read the same
// batches repeatedly. The zero value is ready to use.
type Reader struct {
	codecs  batch.Codecs
	fetched Fetched
	known   map[identity][]Read
}

// identity identifies a batch regardless of its base offset, by its CRC and a second digest of its
// bytes.
type identity struct {
	crc    uint32
	digest uint64
}

// ReadAll validates and decodes fetched batches, as a consumer does. The result is valid until the
// next call. An error wraps batch.ErrCorrupt or ErrPartial.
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
		decoded, err := r.recordsOf(b)
		f.Records = append(f.Records, decoded...)
		for i := range decoded {
			f.Records[base+i].Offset += b.BaseOffset()
		}
		if err != nil {
			return *f, err
		}
	}
	return *f, nil
}

// Reset clears the cache but keeps the codecs' buffers.
func (r *Reader) Reset() { r.fetched, r.known = Fetched{}, nil }

// recordsOf returns a batch's records as if it were at offset 0.
func (r *Reader) recordsOf(b batch.Batch) ([]Read, error) {
	key := identity{b.CRC(), trace.Digest(b[batch.PrefixSize:])}
	if decoded, known := r.known[key]; known {
		return decoded, nil
	}
	decoded, err := decodeRecords(&r.codecs, b)
	if err != nil {
		return decoded, err
	}
	if r.known == nil {
		r.known = map[identity][]Read{}
	}
	r.known[key] = decoded
	return decoded, nil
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
