package queue

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"odradek/client/admin"
	"odradek/core/kafka"
)

// transactionTimeout is how long the transaction of a killed redrive can block read_committed
// consumers. It exceeds writeTimeout plus the retries of the steps that follow.
const transactionTimeout = time.Minute

// producer is a transactional producer. It sends the requests itself, because franz-go commits
// offsets only for a consumer, has one codec per client, and aborts after a rejected batch.
type producer struct {
	*Client
	transactionalID, group string
	id                     int64
	epoch                  int16
	sequences              map[admin.PartitionID]int32
}

// newProducer fences the queue's previous producer, and waits until its transaction has ended. The
// producer has its own connections, which the caller must close.
func (c *Client) newProducer(ctx context.Context, name string) (*producer, error) {
	level, err := c.featureLevel(ctx, "transaction.version")
	if err != nil {
		return nil, err
	}
	options := slices.Clone(c.kafka.Opts())
	// Below transaction.version 2, cap the request versions: later ones select the KIP-890 transaction
	// protocol, which the cluster has not enabled.
	if level < 2 {
		versions := kversion.Stable()
		versions.SetMaxKeyVersion(kmsg.Produce.Int16(), 11)
		versions.SetMaxKeyVersion(kmsg.TxnOffsetCommit.Int16(), 4)
		versions.SetMaxKeyVersion(kmsg.EndTxn.Int16(), 4)
		options = append(options, kgo.MaxVersions(versions))
	}
	client, err := kgo.NewClient(options...)
	if err != nil {
		return nil, err
	}
	p := &producer{Client: NewClient(client), transactionalID: name + progressSuffix,
		group: name + commitsSuffix, sequences: map[admin.PartitionID]int32{}}
	request := kmsg.NewPtrInitProducerIDRequest()
	request.TransactionalID = &p.transactionalID
	request.TransactionTimeoutMillis = int32(transactionTimeout.Milliseconds())
	err = send(ctx, p, "initialize", request, func(r *kmsg.InitProducerIDResponse) int16 {
		p.id, p.epoch = r.ProducerID, r.ProducerEpoch
		return r.ErrorCode
	})
	if err != nil {
		client.Close()
		return nil, err
	}
	return p, nil
}

// addPartitions adds the partitions of the jobs to the transaction.
func (p *producer) addPartitions(ctx context.Context, jobs []Redriven) error {
	set := kadm.TopicsSet{}
	for _, job := range jobs {
		set.Add(job.Source.Topic, job.Source.Partition)
	}
	request := kmsg.NewPtrAddPartitionsToTxnRequest()
	request.TransactionalID, request.ProducerID = p.transactionalID, p.id
	request.ProducerEpoch = p.epoch
	for _, t := range admin.AssignmentOf(set) {
		request.Topics = append(request.Topics,
			kmsg.AddPartitionsToTxnRequestTopic{Topic: t.Topic, Partitions: t.Partitions})
	}
	op := "write to " + admin.Abbreviate(set.Topics()) + " with"
	return send(ctx, p, op, request, func(r *kmsg.AddPartitionsToTxnResponse) (code int16) {
		for _, t := range r.Topics {
			for _, result := range t.Partitions {
				if code == 0 || code == kerr.OperationNotAttempted.Code {
					code = cmp.Or(result.ErrorCode, code)
				}
			}
		}
		return cmp.Or(r.ErrorCode, code)
	})
}

// stage adds the redrive's progress, the offset next, to the transaction as an offset commit. A
// later call in the same transaction replaces the value.
func (p *producer) stage(ctx context.Context, topicID kadm.TopicID, next Location) error {
	op := "commit offsets of group " + p.group + " with"
	add := kmsg.NewPtrAddOffsetsToTxnRequest()
	add.TransactionalID, add.Group = p.transactionalID, p.group
	add.ProducerID, add.ProducerEpoch = p.id, p.epoch
	err := send(ctx, p, op, add, func(r *kmsg.AddOffsetsToTxnResponse) int16 { return r.ErrorCode })
	if err != nil {
		return err
	}
	offset := kmsg.NewTxnOffsetCommitRequestTopicPartition()
	offset.Partition, offset.Offset = next.Partition, next.Offset
	offset.Metadata = new(kafka.TopicID(topicID).String())
	commit := kmsg.NewPtrTxnOffsetCommitRequest()
	commit.TransactionalID, commit.Group = p.transactionalID, p.group
	commit.ProducerID, commit.ProducerEpoch = p.id, p.epoch
	commit.Topics = []kmsg.TxnOffsetCommitRequestTopic{{Topic: next.Topic, TopicID: topicID,
		Partitions: []kmsg.TxnOffsetCommitRequestTopicPartition{offset}}}
	return send(ctx, p, op, commit, func(r *kmsg.TxnOffsetCommitResponse) int16 {
		if len(r.Topics) != 1 || len(r.Topics[0].Partitions) != 1 {
			return kerr.UnknownServerError.Code
		}
		return r.Topics[0].Partitions[0].ErrorCode
	})
}

// end commits or aborts the transaction. After an error the outcome is unknown, until the next
// redrive fences this producer and reads the committed progress.
func (p *producer) end(ctx context.Context, commit bool) error {
	request := kmsg.NewPtrEndTxnRequest()
	request.TransactionalID, request.Commit = p.transactionalID, commit
	request.ProducerID, request.ProducerEpoch = p.id, p.epoch
	return send(ctx, p, "end the transaction of", request, func(r *kmsg.EndTxnResponse) int16 {
		// KIP-890: each EndTxn bumps the epoch
		if r.ErrorCode == 0 && r.Version >= 5 && r.ProducerID >= 0 {
			p.id, p.epoch = r.ProducerID, r.ProducerEpoch
			clear(p.sequences)
		}
		return r.ErrorCode
	})
}

// send retries a request to a coordinator. code returns the error code of a response.
func send[R kmsg.Response](
	ctx context.Context, p *producer, op string, request kmsg.Request, code func(R) int16,
) error {
	ctx, cancel := context.WithTimeout(ctx, retryTimeout)
	defer cancel()
	err := retry(ctx, func() error {
		response, err := p.kafka.Request(ctx, request)
		if err != nil {
			return err
		}
		return kerr.ErrorForCode(code(response.(R)))
	})
	detail := ""
	switch {
	case errors.Is(err, kerr.ConcurrentTransactions):
		detail = "its previous transaction has not ended, probably because a partition is unavailable"
	case errors.Is(err, kerr.ProducerFenced), errors.Is(err, kerr.InvalidProducerEpoch):
		detail = "another redrive has taken over, or the transaction timed out"
	}
	return wrapDetail(op+" transactional ID "+p.transactionalID, err, detail)
}
