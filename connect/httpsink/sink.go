package httpsink

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"odradek/connect"
)

const (
	// commitInterval is how often progress is committed during a long Write to a slow endpoint. It
	// limits the requests that are repeated after a crash.
	commitInterval = time.Second
	rangesPrefix   = "http-sink "
)

var errTombstone = errors.New("the value is null, and behavior.on.null.values is fail")

type sink struct {
	*options
	task       *connect.Task
	client     *client
	partitions map[connect.TopicPartition]*partition
	lastCommit time.Time
}

type partition struct {
	connect.TopicPartition
	topicID [16]byte
	next    int64   // the offset after the last record that was handled or added to batch
	ends    []int64 // end offsets of the ranges (see doc.go), ascending; no batch crosses one
	dirty   bool    // there is progress to commit
	batch   []item
	bytes   int
}

// position returns the offset to commit, which is always at a batch boundary.
func (p *partition) position() connect.SinkOffset {
	o := connect.SinkOffset{TopicPartition: p.TopicPartition, Offset: p.next}
	if len(p.batch) > 0 {
		o.Offset = p.batch[0].origin.Offset
	}
	if len(p.ends) > 0 {
		ends, _ := json.Marshal(p.ends) // encoding integers cannot fail
		o.Metadata = rangesPrefix + string(ends)
	}
	return o
}

// dropRanges removes the ranges that end at or before offset.
func (p *partition) dropRanges(offset int64) {
	p.ends = slices.DeleteFunc(p.ends, func(end int64) bool { return end <= offset })
}

func open(_ context.Context, task *connect.Task) (connect.Sink, error) {
	o, err := parseOptions(task.Config)
	if err != nil {
		return nil, err
	}
	c, err := newClient(task, o)
	if err != nil {
		return nil, err
	}
	return &sink{o, task, c, map[connect.TopicPartition]*partition{}, time.Now()}, nil
}

// Resume implements connect.Resumer.
func (s *sink) Resume(_ context.Context, offsets []connect.SinkOffset) error {
	for _, o := range offsets {
		p := &partition{TopicPartition: o.TopicPartition, topicID: o.TopicID, next: o.Offset}
		if ends, ok := strings.CutPrefix(o.Metadata, rangesPrefix); ok {
			if err := json.Unmarshal([]byte(ends), &p.ends); err != nil {
				return fmt.Errorf("offset metadata of %s: %w; set the offset again", o.TopicPartition, err)
			}
		}
		s.partitions[o.TopicPartition] = p
	}
	return nil
}

// Write implements connect.Sink.
func (s *sink) Write(ctx context.Context, records []connect.SinkRecord) error {
	ends := map[connect.TopicPartition]int64{}
	for i := range records {
		ends[records[i].Origin.TopicPartition] = records[i].Origin.Offset + 1
	}
	for i := range records {
		p := s.partitions[records[i].Origin.TopicPartition]
		if err := s.write(ctx, p, &records[i], ends[p.TopicPartition]); err != nil {
			if ctx.Err() == nil {
				// Commit the progress so far. Otherwise each restart would repeat the requests that preceded
				// the failed one.
				_ = s.commit()
			}
			return err
		}
	}
	return nil
}

// write handles a record. If no range covers the record, it starts a range that extends to end.
func (s *sink) write(ctx context.Context, p *partition, r *connect.SinkRecord, end int64) error {
	if err := s.advance(ctx, p, r.Origin.Offset); err != nil {
		return err
	}
	if len(p.ends) == 0 {
		if err := s.addRanges(p, end); err != nil {
			return err
		}
	}
	if err := s.add(ctx, p, r); err != nil {
		return err
	}
	return s.advance(ctx, p, r.Origin.Offset+1)
}

// advance moves to an offset, and sends the batch if it is full or its range has ended.
func (s *sink) advance(ctx context.Context, p *partition, offset int64) error {
	rewound := offset < p.next // the log was truncated
	p.next, p.dirty = offset, p.dirty || offset != p.next
	if !rewound && len(p.batch) < s.batchRecords && len(p.ends) > 0 && offset < p.ends[0] {
		return nil
	}
	if err := s.sendBatch(ctx, p); err != nil {
		return err
	}
	if p.dropRanges(offset); rewound {
		p.ends = nil
	}
	return nil
}

// addRanges adds batch boundaries. If idempotency keys depend on the boundaries, it commits them
// before any request uses them.
func (s *sink) addRanges(p *partition, ends ...int64) error {
	p.ends, p.dirty = slices.Compact(slices.Concat(ends, p.ends)), true
	if s.batchRecords == 1 || s.keyHeader == "" {
		return nil
	}
	return s.commit()
}

func (s *sink) add(ctx context.Context, p *partition, record *connect.SinkRecord) error {
	if record.Value.Data == nil {
		switch s.task.Config.String("behavior.on.null.values") {
		case "ignore":
			return nil
		case "log":
			s.task.Logger.Info("skipping a tombstone", "record", record.Origin.String())
			return nil
		case "fail":
			return s.rejectUnsent(ctx, p, record, errTombstone)
		}
	}
	it, err := s.encode(record)
	if err != nil {
		return s.rejectUnsent(ctx, p, record, err)
	}
	size := len(s.prefix) + p.bytes + len(it.body) + len(s.suffix)
	if len(p.batch) > 0 && (it.target != p.batch[0].target || size > s.batchBytes) {
		if err := s.sendBatch(ctx, p); err != nil {
			return err
		}
	}
	p.batch, p.bytes = append(p.batch, it), p.bytes+len(it.body)+len(s.separator)
	return nil
}

// rejectUnsent rejects a record after delivering those before it.
func (s *sink) rejectUnsent(
	ctx context.Context, p *partition, record *connect.SinkRecord, cause error,
) error {
	if err := s.sendBatch(ctx, p); err != nil {
		return err
	}
	return s.task.Reject(*record, cause)
}

func (s *sink) sendBatch(ctx context.Context, p *partition) error {
	if len(p.batch) == 0 {
		return nil
	}
	if err := s.deliver(ctx, p, len(p.batch)); err != nil {
		return err
	}
	p.batch, p.bytes = nil, 0
	if time.Since(s.lastCommit) < commitInterval {
		return nil
	}
	return s.commit()
}

// deliver sends the first n records of the batch and removes them. It bisects a rejected request to
// isolate the invalid records.
func (s *sink) deliver(ctx context.Context, p *partition, n int) error {
	first, end := p.batch[0].origin, p.batch[n-1].origin.Offset+1
	err := s.client.send(ctx, s.newRequest(p, p.batch[:n]))
	f, failed := errors.AsType[*failure](err)
	switch {
	case err == nil:
	case !failed || !f.rejected:
		return fmt.Errorf("send %s: %w", first, err)
	case n == 1:
		if err := s.task.Reject(connect.SinkRecord{Origin: first}, err); err != nil {
			return err
		}
	default:
		if err := s.addRanges(p, p.batch[n/2-1].origin.Offset+1, end); err != nil {
			return err
		}
		if err := s.deliver(ctx, p, n/2); err != nil {
			return err
		}
		return s.deliver(ctx, p, n-n/2)
	}
	p.batch, p.dirty = p.batch[n:], true
	p.dropRanges(end)
	return nil
}

func (s *sink) newRequest(p *partition, items []item) request {
	body, hash := s.join(items), sha256.New()
	fmt.Fprintf(hash, "%q %x %s %d ", s.task.Connector, p.topicID, items[0].origin, len(items))
	hash.Write(body) // a corrected record needs a new key, to avoid a cached rejection
	return request{items[0].target, body, hex.EncodeToString(hash.Sum(nil)[:16])}
}

func (s *sink) commit() error {
	var offsets []connect.SinkOffset
	for _, p := range s.partitions {
		if p.dirty {
			offsets, p.dirty = append(offsets, p.position()), false
		}
	}
	if s.lastCommit = time.Now(); len(offsets) == 0 {
		return nil
	}
	return s.task.Commit(offsets)
}

// Flush implements connect.Sink. It does nothing. Write leaves a batch unsent only while it resends
// a range of offsets after a restart, and that batch must wait for its remaining records to be the
// same as before.
func (s *sink) Flush(context.Context) error { return nil }

// Checkpoint implements connect.Checkpointer.
func (s *sink) Checkpoint(
	ctx context.Context, consumed []connect.SinkOffset, _ bool,
) (offsets []connect.SinkOffset, err error) {
	for _, o := range consumed {
		p := s.partitions[o.TopicPartition]
		if o.Offset == connect.NoOffset {
			continue
		}
		// Advance to the consumed offset, which sends a waiting batch if its range has ended. Write
		// cannot detect that end if compaction or a filter has removed the range's last record.
		if err := s.advance(ctx, p, o.Offset); err != nil {
			return nil, err
		}
		offsets = append(offsets, p.position())
	}
	s.lastCommit = time.Now()
	return offsets, nil
}

// Close implements connect.Sink.
func (s *sink) Close() error {
	s.client.http.CloseIdleConnections()
	return nil
}
