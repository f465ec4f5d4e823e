package mirror

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/connect"
	"odradek/connect/data"
	"odradek/internal/base/truncation"
)

const (
	batchRecordsMax = 1024
	// fetchesMax bounds the fetch responses in flight or in memory.
	fetchesMax = 8
	// fetchWait is the maximum wait of a fetch. It also bounds the delay before a new partition is
	// fetched, because the current fetch must return first.
	fetchWait = 500 * time.Millisecond
	// originHeader is added to each copied record under identity naming. Its value is the source's
	// cluster ID. To prevent cycles, a record is never copied to a cluster named in one of its origin
	// headers.
	originHeader = "__mirror.origin"
)

var bytesSchema = &data.Schema{Type: data.TypeBytes, Optional: true}

// source is a task of the Source connector.
type source struct {
	*link
	partitions map[connect.TopicPartition]*partition
	discovery  discovery
	settings   topicSettings
	progress   progress
	origin     connect.Header

	// The current batch. Its memory is reused by the next Poll.
	batch   connect.Batch
	headers []connect.Header
	spans   []span
}

func openSource(ctx context.Context, task *connect.Task) (connect.Source, error) {
	s := &source{partitions: map[connect.TopicPartition]*partition{}}
	for _, o := range task.Offsets {
		if o.Partition["cluster"] != task.Config.String("source.cluster.alias") {
			continue
		}
		p, err := parseOffset(o)
		if err != nil {
			return nil, fmt.Errorf("stored offset of %v: %w", o.Partition, err)
		}
		if owns(task, p.Topic, p.Partition) {
			s.partitions[p.TopicPartition] = p
		}
	}
	ctx, cancel := withAdminTimeout(ctx, task)
	defer cancel()
	fetchBytes := int32(task.Config.Int("source.consumer.fetch.max.bytes"))
	var err error
	s.link, err = openLink(ctx, task, kgo.FetchIsolationLevel(kgo.ReadCommitted()),
		kgo.KeepControlRecords(), kgo.ConsumeResetOffset(kgo.NoResetOffset()),
		kgo.FetchMaxBytes(fetchBytes), kgo.FetchMaxPartitionBytes(fetchBytes),
		kgo.MaxConcurrentFetches(fetchesMax), kgo.FetchMaxWait(fetchWait))
	if err != nil {
		return nil, err
	}
	s.origin = connect.Header{Key: originHeader, Value: []byte(s.source.id)}
	s.discovery = discovery{schedule: newSchedule(task.Config, "refresh.topics"), retryAt: time.Now()}
	s.settings = newTopicSettings(s.link)
	if err := s.progress.open(ctx, s.link); err != nil {
		return nil, errors.Join(err, s.link.Close())
	}
	return s, nil
}

// Poll implements connect.Source.
func (s *source) Poll(ctx context.Context) (connect.Batch, error) {
	clear(s.batch.Records)
	clear(s.headers)
	s.batch = connect.Batch{Records: s.batch.Records[:0], Position: s.position}
	s.headers, s.spans = s.headers[:0], nil
	err := s.progress.write()
	switch {
	case err != nil:
	case s.discovery.due():
		err = s.refresh(ctx)
	case s.settings.due():
		err = s.settings.sync(ctx)
	default:
		err = s.fetch(ctx)
	}
	if err != nil {
		return connect.Batch{}, err
	}
	s.progress.enqueue(s.spans)
	return s.batch, nil
}

func (s *source) fetch(ctx context.Context) error {
	wait, cancel := context.WithTimeout(ctx, pollTimeout)
	defer cancel()
	for _, fetch := range s.source.client.PollRecords(wait, batchRecordsMax) {
		for _, topic := range fetch.Topics {
			for _, fetched := range topic.Partitions {
				p := s.partitions[connect.TopicPartition{Topic: topic.Topic, Partition: fetched.Partition}]
				if p == nil {
					if fetched.Err != nil && wait.Err() == nil {
						return fmt.Errorf("fetch from the source cluster: %w", fetched.Err)
					}
					continue
				}
				if err := s.checkFetch(p, topic.TopicID, fetched); err != nil {
					return err
				}
				s.copyRecords(p, fetched.Records)
			}
		}
	}
	return ctx.Err()
}

// checkFetch verifies that a response continues the log that has been copied so far.
func (s *source) checkFetch(p *partition, id kadm.TopicID, fetched kgo.FetchPartition) error {
	if truncation.Harmless(fetched.Err, p.next) {
		return nil
	}
	if loss, ok := errors.AsType[*kgo.ErrDataLoss](fetched.Err); ok {
		return p.discontinuity("the source log was truncated to offset %d", loss.ResetTo)
	}
	switch err := fetched.Err; {
	case errors.Is(err, kerr.OffsetOutOfRange):
		return p.discontinuity("the source log was truncated, or records were deleted before they " +
			"were copied")
	case kerr.IsRetriable(err): // the topic may have been deleted
		s.discovery.retry()
	case err != nil:
		return fmt.Errorf("fetch %s from the source cluster: %w", p.TopicPartition, err)
	}
	if p.fetched || len(fetched.Records) == 0 {
		return nil
	}
	// Check the first fetch: the log may have changed since refresh checked it, and kgo silently
	// clamps a start offset to the log's range.
	p.fetched = true
	first := fetched.Records[0].Offset
	return errors.Join(p.checkIDs(id, p.mapID.Target),
		p.checkRange(min(fetched.LogStartOffset, first), first))
}

func (s *source) copyRecords(p *partition, records []*kgo.Record) {
	if len(records) == 0 {
		return
	}
	for _, r := range records {
		if r.Attrs.IsControl() || s.names.identity && slices.ContainsFunc(r.Headers, s.originIsTarget) {
			continue
		}
		if n := len(s.spans); n == 0 || !s.spans[n-1].extend(p, r.Offset) {
			s.spans = append(s.spans, span{partition: p, start: r.Offset, count: 1})
		}
		s.batch.Records = append(s.batch.Records, connect.Record{
			Topic: p.targetTopic, Partition: p.Partition, HasPartition: true, Time: r.Timestamp,
			Key: bytesValue(r.Key), Value: bytesValue(r.Value), Headers: s.copyHeaders(r.Headers),
		})
	}
	last := records[len(records)-1]
	p.next, p.epoch = last.Offset+1, last.LeaderEpoch
	s.storePosition(p, connect.NoOffset)
}

// storePosition adds a partition's position to the batch. targetMin is the target partition's end
// offset if the partition is just starting, and NoOffset otherwise.
func (s *source) storePosition(p *partition, targetMin int64) {
	s.batch.Offsets = append(s.batch.Offsets, p.stored(s.names.sourceAlias))
	s.spans = append(s.spans, span{partition: p, start: p.next, targetMin: targetMin})
}

func (s *source) originIsTarget(h kgo.RecordHeader) bool {
	return h.Key == originHeader && string(h.Value) == s.target.id
}

func (s *source) copyHeaders(headers []kgo.RecordHeader) []connect.Header {
	start := len(s.headers)
	for _, h := range headers {
		s.headers = append(s.headers, connect.Header(h))
	}
	if s.names.identity {
		s.headers = append(s.headers, s.origin)
	}
	return slices.Clip(s.headers[start:])
}

func bytesValue(b []byte) data.Value {
	if b == nil {
		return data.Value{Schema: bytesSchema}
	}
	return data.Value{Schema: bytesSchema, Data: b}
}

func (s *source) position(record int) string {
	for _, span := range s.spans {
		if record < span.count {
			return fmt.Sprintf("%s offset %d", span.partition.TopicPartition, span.start+int64(record))
		}
		record -= span.count
	}
	return ""
}

// Committed implements connect.CommitObserver.
func (s *source) Committed(_ context.Context, commit connect.Commit) error {
	s.progress.committed(commit.Targets)
	return nil
}

// Close implements connect.Source.
func (s *source) Close() error { return errors.Join(s.progress.flush(), s.link.Close()) }
