package records

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/clierr"
	"odradek/internal/base/wait"
	"odradek/internal/client/rawfetch"
)

// skipGaps finishes idle partitions that have no records left before their end offset. A range can
// end with offsets that compaction has removed, or with aborted records whose marker follows the
// last stable offset. kgo hides both, so the reader would never reach the end offset; skipGaps
// therefore sends its own fetches. It also abandons partitions that have become unavailable.
func (r *reader) skipGaps(ctx context.Context) error {
	for _, p := range r.ranges {
		if p.done || r.byID[p.partition] == nil {
			continue
		}
		empty, err := r.exhausted(ctx, p)
		if errors.Is(err, kerr.OffsetOutOfRange) {
			continue // the regular fetch gets the same error and reports it
		}
		if short, ok := errors.AsType[rawfetch.ShortBatchError](err); ok {
			return r.shortBatch(p, short)
		}
		if err != nil {
			if ctx.Err() != nil {
				return cli.ErrInterrupted
			}
			p.incomplete = &cli.Error{Cause: err,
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

// exhausted reports whether [next, end) contains no records to print.
func (r *reader) exhausted(ctx context.Context, p *partitionRange) (bool, error) {
	wanted := rawfetch.Partition{Topic: r.topic, TopicID: p.topicID, Index: p.partition,
		Offset: p.next, BytesMax: consumerPartitionBytesMax}
	for wanted.Offset < p.end {
		result, err := r.fetchFrom(ctx, p.leader, wanted)
		if errors.Is(err, kerr.ThrottlingQuotaExceeded) {
			return false, nil
		}
		if err != nil {
			return false, err
		}
		fetched, next := r.fetchOptions().Records(r.client, wanted, result)
		if errors.As(fetched.Err, new(rawfetch.ShortBatchError)) {
			return false, fetched.Err
		}
		// The regular fetch reports any other batch that cannot be decoded.
		if fetched.Err != nil || len(fetched.Records) > 0 || next == wanted.Offset {
			return false, nil
		}
		wanted.Offset = next
	}
	return true, nil
}

// checkGap fails if the client has skipped a part of a batch between the position and an offset.
func (r *reader) checkGap(ctx context.Context, p *partitionRange, end int64) error {
	if p.next < 0 || r.watch == nil || !r.watch.Suspects(r.topic, p.partition) {
		return nil
	}
	if !r.follow {
		end = min(end, p.end)
	}
	deadline := time.Now().Add(r.Timeout)
	p.verified = max(p.verified, p.next)
	for p.verified < end {
		err := r.verifyBatches(ctx, p)
		short, isShort := errors.AsType[rawfetch.ShortBatchError](err)
		switch {
		case err == nil:
		case isShort:
			return r.shortBatch(p, short)
		case errors.Is(err, kerr.OffsetOutOfRange):
			return nil // the gap has expired
		case ctx.Err() != nil:
			return cli.ErrInterrupted
		case time.Now().After(deadline):
			return clierr.Wrap(fmt.Sprintf("read %s partition %d", r.topic, p.partition), err)
		default:
			r.client.ForceMetadataRefresh()
			wait.Sleep(ctx, idleWait)
		}
	}
	return nil
}

// verifyBatches advances p.verified with one fetch.
func (r *reader) verifyBatches(ctx context.Context, p *partitionRange) error {
	leader, _, err := r.client.PartitionLeader(r.topic, p.partition)
	if err != nil {
		return err
	}
	wanted := rawfetch.Partition{Topic: r.topic, TopicID: p.topicID, Index: p.partition,
		Offset: p.verified, BytesMax: consumerPartitionBytesMax}
	result, err := r.fetchFrom(ctx, leader, wanted)
	if err != nil {
		return err
	}
	fetched, next := r.fetchOptions().Records(r.client, wanted, result)
	if next == p.verified {
		return cmp.Or[error](fetched.Err, kerr.OffsetNotAvailable)
	}
	p.verified = next
	return nil
}

func (r *reader) shortBatch(p *partitionRange, cause rawfetch.ShortBatchError) error {
	return &cli.Error{Cause: cause,
		Message: fmt.Sprintf("read %s partition %d: %v", r.topic, p.partition, cause),
		Hint:    fmt.Sprintf("to skip it, pass --partition %d --offset %d", p.partition, cause.Last+1)}
}

// fetchFrom fetches raw batches from a partition's leader.
func (r *reader) fetchFrom(
	ctx context.Context, leader int32, wanted rawfetch.Partition,
) (*kmsg.FetchResponseTopicPartition, error) {
	ctx, cancel := context.WithTimeout(ctx, r.Timeout)
	defer cancel()
	request := r.fetchOptions().Request(wanted)
	response, err := r.client.Broker(int(leader)).RetriableRequest(ctx, request)
	if err != nil {
		return nil, err
	}
	result, err := rawfetch.Single(response.(*kmsg.FetchResponse))
	if err != nil {
		return nil, err
	}
	return result, kerr.ErrorForCode(result.ErrorCode)
}

// fetchOptions has the client's isolation level, so that a fetch fails whenever the client's own
// fetch would.
func (r *reader) fetchOptions() rawfetch.Options {
	return rawfetch.Options{Committed: r.committed, BytesMax: consumerPartitionBytesMax}
}
