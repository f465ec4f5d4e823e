package task

import (
	"bytes"
	"errors"
	"fmt"

	"odradek/client/gateway"
	"odradek/connect/internal/convert"
	"odradek/schema"
)

const (
	// A partition's tail is its last tailOffsetsMin offsets. While those have only tombstones, markers
	// and aborted records, it grows by the factor tailGrowth.
	tailOffsetsMin = 16
	tailGrowth     = 16
	// A search ends after a range of searchOffsetsMax.
	searchOffsetsMax = 4096
	// tailBytesMax is how much is kept of each key or value.
	tailBytesMax = 1024
)

// tailOn returns the convert.Tail for a pipeline that runs on a thread.
func (r *runner) tailOn(thread Thread) convert.Tail {
	return func(topic string, keys bool, wanted func([]byte) bool) ([][]byte, error) {
		t := tail{runner: r, keys: keys, wanted: wanted}
		err := thread.OnLoop(func() error { return t.readTopic(topic) })
		inconclusive := wanted != nil && t.partial && len(t.found) == 0
		switch {
		case err == nil && inconclusive:
			return nil, convert.ErrUnsearched
		case err == nil:
			return t.found, nil
		case errors.Is(err, gateway.ErrAuthorization) && t.hasRecords:
			return nil, convert.ErrUnreadable
		case concernsTopic(err):
			return nil, nil // it is gone, or the attempt to write reports the error
		}
		return nil, fmt.Errorf("%w: read the newest records of topic %s: %v",
			schema.ErrUnavailable, topic, err)
	}
}

// tail collects the newest keys or values of a topic.
type tail struct {
	*runner
	keys       bool
	wanted     func([]byte) bool
	hasRecords bool
	partial    bool // older records were deleted, or the search has given up
	found      [][]byte
}

// tailRange is the search of one partition. It is reading the offsets [from, to).
type tailRange struct {
	logStartOffset, from, to int64
	newest                   [][]byte
}

func (t *tail) readTopic(name string) error {
	topics, err := t.gateway.DescribeTopics([]string{name})
	if err != nil || topics[0].Partitions == 0 {
		return err
	}
	var partitions []gateway.TopicPartition
	for p := range topics[0].Partitions {
		partitions = append(partitions, gateway.TopicPartition{Topic: name, Partition: p})
	}
	starts, err := t.gateway.ListOffsets(gateway.LogStartOffset, partitions)
	if err != nil {
		return err
	}
	ends, err := t.gateway.ListOffsets(gateway.LastStableOffset, partitions)
	if err != nil {
		return err
	}
	reader, err := t.gateway.NewReader(gateway.ReaderConfig{})
	if err != nil {
		return err
	}
	defer reader.Close()
	open := map[int32]*tailRange{}
	for i, p := range partitions {
		t.partial = t.partial || starts[i] > 0
		if from := max(starts[i], ends[i]-tailOffsetsMin); from < ends[i] {
			open[p.Partition] = &tailRange{logStartOffset: starts[i], from: from, to: ends[i]}
			reader.Assign(p, from)
			t.hasRecords = true
		}
	}
	return t.readRanges(reader, open)
}

func (t *tail) readRanges(reader gateway.Reader, open map[int32]*tailRange) error {
	for progress := t.gateway.Now(); len(open) > 0; {
		if t.gateway.Now().Sub(progress) > t.SessionTimeout {
			return fmt.Errorf("no progress for %v", t.SessionTimeout)
		}
		batches, err := reader.Poll(t.SessionTimeout)
		if err != nil {
			return err
		}
		for _, batch := range batches {
			if batch.Err != nil {
				return batch.Err
			}
			progress = t.gateway.Now()
			r := open[batch.Partition]
			t.collect(r, batch.Records)
			exhausted := t.wanted != nil && r.to-r.from >= searchOffsetsMax
			switch {
			case batch.Next < r.to:
			case len(r.newest) > 0, r.from == r.logStartOffset, exhausted:
				t.partial = t.partial || r.from > r.logStartOffset
				t.found = append(t.found, r.newest...)
				reader.Unassign(batch.TopicPartition)
				delete(open, batch.Partition)
			default:
				length := (r.to - r.from) * tailGrowth
				r.to = r.from
				r.from = max(r.logStartOffset, r.to-length)
				reader.Assign(batch.TopicPartition, r.from)
			}
		}
	}
	return nil
}

func (t *tail) collect(r *tailRange, records []gateway.Record) {
	for _, record := range records {
		raw := record.Value
		if t.keys {
			raw = record.Key
		}
		if raw != nil && (t.wanted == nil || t.wanted(raw)) {
			r.newest = append(r.newest, bytes.Clone(raw[:min(len(raw), tailBytesMax)]))
		}
	}
	r.newest = r.newest[max(0, len(r.newest)-tailOffsetsMin):]
}
