package main

import (
	"bytes"
	"context"
	"fmt"
	"hash/maphash"
	"maps"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/schema"
)

var hashSeed = maphash.MakeSeed()

// stream identifies a partition. The topic name omits the prefix "go." or "java.", so that both
// sides' output can be compared with the same digest.
type stream struct {
	topic     string
	partition int32
}

// digest summarizes the contents and order of the records in each partition.
type digest struct {
	records int64
	hashes  map[stream]uint64
	// sample is the first record, for error messages.
	sample string
}

func newDigest() *digest { return &digest{hashes: map[stream]uint64{}} }

// add hashes a record into the digest. A mirrored record is hashed in full, except for the headers
// that name its schema. For a change event, only the key, the before and after rows and the
// operation are hashed, because timestamps and log positions differ between runs.
func (d *digest) add(topic string, r *kgo.Record) {
	if d.records++; d.records == 1 {
		d.sample = fmt.Sprintf("%s %q", r.Key, r.Value)
	}
	s := stream{topic, r.Partition}
	hash := d.hashes[s]
	mix := func(a, b []byte) {
		hash = maphash.Comparable(hashSeed,
			[...]uint64{hash, maphash.Bytes(hashSeed, a), maphash.Bytes(hashSeed, b)})
	}
	if topic == mirrorTopic {
		hash += uint64(r.Timestamp.UnixMilli())
		mix(r.Key, r.Value)
		for _, h := range r.Headers {
			if !strings.HasSuffix(h.Key, schema.OriginSuffix) {
				mix([]byte(h.Key), h.Value)
			}
		}
	} else {
		rows, rest, _ := bytes.Cut(r.Value, []byte(`"source":`))
		_, operation, _ := bytes.Cut(rest, []byte(`"op":"`))
		mix(r.Key, rows)
		mix(operation[:min(1, len(operation))], nil)
	}
	d.hashes[s] = hash
}

// consume reads output until the digest has the given number of records, for at most one second.
func (d *digest) consume(ctx context.Context, client *kgo.Client, records int64) error {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	for d.records < records && ctx.Err() == nil {
		fetches := client.PollFetches(ctx)
		if err := fetches.Err(); err != nil && ctx.Err() == nil {
			return fmt.Errorf("read the output: %w", err)
		}
		for r := range fetches.RecordsAll() {
			_, topic, _ := strings.Cut(r.Topic, ".")
			d.add(topic, r)
		}
	}
	return nil
}

func (d *digest) check(want *digest) error {
	if maps.Equal(d.hashes, want.hashes) {
		return nil
	}
	return fmt.Errorf("the output is wrong: got %d records such as %s, want %d such as %s",
		d.records, d.sample, want.records, want.sample)
}
