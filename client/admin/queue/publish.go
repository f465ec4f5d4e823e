package queue

import (
	"cmp"
	"context"
	"errors"
	"math"
	"net"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/client/admin"
	"odradek/core/batch"
	"odradek/core/kafka"
)

// writeTimeout is how long writeAll keeps adding batches to one transaction.
const writeTimeout = 5 * time.Second

// unconfirmedError is the error of a write that may have reached the log. It hides the cause from
// errors.Is, so that callers do not mistake it for a rejection.
type unconfirmedError struct{ cause error }

func (e unconfirmedError) Error() string { return e.cause.Error() }

type compression struct {
	codec batch.Codec
	level int
}

// compressions lists the codecs to try, in order, until a job is within its topic's size limit. A
// batch of several jobs uses only the first. Zstd is last because old consumers cannot read it.
var compressions = []compression{{batch.Snappy, batch.DefaultLevel},
	{batch.Uncompressed, batch.DefaultLevel}, {batch.Gzip, batch.DefaultLevel}, {batch.Gzip, 9},
	{batch.LZ4, 17}, {batch.Zstd, batch.DefaultLevel}, {batch.Zstd, 22}}

// publish writes jobs in one transaction, sets their NewOffset and returns how many it committed.
// If topicID is not nil, the transaction also commits the redrive progress for that dead-letter
// topic.
//
// publish avoids aborting written records, because read_uncommitted consumers still receive them.
// If a write is rejected or ctx is done, it commits the jobs written so far. If the leader rejects
// a job as invalid or too large, publish sets the job's Skipped and returns no error.
func (p *producer) publish(
	ctx context.Context, jobs []Redriven, topicID *kadm.TopicID,
) (committed int, err error) {
	steps := context.WithoutCancel(ctx)
	stage := func(written int) error {
		if topicID == nil {
			return nil
		}
		next := jobs[0].At
		if written > 0 {
			next.Offset = jobs[written-1].At.Offset + 1
		}
		return p.stage(steps, *topicID, next)
	}
	abort := func(cause error) (int, error) {
		// If the abort fails, the next redrive or the transaction timeout aborts the transaction.
		_ = p.end(steps, false)
		return 0, cause
	}
	// Add the partitions and stage the progress before writing any job. These steps need other ACLs
	// and other brokers than Produce does, and if they fail now, no records have to be aborted.
	if err := p.addPartitions(steps, jobs); err != nil {
		return abort(err)
	}
	if err := stage(len(jobs)); err != nil {
		return abort(err)
	}
	written, failed := p.writeAll(ctx, jobs)
	if unconfirmed, ok := errors.AsType[unconfirmedError](failed); ok {
		return abort(unconfirmed.cause)
	}
	if written < len(jobs) {
		if err := stage(written); err != nil {
			return abort(cmp.Or(failed, err))
		}
	}
	if err := p.end(steps, true); err != nil {
		return 0, cmp.Or(failed, err)
	}
	return written, failed
}

// writeAll writes jobs in order, and combines consecutive jobs for the same partition into one
// batch. It returns the number of jobs written.
func (p *producer) writeAll(ctx context.Context, jobs []Redriven) (written int, err error) {
	deadline, batchMax := time.Now().Add(writeTimeout), len(jobs)
	for written < len(jobs) && ctx.Err() == nil && time.Now().Before(deadline) {
		rest, count := jobs[written:], 1
		for count < min(len(rest), batchMax) && rest[count].partition() == rest[0].partition() {
			count++
		}
		switch err := p.write(context.WithoutCancel(ctx), rest[:count]); {
		case err == nil:
			written += count
		case !isTooLarge(err) && !errors.Is(err, kerr.InvalidRecord):
			return written, err
		case count > 1:
			batchMax = count / 2
		case isTooLarge(err):
			rest[0].Skipped = "the job exceeds the topic's max.message.bytes or segment.bytes with " +
				"every codec"
			return written, nil
		default:
			rest[0].Skipped = err.Error()
			return written, nil
		}
	}
	return written, nil
}

func isTooLarge(err error) bool {
	return errors.Is(err, kerr.MessageTooLarge) || errors.Is(err, kerr.RecordListTooLarge)
}

func (d DeadLetter) partition() admin.PartitionID {
	return admin.PartitionID{Topic: d.Source.Topic, Partition: d.Source.Partition}
}

// write appends jobs of one partition as one batch.
func (p *producer) write(ctx context.Context, jobs []Redriven) (err error) {
	to, rejectedBytes := jobs[0].partition(), math.MaxInt
	for _, c := range compressions {
		records := p.encode(jobs, c)
		if len(records) >= rejectedBytes {
			continue
		}
		var base int64
		if base, err = p.produce(ctx, to, records); err == nil {
			p.sequences[to] += int32(len(jobs))
			for i := range jobs {
				jobs[i].NewOffset = base + int64(i)
			}
		}
		if !isTooLarge(err) || len(jobs) > 1 {
			break
		}
		rejectedBytes = len(records)
	}
	return err
}

func (p *producer) encode(jobs []Redriven, c compression) batch.Batch {
	builder := batch.NewBuilder().Compress(c.codec, c.level).Transactional().Producer(
		kafka.ProducerID(p.id), kafka.ProducerEpoch(p.epoch),
		kafka.Sequence(p.sequences[jobs[0].partition()]))
	now := kafka.Timestamp(time.Now().UnixMilli())
	for _, j := range jobs {
		var headers []batch.Header
		for _, h := range j.job.Headers {
			headers = append(headers, batch.Header(h))
		}
		builder.Append(now, j.job.Key, j.job.Value, headers...)
	}
	return builder.Build()
}

// produce sends a batch to the partition's leader and returns its base offset. Retries are
// idempotent. The error is an unconfirmedError unless the batch is certainly not in the log.
func (p *producer) produce(
	ctx context.Context, to admin.PartitionID, records batch.Batch,
) (base int64, err error) {
	ctx, cancel := context.WithTimeout(ctx, 2*retryTimeout) // only reached if a broker hangs
	defer cancel()
	unconfirmed, detail := false, ""
	err = retry(ctx, func() error {
		topic, leader, err := p.leader(ctx, to.Topic, to.Partition)
		if err != nil {
			return err
		}
		request := kmsg.NewPtrProduceRequest()
		request.TransactionID, request.Acks = &p.transactionalID, -1
		request.Topics = []kmsg.ProduceRequestTopic{{Topic: to.Topic, TopicID: topic,
			Partitions: []kmsg.ProduceRequestTopicPartition{{Partition: to.Partition, Records: records}}}}
		response, err := request.RequestWith(ctx, p.kafka.Broker(int(leader)))
		if detail = ""; err == nil {
			err = admin.ErrMissingResult
			if len(response.Topics) == 1 && len(response.Topics[0].Partitions) == 1 {
				result := response.Topics[0].Partitions[0]
				base, err = result.BaseOffset, kerr.ErrorForCode(result.ErrorCode)
				if detail = *cmp.Or(result.ErrorMessage, new("")); len(result.ErrorRecords) > 0 {
					detail = *cmp.Or(result.ErrorRecords[0].ErrorMessage, &detail)
				}
			}
		}
		unconfirmed = unconfirmed || !precedesAppend(err)
		return err
	})
	err = wrapDetail("republish to "+partitionName(to.Topic, to.Partition), err, detail)
	if err != nil && unconfirmed {
		err = unconfirmedError{err}
	}
	return base, err
}

// precedesAppend reports whether an error of a Produce request proves that nothing was appended.
func precedesAppend(err error) bool {
	if op, ok := errors.AsType[*net.OpError](err); ok {
		return op.Op == "dial"
	}
	code, _ := errors.AsType[*kerr.Error](err)
	return slices.Contains([]*kerr.Error{kerr.MessageTooLarge, kerr.RecordListTooLarge,
		kerr.InvalidRecord, kerr.InvalidTimestamp, kerr.NotEnoughReplicas, kerr.ConcurrentTransactions,
		kerr.TopicAuthorizationFailed, kerr.UnsupportedCompressionType}, code)
}
