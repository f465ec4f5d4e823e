package franz

import (
	"context"
	"fmt"
	"math"
	"slices"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/client/gateway"
	"odradek/client/gateway/calls"
)

type producer struct {
	gateway   *Gateway
	config    gateway.ProducerConfig
	client    *kgo.Client
	buffer    *sendBuffer
	committer *calls.Committer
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
		buffer: newSendBuffer(client, config, batcher), committer: g.NewCommitter(config, version2)}
	p.committer.CommitRecords = func(t calls.Transport) error {
		return classify(client.EndTransaction(contextOf(t), kgo.TryCommit))
	}
	err = g.call("initialize producer "+config.TransactionalID, func(ctx context.Context) error {
		if _, _, err := client.ProducerID(ctx); err != nil {
			return err
		}
		return p.committer.Initialize(transport{ctx, client})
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
	if t := &p.committer.WithRecords; p.committer.Transactional() && !t.Open {
		ctx, cancel := context.WithTimeout(context.Background(), p.config.Timeout)
		var err error
		if t.ProducerID, t.Epoch, err = p.client.ProducerID(ctx); err == nil {
			err = p.client.BeginTransaction()
		}
		cancel()
		t.Open = true
		if err != nil {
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
	var result gateway.CommitResult
	if err != nil {
		result = gateway.Failed(fmt.Errorf("produce: %w", p.gateway.CheckDeleted(err)))
	} else {
		result = p.committer.Commit(transport{ctx, p.client}, generation, offsets)
	}
	if result.Outcome == gateway.Committed {
		result.Ends, result.Ranges = ends, p.buffer.takeRanges()
	} else {
		p.buffer.fail(result.Err)
	}
	return result
}

func (p *producer) Close() {
	ctx, cancel := context.WithTimeout(context.Background(), calls.CloseTimeout)
	defer cancel()
	if p.committer.WithRecords.Open {
		_ = p.client.AbortBufferedRecords(ctx) // closing the client drops them too
	}
	p.committer.Abort(transport{ctx, p.client})
	p.client.Close()
}
