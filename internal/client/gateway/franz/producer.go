package franz

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/internal/client/gateway"
	"odradek/internal/client/gateway/calls"
)

// offsetsSuffix forms a producer's second transactional ID, which it uses for transactions without
// records. kgo does not end such a transaction, and sending EndTxn directly with the first ID would
// bump the epoch that kgo holds (KIP-890). A plain OffsetCommit is not an alternative, because a
// delayed request could overwrite a later commit.
const offsetsSuffix = "-offsets"

type producer struct {
	gateway *Gateway
	config  gateway.ProducerConfig
	client  *kgo.Client
	buffer  *sendBuffer

	// withRecords serves transactions that contain records, and kgo initializes and commits it.
	// offsetsOnly serves those without (see offsetsSuffix). Both are nil without a transactional ID.
	withRecords, offsetsOnly *transaction
}

// NewProducer implements gateway.Gateway. A transactional producer also uses its ID followed by
// "-offsets", so an ACL should cover the prefix.
func (g *Gateway) NewProducer(config gateway.ProducerConfig) (gateway.Producer, error) {
	version2, err := g.hasTransactionVersion2()
	if err != nil {
		return nil, err
	}
	options := producerOptions(config, version2)
	var batcher *batcher
	if config.Batching != nil {
		batcher = g.newBatcher(config.Batching)
		options = append(options, batcher.option())
	}
	client, err := g.newClient(options...)
	if err != nil {
		return nil, err
	}
	p := &producer{gateway: g, config: config, client: client,
		buffer: newSendBuffer(client, config, batcher)}
	if id := config.TransactionalID; id != "" {
		p.withRecords = &transaction{client: client, id: id, version2: version2}
		p.offsetsOnly = &transaction{client: client, id: id + offsetsSuffix, version2: version2}
	}
	err = g.call("initialize producer "+config.TransactionalID, func(ctx context.Context) error {
		if _, _, err := client.ProducerID(ctx); err != nil || p.offsetsOnly == nil {
			return err
		}
		return p.offsetsOnly.initialize(ctx, config.Timeout)
	})
	if err != nil {
		client.Close()
		return nil, err
	}
	return p, nil
}

func (g *Gateway) hasTransactionVersion2() (has bool, err error) {
	err = g.call("describe features", func(ctx context.Context) error {
		response, err := kmsg.NewPtrApiVersionsRequest().RequestWith(ctx, g.admin)
		if err != nil {
			return err
		}
		has = slices.ContainsFunc(response.FinalizedFeatures,
			func(f kmsg.ApiVersionsResponseFinalizedFeature) bool {
				return f.Name == "transaction.version" && f.MaxVersionLevel >= 2
			})
		return gateway.CodeError(response.ErrorCode)
	})
	return has, err
}

func producerOptions(config gateway.ProducerConfig, version2 bool) []kgo.Opt {
	options := []kgo.Opt{
		kgo.RecordPartitioner(kgo.ManualPartitioner()),
		kgo.MaxBufferedRecords(sendRecordsMax),
		kgo.MaxBufferedBytes(0),
		kgo.RecordDeliveryTimeout(0),      // disabled: the send buffer has its own timeout
		kgo.RequestRetries(math.MaxInt32), // each request's context deadline limits the retries
		kgo.StopProducerOnDataLossDetected(),
	}
	if config.TransactionalID != "" {
		options = append(options,
			kgo.TransactionalID(config.TransactionalID), kgo.TransactionTimeout(config.Timeout))
	}
	if !version2 {
		v := versions()
		v.SetMaxKeyVersion(kmsg.TxnOffsetCommit.Int16(), 4)
		v.SetMaxKeyVersion(kmsg.EndTxn.Int16(), 4)
		options = append(options, kgo.MaxVersions(v))
	}
	return options
}

func (p *producer) Send(partition gateway.TopicPartition, r gateway.Record) {
	if t := p.withRecords; t != nil && !t.open {
		ctx, cancel := context.WithTimeout(context.Background(), p.config.Timeout)
		var err error
		if t.producerID, t.epoch, err = p.client.ProducerID(ctx); err == nil {
			err = p.client.BeginTransaction()
		}
		cancel()
		if t.open = true; err != nil {
			p.buffer.fail(err)
		}
	}
	p.buffer.send(partition, &r)
}

func (p *producer) Flush() []gateway.Offset {
	ctx, cancel := context.WithTimeout(context.Background(), p.config.Timeout)
	defer cancel()
	ends, _ := p.buffer.flush(ctx) // the buffer keeps the error for Commit
	return ends
}

func (p *producer) ID() (int64, error) {
	ctx, cancel := context.WithTimeout(context.Background(), p.config.Timeout)
	defer cancel()
	id, _, err := p.client.ProducerID(ctx)
	return id, classify(err)
}

func (p *producer) Commit(
	generation gateway.Generation, offsets []gateway.Offset,
) gateway.CommitResult {
	ctx, cancel := context.WithTimeout(context.Background(), p.config.Timeout)
	defer cancel()
	ends, err := p.buffer.flush(ctx)
	result := gateway.CommitResult{Outcome: gateway.Committed}
	switch {
	case err != nil:
		result = gateway.Failed(fmt.Errorf("produce: %w", p.gateway.CheckDeleted(err)))
	case p.withRecords != nil && (p.withRecords.open || len(offsets) > 0):
		result = p.commitTransaction(ctx, generation, offsets)
	case len(offsets) > 0:
		result = p.commitOffsets(ctx, generation, offsets)
	}
	if result.Outcome == gateway.Committed {
		result.Ends, result.Ranges = ends, p.buffer.takeRanges()
	} else {
		p.buffer.fail(result.Err)
	}
	return result
}

func (p *producer) commitTransaction(
	ctx context.Context, generation gateway.Generation, offsets []gateway.Offset,
) gateway.CommitResult {
	t := p.withRecords
	if !t.open {
		t = p.offsetsOnly
		t.open = true
	}
	err := p.gateway.retry(ctx,
		func(ctx context.Context) error { return t.addOffsets(ctx, generation, offsets) })
	if err != nil {
		return gateway.Failed(fmt.Errorf("commit offsets of group %s: %w", generation.Group, err))
	}
	if t == p.withRecords {
		err = p.client.EndTransaction(ctx, kgo.TryCommit)
	} else {
		err = p.gateway.retry(ctx, func(ctx context.Context) error { return t.end(ctx, true) })
	}
	t.open = false
	if err != nil {
		// Even after a fencing error the outcome is unknown, because the error may be the response to a
		// retry of a successful request.
		return gateway.CommitResult{Outcome: gateway.Unknown,
			Err: fmt.Errorf("commit transaction %s: %w", t.id, classify(err))}
	}
	return gateway.CommitResult{Outcome: gateway.Committed}
}

// commitOffsets commits without a transaction.
func (p *producer) commitOffsets(
	ctx context.Context, generation gateway.Generation, offsets []gateway.Offset,
) gateway.CommitResult {
	request := kmsg.NewPtrOffsetCommitRequest()
	request.Group, request.Generation = generation.Group, generation.ID
	request.MemberID, request.InstanceID = generation.MemberID, calls.Nullable(generation.InstanceID)
	for topic, offsets := range offsetsByTopic(offsets) {
		t := kmsg.OffsetCommitRequestTopic{Topic: topic}
		for _, o := range offsets {
			t.Partitions = append(t.Partitions, kmsg.OffsetCommitRequestTopicPartition{
				Partition: o.Partition, Offset: o.Offset, LeaderEpoch: -1, Metadata: &o.Metadata})
		}
		request.Topics = append(request.Topics, t)
	}
	err := p.gateway.retry(ctx, func(ctx context.Context) error {
		response, err := request.RequestWith(ctx, p.client)
		if err != nil {
			return err
		}
		for _, t := range response.Topics {
			for _, p := range t.Partitions {
				err = cmp.Or(err, partitionCode(t.Topic, p.Partition, p.ErrorCode))
			}
		}
		return err
	})
	if err == nil {
		return gateway.CommitResult{Outcome: gateway.Committed}
	}
	result := gateway.Failed(fmt.Errorf("commit offsets of group %s: %w", generation.Group, err))
	if result.Outcome == gateway.Aborted && !errors.Is(err, kerr.RebalanceInProgress) {
		result.Outcome = gateway.Unknown
	}
	return result
}

func (p *producer) Close() {
	ctx, cancel := context.WithTimeout(context.Background(), closeTimeout)
	defer cancel()
	// Ignore errors. The next producer or the transaction timeout then aborts the transaction.
	for _, t := range []*transaction{p.withRecords, p.offsetsOnly} {
		if t != nil && t.open {
			_ = p.client.AbortBufferedRecords(ctx)
			_ = p.gateway.retry(ctx, func(ctx context.Context) error { return t.end(ctx, false) })
			t.open = false
		}
	}
	p.client.Close()
}
