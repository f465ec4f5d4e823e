package records

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/client/gateway/franz"
	"odradek/client/rawfetch"
	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/clierr"
	"odradek/cmd/odradek/internal/connection"
	"odradek/core/base/units"
)

// idleWait is the poll timeout, after which skipGaps checks the unfinished partitions.
const idleWait = 500 * time.Millisecond

// partitionRange is the offset range [next, end) left to read from a partition.
type partitionRange struct {
	topicID   [16]byte
	partition int32
	leader    int32
	next      int64
	end       int64
	done      bool
	// unresolved is the start position of a partition that was unavailable, in which case next is -1.
	// The client resolves it when it reaches the leader.
	unresolved kgo.Offset
	// notBefore, if not zero, suppresses output until the first record with that timestamp or a later
	// one.
	notBefore time.Time
	// incomplete is set if the partition may have records that cannot be read.
	incomplete error
	// omitted are the transactions that were open at startup. Only a follower prints them.
	omitted openTransactions

	// These fields are used only in a group. epoch is the leader epoch of the record before next, and
	// marked is the offset of the last checkpoint. Each is -1 if unknown.
	epoch  int32
	marked int64
}

// start returns the offset at which the client begins to fetch.
func (p *partitionRange) start() kgo.Offset {
	if p.next < 0 {
		return p.unresolved
	}
	return kgo.NewOffset().At(p.next).WithEpoch(p.epoch)
}

// reader holds the state of a running consume command.
type reader struct {
	*consume
	client *kgo.Client
	ranges []*partitionRange
	sink   *sink
	outage *connection.Monitor
	follow bool
	// delivery is nil outside a group.
	delivery *delivery

	// started is when run began.
	started time.Time
	// pause stops the client from fetching a partition.
	pause   func(partition int32)
	byID    map[int32]*partitionRange
	open    int // partitions that are not done
	records int64
	bytes   int64
	// incomplete holds the error of each partition that cannot be read to its end.
	incomplete map[int32]error
	// unprinted is the error of a record that could not be decoded. No position advances after it.
	unprinted error
}

// run reads all partitions to their end offsets, or until cancelled when following.
func (r *reader) run(ctx context.Context) (err error) {
	defer func() { err = errors.Join(err, r.sink.out.Flush()) }()
	r.started = time.Now()
	r.byID = map[int32]*partitionRange{}
	offsets := map[int32]kgo.Offset{}
	for _, p := range r.ranges {
		r.warnIncomplete(p)
		if p.next < p.end || r.follow {
			r.byID[p.partition] = p
			offsets[p.partition] = p.start()
		}
	}
	r.open = len(offsets)
	if r.open == 0 || r.recordsMax == 0 {
		return nil
	}
	r.pause = func(partition int32) {
		r.client.PauseFetchPartitions(map[string][]int32{r.topic: {partition}})
	}
	r.client.AddConsumePartitions(map[string]map[int32]kgo.Offset{r.topic: offsets})
	line := cli.NewProgress(r.Console)
	if r.Console.OutTerminal {
		line.Disable() // the printed records already show progress
	}
	defer line.Clear()
	for r.open > 0 && !r.limitReached() {
		if err := r.poll(ctx); err != nil {
			return err
		}
		r.outage.Report(r.Console, line)
		line.Show(func() string {
			return fmt.Sprintf("%s, %s", units.Plural(r.records, "record"), units.ByteSize(r.bytes))
		})
	}
	return nil
}

func (r *reader) limitReached() bool { return r.recordsMax >= 0 && r.records >= r.recordsMax }

// poll fetches once, prints the records and flushes the output.
func (r *reader) poll(ctx context.Context) error {
	wait, cancel := context.WithTimeout(ctx, idleWait)
	defer cancel()
	fetches := r.client.PollFetches(wait)
	if ctx.Err() != nil {
		return cli.ErrInterrupted
	}
	var failed error
	idle := true
	fetches.EachPartition(func(p kgo.FetchTopicPartition) {
		if part := r.byID[p.Partition]; part != nil && franz.IsHarmlessTruncation(p.Err, part.next) {
			return
		}
		if bad, ok := rawfetch.AsBatchError(p.Err); ok {
			failed = cmp.Or(failed, r.stopAtBatch(ctx, p.FetchPartition, bad))
			return
		}
		if p.Err != nil {
			failed = r.fetchError(p, failed)
			return
		}
		idle = idle && len(p.Records) == 0
		r.emit(ctx, p.Partition, p.Records)
	})
	if failed = cmp.Or(r.unprinted, failed); failed != nil {
		return failed
	}
	if err := r.sink.out.Flush(); err != nil {
		return err
	}
	if idle && !r.follow {
		return r.skipGaps(ctx)
	}
	return nil
}

// fetchError returns previous, the error of an earlier partition in the same poll, if it is set.
// Otherwise it returns p's error, or nil if the poll merely timed out.
func (r *reader) fetchError(p kgo.FetchTopicPartition, previous error) error {
	if previous != nil || errors.Is(p.Err, context.DeadlineExceeded) {
		return previous
	}
	return clierr.Wrap(fmt.Sprintf("read %s partition %d", r.topic, p.Partition), p.Err)
}

// emit prints the records that fall within the partition's range.
func (r *reader) emit(ctx context.Context, partition int32, records []*kgo.Record) {
	p := r.byID[partition]
	for _, record := range records {
		if p == nil || p.done || r.limitReached() || r.unprinted != nil {
			return
		}
		if !r.follow && record.Offset >= p.end {
			r.finish(p)
			return
		}
		wanted := !record.Attrs.IsControl() && (r.follow || !p.omitted.has(record)) &&
			(p.notBefore.IsZero() || !record.Timestamp.Before(p.notBefore))
		if wanted {
			if r.unprinted = r.print(ctx, record); r.unprinted != nil {
				return
			}
		}
		p.next, p.epoch = record.Offset+1, record.LeaderEpoch
		if wanted {
			p.notBefore = time.Time{}
			r.records++
			r.bytes += int64(len(record.Key) + len(record.Value))
			if r.delivery != nil {
				r.delivery.add(p, r.records)
			}
		}
		if !r.follow && p.next >= p.end {
			r.finish(p)
		}
	}
}

// print prints all of a record, or nothing if it cannot be decoded.
func (r *reader) print(ctx context.Context, record *kgo.Record) (err error) {
	if r.decoder != nil {
		if record, r.sink.schemas, err = r.decoder.Record(ctx, record); err != nil {
			return err
		}
	} else {
		r.hintAtDecoding(record)
	}
	r.sink.record(record)
	return r.sink.failed
}

// finish marks a partition read to its end and stops fetching from it.
func (r *reader) finish(p *partitionRange) {
	p.done = true
	r.open--
	r.pause(p.partition)
}

func (r *reader) summary(err error) string {
	text := fmt.Sprintf("%s (%s) read from %s of %s", units.Plural(r.records, "record"),
		units.ByteSize(r.bytes),
		units.Plural(int64(len(r.ranges)), "partition"), r.topic)
	if errors.Is(err, cli.ErrInterrupted) && !r.follow {
		return "interrupted: " + text
	}
	return text
}
