package queue

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/internal/admin"
)

// ErrNoDeadLetterTopic means that a queue discards failed jobs.
var ErrNoDeadLetterTopic = errors.New("the queue has no dead-letter topic")

const (
	// recordBytesMax is the size of the largest job that can be redriven.
	recordBytesMax = 64 << 20
	// publishBytes limits the jobs that are produced together, so that the client does not combine
	// them into a batch that exceeds max.message.bytes.
	publishBytes = 64 << 10
	// recordOverhead is an upper bound for the framing of a record or a header.
	recordOverhead = 32
)

// Redriven is the result for one dead letter.
type Redriven struct {
	DeadLetter
	// NewOffset is the job's new offset in its partition, or -1 in a dry run or if it was skipped.
	NewOffset int64
	// Skipped, if not empty, explains why the job cannot be republished.
	Skipped string
}

// redrive holds the state of a call to Redrive.
type redrive struct {
	*Client
	dryRun bool
	// partitions are the queue's share partitions. Headers must not direct a write anywhere else.
	partitions kadm.ShareOffsets
	// originals are the records that were last read from a source partition.
	originals []*kgo.Record
}

// Redrive republishes a queue's pending dead letters to their source partitions, and calls report
// for each chunk. It saves its progress after each chunk, so a failure can repeat one chunk but
// skips nothing. Cancellation takes effect between chunks. A dry run writes nothing.
func (c *Client) Redrive(
	ctx context.Context, name string, dryRun bool, report func([]Redriven) error,
) error {
	if _, err := c.group(ctx, name); err != nil {
		return err
	}
	configs, err := c.Settings(ctx, name)
	topic := configs[DeadLetterTopic].Value
	if err != nil || topic == "" {
		return cmp.Or(err, ErrNoDeadLetterTopic)
	}
	r := &redrive{Client: c, dryRun: dryRun}
	if r.partitions, err = c.startOffsets(ctx, name); err != nil {
		return err
	}
	return c.scan(ctx, name, topic, func(letters []DeadLetter, next Location) error {
		chunk := context.WithoutCancel(ctx)
		results, err := r.republish(chunk, letters)
		if err == nil && !dryRun {
			err = c.Reset(chunk, name+progressSuffix,
				[]admin.OffsetReset{{Topic: topic, Partition: next.Partition, Offset: next.Offset}})
		}
		return cmp.Or(err, report(results), ctx.Err())
	})
}

// republish returns the results of the dead letters that it finished, even after an error.
func (r *redrive) republish(ctx context.Context, letters []DeadLetter) ([]Redriven, error) {
	var results []Redriven
	published, pendingBytes := 0, 0
	for _, letter := range letters {
		result, err := r.resolve(ctx, letter)
		if err != nil {
			return results[:published], err
		}
		size := recordBytes(result.job)
		if pendingBytes += size; pendingBytes > publishBytes {
			if err := r.publish(ctx, results[published:]); err != nil {
				return results[:published], err
			}
			published, pendingBytes = len(results), size
		}
		results = append(results, result)
	}
	if err := r.publish(ctx, results[published:]); err != nil {
		return results[:published], err
	}
	return results, nil
}

// resolve finds the job of a dead letter, in the source partition if the dead letter has no copy.
func (r *redrive) resolve(ctx context.Context, letter DeadLetter) (Redriven, error) {
	result, source := Redriven{DeadLetter: letter, NewOffset: -1}, letter.Source
	if _, found := r.partitions[source.Topic][source.Partition]; !found {
		result.job, result.Skipped = nil, "the partition is not part of the queue"
		return result, nil
	}
	if letter.job != nil {
		return result, nil
	}
	isSource := func(o *kgo.Record) bool { return Location{o.Topic, o.Partition, o.Offset} == source }
	if !slices.ContainsFunc(r.originals, isSource) {
		var err error
		r.originals, _, err = r.fetch(ctx, source, oneBatch)
		if err != nil && !errors.Is(err, kerr.OffsetOutOfRange) {
			return result, err
		}
	}
	if i := slices.IndexFunc(r.originals, isSource); i >= 0 {
		original := r.originals[i]
		result.job = &kgo.Record{Key: original.Key, Value: original.Value, Headers: original.Headers}
	} else {
		result.Skipped = "the dead letter has no copy of the job, and the original was deleted"
	}
	return result, nil
}

// publish produces the jobs of results, sets their new offsets and releases their memory.
func (r *redrive) publish(ctx context.Context, results []Redriven) error {
	ctx, cancel := context.WithTimeout(ctx, 2*retryTimeout)
	defer cancel()
	var jobs []*kgo.Record
	for _, result := range results {
		if result.job != nil && !r.dryRun {
			result.job.Topic, result.job.Partition = result.Source.Topic, result.Source.Partition
			jobs = append(jobs, result.job)
		}
	}
	for _, produced := range r.kafka.ProduceSync(ctx, jobs...) {
		if produced.Err != nil {
			return wrap("republish to topic "+produced.Record.Topic, produced.Err)
		}
	}
	for i, result := range results {
		if result.job != nil && !r.dryRun {
			results[i].NewOffset = result.job.Offset
		}
		results[i].job = nil
	}
	return nil
}

func recordBytes(record *kgo.Record) int {
	if record == nil {
		return 0
	}
	size := recordOverhead + len(record.Key) + len(record.Value)
	for _, header := range record.Headers {
		size += recordOverhead + len(header.Key) + len(header.Value)
	}
	return size
}
