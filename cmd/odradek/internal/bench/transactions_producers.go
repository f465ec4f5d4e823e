package bench

import (
	"context"
	"errors"
	"fmt"
	"net"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/client/rawconn"
	"odradek/cmd/odradek/internal/connection"
	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/netio/wait"
)

// transactionalProducer is one producer of `odradek bench transactions`.
type transactionalProducer interface {
	// write begins a transaction, and waits until its records are acknowledged.
	write(ctx context.Context, records int, value []byte) error
	commit(ctx context.Context) error
	close()
}

// kgoProducer uses franz-go, as an application would.
type kgoProducer struct {
	client    *kgo.Client
	partition int32
}

func newKgoProducer(
	ctx context.Context, k *connection.Connector, id string, partition int32,
) (transactionalProducer, error) {
	client, err := k.NewClient(ctx, kgo.TransactionalID(id),
		kgo.DefaultProduceTopic(transactionsTopic), kgo.ProducerLinger(0),
		kgo.RecordPartitioner(kgo.ManualPartitioner()))
	if err != nil {
		return nil, err
	}
	if _, _, err := client.ProducerID(ctx); err != nil {
		client.Close()
		return nil, err
	}
	return &kgoProducer{client, partition}, nil
}

func (p *kgoProducer) write(ctx context.Context, records int, value []byte) error {
	all := make([]*kgo.Record, records)
	for i := range all {
		all[i] = &kgo.Record{Partition: p.partition, Value: value}
	}
	if err := p.client.BeginTransaction(); err != nil {
		return err
	}
	return p.client.ProduceSync(ctx, all...).FirstErr()
}

func (p *kgoProducer) commit(ctx context.Context) error {
	return p.client.EndTransaction(ctx, kgo.TryCommit)
}

func (p *kgoProducer) close() { p.client.Close() }

const (
	// In these versions, Produce starts a transaction and EndTxn bumps the epoch (KIP-890).
	transactionalProduceVersion = 12
	endTxnVersion               = 5
	// retryBackoff is the clients' backoff after CONCURRENT_TRANSACTIONS, which means that the
	// previous transaction is still completing.
	retryBackoff = 20 * time.Millisecond
)

// rawProducer sends Produce and EndTxn directly, without a client library. A library would use
// about as much CPU as the broker, and time spent in the library's queues would count as broker
// latency.
type rawProducer struct {
	id                  string
	partition           int32
	producer            int64
	epoch               int16
	timeout             time.Duration
	leader, coordinator *rawconn.Conn
	builder             *batch.Builder
}

// newRawProducer uses client only to obtain a producer ID and to find the coordinator.
func newRawProducer(ctx context.Context, k *connection.Connector, client *kgo.Client, id string,
	partition int32, leader string) (transactionalProducer, error) {
	request := kmsg.NewPtrInitProducerIDRequest()
	request.TransactionalID, request.TransactionTimeoutMillis = &id, 60_000
	p := &rawProducer{id: id, partition: partition, timeout: k.Timeout,
		builder: batch.NewBuilder()}
	err := p.retry(func() error {
		response, err := request.RequestWith(ctx, client)
		if err != nil {
			return err
		}
		p.producer, p.epoch = response.ProducerID, response.ProducerEpoch
		return kerr.ErrorForCode(response.ErrorCode)
	})
	if err != nil {
		return nil, err
	}
	found := kadm.NewClient(client).FindTxnCoordinators(ctx, id)[id]
	if found.Err != nil {
		return nil, found.Err
	}
	if p.leader, err = k.Dial(ctx, leader); err != nil {
		return nil, err
	}
	p.coordinator, err = k.Dial(ctx, net.JoinHostPort(found.Host, fmt.Sprint(found.Port)))
	if err != nil {
		p.leader.Close()
		return nil, err
	}
	return p, nil
}

// retry repeats attempt while it fails with a retriable error, until the timeout.
func (p *rawProducer) retry(attempt func() error) error {
	retriable := func(err error) bool {
		return errors.Is(err, kerr.ConcurrentTransactions) || kerr.IsRetriable(err)
	}
	return wait.Retry(context.Background(), retryBackoff, p.timeout, retriable, attempt)
}

func (p *rawProducer) write(_ context.Context, records int, value []byte) error {
	b := p.builder.Reset().Transactional().
		Producer(kafka.ProducerID(p.producer), kafka.ProducerEpoch(p.epoch), 0)
	now := kafka.Timestamp(time.Now().UnixMilli())
	for range records {
		b.Append(now, nil, value)
	}
	request := produceRequest(transactionsTopic, p.partition, b.Build())
	request.Version, request.TransactionID = transactionalProduceVersion, &p.id
	return p.retry(func() error {
		if err := p.leader.Send(request); err != nil {
			return err
		}
		frame, err := p.leader.Receive()
		if err == nil {
			_, err = decodeProduce(frame) // responses v9 to v12 have the same layout
		}
		return err
	})
}

func (p *rawProducer) commit(context.Context) error {
	request := &kmsg.EndTxnRequest{Version: endTxnVersion, TransactionalID: p.id,
		ProducerID: p.producer, ProducerEpoch: p.epoch, Commit: true}
	return p.retry(func() error {
		response := &kmsg.EndTxnResponse{}
		err := p.coordinator.RoundTrip(request, response)
		if err == nil {
			err = kerr.ErrorForCode(response.ErrorCode)
		}
		if err == nil {
			p.producer, p.epoch = response.ProducerID, response.ProducerEpoch
		}
		return err
	})
}

func (p *rawProducer) close() {
	p.leader.Close()
	p.coordinator.Close()
}
