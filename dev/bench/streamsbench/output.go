package main

import (
	"context"
	"errors"
	"fmt"
	"hash/maphash"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/dev/bench/streamsbench/internal/workload"
	"odradek/jepsen/measure"
)

var hashSeed = maphash.MakeSeed()

// digest summarizes an output topic.
type digest struct {
	results int
	hash    uint64
}

// digester hashes the key, value and timestamp of output records. For a stream, it hashes every
// record in order. For a table, it hashes only each key's last record, because the earlier ones
// depend on the timing of commits.
type digester struct {
	stream digest
	table  map[uint64]uint64 // key hash to record hash; nil for a stream
}

func (d *digester) add(r *kgo.Record) {
	key := maphash.Bytes(hashSeed, r.Key)
	hash := maphash.Comparable(hashSeed, [...]uint64{
		d.stream.hash, key, maphash.Bytes(hashSeed, r.Value), uint64(r.Timestamp.UnixMilli())})
	switch {
	case d.table == nil:
		d.stream = digest{d.stream.results + 1, hash}
	case r.Value == nil:
		delete(d.table, key)
	default:
		d.table[key] = hash
	}
}

func (d *digester) digest() digest {
	sum := d.stream
	for _, hash := range d.table {
		sum = digest{sum.results + 1, sum.hash + hash}
	}
	return sum
}

// readOutput digests the committed output of an application.
func (t *testbed) readOutput(ctx context.Context, id string) (digest, error) {
	ctx, cancel := context.WithTimeout(ctx, measure.RoundTimeout)
	defer cancel()
	topic := id + workload.OutputSuffix
	ends, err := t.admin.ListEndOffsets(ctx, topic)
	if err = errors.Join(err, ends.Error()); err != nil {
		return digest{}, err
	}
	client, err := kgo.NewClient(kgo.SeedBrokers(t.address), kgo.ConsumeTopics(topic),
		kgo.FetchIsolationLevel(kgo.ReadCommitted()), kgo.KeepControlRecords())
	if err != nil {
		return digest{}, err
	}
	defer client.Close()
	var d digester
	if t.query.Table {
		d.table = map[uint64]uint64{}
	}
	for next := int64(0); next < ends[topic][0].Offset; {
		fetches := client.PollFetches(ctx)
		if err := fetches.Err(); err != nil {
			return digest{}, fmt.Errorf("read %s: %w", topic, err)
		}
		for r := range fetches.RecordsAll() {
			if next = r.Offset + 1; !r.Attrs.IsControl() {
				d.add(r)
			}
		}
	}
	return d.digest(), nil
}

// compareOutputs returns the number of results. It fails if the outputs of Go and Java differ or
// are empty.
func (t *testbed) compareOutputs(ctx context.Context) (int, error) {
	var java digest
	javaErr := make(chan error)
	go func() {
		var err error
		java, err = t.readOutput(ctx, javaID)
		javaErr <- err
	}()
	ours, err := t.readOutput(ctx, goID)
	if err = errors.Join(err, <-javaErr); err == nil && (ours != java || ours.results == 0) {
		err = fmt.Errorf("the outputs differ or are empty: Go has %+v, Java has %+v", ours, java)
	}
	return ours.results, err
}
