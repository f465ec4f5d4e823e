package records

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/client/rawfetch"
	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/clierr"
)

var errOpenTransaction = errors.New("an open transaction withholds the later records")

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
		result, err := r.fetchFrom(ctx, r.client.Broker(int(p.leader)), r.fetchOptions(), wanted)
		if errors.Is(err, kerr.ThrottlingQuotaExceeded) {
			return false, nil
		}
		if err != nil {
			return false, err
		}
		withheld := r.awaitsCommits && result.LastStableOffset <= wanted.Offset
		if withheld && time.Since(r.started) > r.Timeout {
			return false, errOpenTransaction
		}
		fetched, next := r.fetchOptions().Records(r.client, wanted, result)
		// The regular fetch reports a batch that cannot be decoded.
		if fetched.Err != nil || len(fetched.Records) > 0 || next == wanted.Offset {
			return false, nil
		}
		wanted.Offset = next
	}
	return true, nil
}

// stopAtBatch prints the records before a batch that the client cannot decode. It returns an error
// with a remedy, unless the command does not need that batch.
func (r *reader) stopAtBatch(
	ctx context.Context, polled kgo.FetchPartition, bad rawfetch.BatchError,
) error {
	p := r.byID[polled.Partition]
	if p == nil || p.done {
		return nil
	}
	bad = bad.Locate(func(offset int64) error { return r.decodeAt(ctx, p, offset) })
	r.emit(ctx, p.partition, slices.DeleteFunc(polled.Records,
		func(record *kgo.Record) bool { return record.Offset >= bad.First }))
	switch {
	case p.done || r.limitReached():
		return nil
	case !r.follow && bad.First >= p.end:
		r.finish(p)
		return nil
	}
	return r.batchError(p.partition, bad)
}

// decodeAt fetches from an offset, and returns the error of the first batch.
func (r *reader) decodeAt(ctx context.Context, p *partitionRange, offset int64) error {
	leader, _, err := r.client.PartitionLeader(r.topic, p.partition)
	if err != nil {
		return err
	}
	wanted := rawfetch.Partition{Topic: r.topic, TopicID: p.topicID, Index: p.partition,
		Offset: offset, BytesMax: 1}
	result, err := r.fetchFrom(ctx, r.client.Broker(int(leader)), r.fetchOptions(), wanted)
	if err != nil {
		return err
	}
	fetched, _ := r.fetchOptions().Records(r.client, wanted, result)
	return fetched.Err
}

func (r *reader) batchError(partition int32, bad rawfetch.BatchError) error {
	hint := "retry; if it persists, lower log.scrub.interval.ms briefly so that the broker repairs " +
		"the batch from a replica, or skip it with --partition and a later --offset"
	if bad.Malformed && r.group != "" {
		hint = fmt.Sprintf("to skip it, run `odradek groups reset-offsets %s --topic %s:%d --to %d "+
			"--execute`", r.group, r.topic, partition, bad.Last+1)
	} else if bad.Malformed {
		hint = fmt.Sprintf("to skip it, pass --partition %d --offset %d", partition, bad.Last+1)
	}
	return &cli.Error{Cause: bad, Hint: hint,
		Message: fmt.Sprintf("read %s partition %d: %v", r.topic, partition, bad)}
}

// fetchFrom fetches raw batches from a partition's leader.
func (o *consume) fetchFrom(
	ctx context.Context, leader *kgo.Broker, options rawfetch.Options, wanted rawfetch.Partition,
) (*kmsg.FetchResponseTopicPartition, error) {
	ctx, cancel := context.WithTimeout(ctx, o.Timeout)
	defer cancel()
	response, err := leader.RetriableRequest(ctx, options.Request(wanted))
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
