package httpsink

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"time"

	"odradek/connect"
	"odradek/connect/internal/extension"
	"odradek/connect/internal/transform"
	"odradek/netio/wait"
)

// commitInterval is how often progress is committed during a long Write to a slow endpoint. It
// limits the requests that are repeated after a crash.
const commitInterval = time.Second

var errTombstone = errors.New("the value is null, and behavior.on.null.values is fail")

type sink struct {
	*options
	task     *connect.Task
	client   *client
	reporter *reporter
	now      func() time.Time
	sleep    func(context.Context, time.Duration) bool

	partitions    map[connect.TopicPartition]*partition
	severalTopics bool
	lastHeartbeat time.Time
	interrupted   error // why no further request may start
	loggedSkip    bool
}

func open(ctx context.Context, task *connect.Task) (connect.Sink, error) {
	o, err := parseOptions(task.Config)
	if err != nil {
		return nil, err
	}
	c, err := newClient(task, o)
	if err != nil {
		return nil, err
	}
	r, err := openReporter(ctx, task)
	if err != nil {
		return nil, err
	}
	return &sink{options: o, task: task, client: c, reporter: r, now: time.Now, sleep: wait.Sleep,
		partitions: map[connect.TopicPartition]*partition{}, lastHeartbeat: time.Now(),
		severalTopics: len(task.Suspended) > 0}, nil
}

// Resume implements connect.Resumer.
func (s *sink) Resume(_ context.Context, offsets []connect.SinkOffset) error {
	for _, o := range offsets {
		p, err := resumePartition(o)
		if err = cmp.Or(err, s.reporter.checkInput(o.Topic)); err != nil {
			return err
		}
		if extension.IsStale(o) {
			if err := s.inherit(p); err != nil {
				return err
			}
		}
		if p.notBefore.Sub(s.now()) > s.maxRetryAfter { // the limit has been lowered
			p.notBefore = time.Time{}
		}
		s.partitions[o.TopicPartition] = p
		s.severalTopics = s.severalTopics || o.Topic != offsets[0].Topic
	}
	for _, p := range s.partitions {
		s.postpone(p, p.notBefore)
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
			return s.fail(err)
		}
	}
	return nil
}

// fail commits the progress so far, so that the next sink repeats no accepted request.
func (s *sink) fail(cause error) error {
	_ = s.commit() // the worker has seen this error itself
	return cause
}

// write handles a record. If no range covers the record, it starts a range that extends to end.
func (s *sink) write(ctx context.Context, p *partition, r *connect.SinkRecord, end int64) error {
	if err := s.advance(ctx, p, r.Origin.Offset); err != nil {
		return err
	}
	if len(p.ends) == 0 {
		if err := s.checkNewRange(p, r.Origin.Offset); err != nil {
			return err
		}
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
	if p.inheritedEnd > 0 && offset >= p.inheritedEnd {
		if err := s.endInheritedRanges(p); err != nil {
			return err
		}
	}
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
	if !s.keysDependOnRanges() {
		return nil
	}
	return s.commit()
}

func (s *sink) add(ctx context.Context, p *partition, record *connect.SinkRecord) error {
	truncates := transform.IsTruncate(&record.Record)
	if record.Value.Data == nil {
		if truncates && s.onNull != "delete" {
			return nil
		}
		switch s.onNull {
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
	if err != nil && truncates {
		err = transform.ExplainTruncate(err)
	}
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
	return s.rejectItem(ctx, item{origin: record.Origin}, response{}, cause)
}

// rejectItem reports an invalid record, and returns nil if it may be skipped.
func (s *sink) rejectItem(ctx context.Context, it item, res response, cause error) error {
	if err := s.reporter.reportError(ctx, it, res, cause); err != nil {
		return err
	}
	behavior := s.task.Config.String("behavior.on.error")
	if behavior == "fail" {
		return s.task.Reject(connect.SinkRecord{Origin: it.origin}, cause)
	}
	if behavior == "log" || !s.loggedSkip {
		s.task.Logger.Warn("record skipped", "position", it.origin.String(), "error", cause,
			"behavior.on.error", behavior)
	}
	s.loggedSkip = true
	return nil
}

func (s *sink) sendBatch(ctx context.Context, p *partition) error {
	if len(p.batch) == 0 {
		return nil
	}
	if err := s.deliver(ctx, p, len(p.batch)); err != nil {
		return err
	}
	p.batch, p.bytes = nil, 0
	return nil
}

// deliver sends the first n records of the batch and removes them. It bisects a rejected request to
// isolate the invalid records.
func (s *sink) deliver(ctx context.Context, p *partition, n int) error {
	first, end := p.batch[0].origin, p.batch[n-1].origin.Offset+1
	res, err := s.send(ctx, p, s.newRequest(p, p.batch[:n]))
	f, failed := errors.AsType[*failure](err)
	switch {
	case err == nil:
		if err := s.reporter.report(ctx, resultPrefix, p.batch[:n], res); err != nil {
			return err
		}
	case !failed:
		return err
	case !f.rejected:
		return s.scope(p, f, fmt.Errorf("send %s: %w", first, err))
	case n == 1:
		if err := s.rejectItem(ctx, p.batch[0], res, err); err != nil {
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
	// The last record decides, so that a batch with any new record has a new key after a restore.
	topicID := p.resumed.TopicIDAt(items[len(items)-1].origin.Offset)
	fmt.Fprintf(hash, "%q %x %s %d ", s.task.Connector, topicID, items[0].origin, len(items))
	hash.Write(body) // a corrected record needs a new key, to avoid a cached rejection
	if items[0].method == http.MethodDelete {
		fmt.Fprint(hash, items[0].url)
	}
	if topicID == [16]byte{} { // brokers before Kafka 2.8 have no topic IDs
		fmt.Fprintf(hash, " %q %d", s.task.Deployment, items[0].origin.Time.UnixMilli())
	}
	return request{items[0].target, body, hex.EncodeToString(hash.Sum(nil)[:16])}
}

func (s *sink) commit() error {
	var offsets []connect.SinkOffset
	for _, p := range s.partitions {
		if p.dirty && p.next >= 0 {
			offsets, p.dirty = append(offsets, p.position()), false
		}
	}
	if len(offsets) == 0 {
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
			return nil, s.fail(err)
		}
	}
	for _, o := range consumed {
		if o.Offset != connect.NoOffset {
			offsets = append(offsets, s.partitions[o.TopicPartition].position())
		}
	}
	s.lastHeartbeat = s.now()
	return offsets, nil
}

// Close implements connect.Sink.
func (s *sink) Close() error {
	s.reporter.close()
	s.client.http.CloseIdleConnections()
	return nil
}
