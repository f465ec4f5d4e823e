package consume

import (
	"context"
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/cmd/odradek/internal/cli/clierr"
	"odradek/core/batch"
)

// skipGaps finishes idle partitions that have no records left before their end offset. Compaction
// can leave empty batches at the end of a log. kgo hides them, so the reader would never reach the
// end offset; skipGaps therefore fetches the raw batches. It also abandons partitions that have
// become unavailable.
func (r *reader) skipGaps(ctx context.Context) error {
	for _, p := range r.ranges {
		if p.done || r.byID[p.partition] == nil {
			continue
		}
		empty, err := r.exhausted(ctx, p)
		if errors.Is(err, kerr.OffsetOutOfRange) {
			continue // the regular fetch gets the same error and reports it
		}
		if err != nil {
			if ctx.Err() != nil {
				return clierr.ErrInterrupted
			}
			p.incomplete = &clierr.Error{Cause: err,
				Message: fmt.Sprintf("cannot be read from offset %d: %s", p.next, clierr.Message(err))}
			r.warnIncomplete(p)
			r.finish(p)
		} else if empty {
			p.next = p.end
			r.finish(p)
		}
	}
	return nil
}

// exhausted reports whether [next, end) contains no data records.
func (r *reader) exhausted(ctx context.Context, p *partitionRange) (bool, error) {
	for next := p.next; next < p.end; {
		bytes, err := r.fetchAt(ctx, p, next)
		if err != nil {
			return false, err
		}
		before := next
		for len(bytes) > 0 {
			b, rest, err := batch.Next(bytes)
			if err != nil {
				break // the last batch of a response may be truncated
			}
			if b.RecordCount() > 0 && !b.IsControl() && int64(b.LastOffset()) >= p.next {
				return false, nil
			}
			next, bytes = max(next, int64(b.NextOffset())), rest
		}
		if next == before {
			return false, nil
		}
	}
	return true, nil
}

// fetchAt fetches raw batches at an offset from the partition leader.
func (r *reader) fetchAt(ctx context.Context, p *partitionRange, offset int64) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, r.Timeout)
	defer cancel()
	raw, err := r.client.Broker(int(p.leader)).RetriableRequest(ctx, r.fetchRequest(p, offset))
	if err != nil {
		return nil, err
	}
	response := raw.(*kmsg.FetchResponse)
	if err := kerr.ErrorForCode(response.ErrorCode); err != nil {
		return nil, err
	}
	for _, t := range response.Topics {
		for _, got := range t.Partitions {
			return got.RecordBatches, kerr.ErrorForCode(got.ErrorCode)
		}
	}
	return nil, nil
}

// fetchRequest returns a Fetch request with the client's isolation level, so that it fails whenever
// the client's own fetch would.
func (r *reader) fetchRequest(p *partitionRange, offset int64) *kmsg.FetchRequest {
	request := kmsg.NewPtrFetchRequest()
	request.MaxBytes = consumerPartitionBytesMax
	if r.committed {
		request.IsolationLevel = 1
	}
	topic := kmsg.NewFetchRequestTopic()
	topic.Topic, topic.TopicID = r.topic, p.topicID
	partition := kmsg.NewFetchRequestTopicPartition()
	partition.Partition = p.partition
	partition.FetchOffset = offset
	partition.PartitionMaxBytes = consumerPartitionBytesMax
	topic.Partitions = append(topic.Partitions, partition)
	request.Topics = append(request.Topics, topic)
	return request
}
