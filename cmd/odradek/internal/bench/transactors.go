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

	"odradek/cmd/odradek/internal/connection"
	"odradek/cmd/odradek/internal/rawconn"
	"odradek/core/batch"
	"odradek/core/kafka"
)

// transactor is one producer of `odradek bench transactions`.
type transactor interface {
	// write begins a transaction, and waits until its records are acknowledged.
	write(ctx context.Context, records int, value []byte) error
	commit(ctx context.Context) error
	close()
}

// libraryTransactor produces as an application does, with franz-go.
type libraryTransactor struct {
	client    *kgo.Client
	partition int32
}

func newLibraryTransactor(
	ctx context.Context, k *connection.Connector, id string, partition int32,
) (transactor, error) {
	client, err := k.NewClient(ctx, kgo.TransactionalID(id),
		kgo.DefaultProduceTopic(benchTransactionsTopic), kgo.ProducerLinger(0),
		kgo.RecordPartitioner(kgo.ManualPartitioner()))
	if err != nil {
		return nil, err
	}
	if _, _, err := client.ProducerID(ctx); err != nil {
		client.Close()
		return nil, err
	}
	return &libraryTransactor{client, partition}, nil
}

func (p *libraryTransactor) write(ctx context.Context, records int, value []byte) error {
	all := make([]*kgo.Record, records)
	for i := range all {
		all[i] = &kgo.Record{Partition: p.partition, Value: value}
	}
	if err := p.client.BeginTransaction(); err != nil {
		return err
	}
	return p.client.ProduceSync(ctx, all...).FirstErr()
}

func (p *libraryTransactor) commit(ctx context.Context) error {
	return p.client.EndTransaction(ctx, kgo.TryCommit)
}

func (p *libraryTransactor) close() { p.client.Close() }

const (
	// With these versions a Produce begins a transaction, and each has an epoch of its own (KIP-890).
	transactionalProduceVersion = 12
	endTxnVersion               = 5
	// askAgainPause is what clients wait when the transaction before is still being ended.
	askAgainPause = 20 * time.Millisecond
)

// lightTransactor sends the two requests of a transaction itself. A library takes about as much
// of the processor for them as Odradek does, and its queues would count as the broker's.
type lightTransactor struct {
	id                  string
	partition           int32
	producer            int64
	epoch               int16
	patience            time.Duration
	leader, coordinator *rawconn.Conn
	builder             *batch.Builder
}

// newLightTransactor leaves it to a client to find the coordinator, and to get a producer id.
func newLightTransactor(ctx context.Context, k *connection.Connector, client *kgo.Client, id string,
	partition int32, leader string) (transactor, error) {
	begin := kmsg.NewPtrInitProducerIDRequest()
	begin.TransactionalID, begin.TransactionTimeoutMillis = &id, 60_000
	p := &lightTransactor{id: id, partition: partition, patience: k.Timeout,
		builder: batch.NewBuilder()}
	err := p.askAgain(func() error {
		begun, err := begin.RequestWith(ctx, client)
		if err != nil {
			return err
		}
		p.producer, p.epoch = begun.ProducerID, begun.ProducerEpoch
		return kerr.ErrorForCode(begun.ErrorCode)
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

// askAgain repeats what is refused for a reason that passes.
func (p *lightTransactor) askAgain(ask func() error) error {
	for until := time.Now().Add(p.patience); ; time.Sleep(askAgainPause) {
		err := ask()
		passes := errors.Is(err, kerr.ConcurrentTransactions) || kerr.IsRetriable(err)
		if !passes || time.Now().After(until) {
			return err
		}
	}
}

func (p *lightTransactor) write(_ context.Context, records int, value []byte) error {
	b := p.builder.Reset().Transactional().
		Producer(kafka.ProducerID(p.producer), kafka.ProducerEpoch(p.epoch), 0)
	now := kafka.Timestamp(time.Now().UnixMilli())
	for range records {
		b.Append(now, nil, value)
	}
	request := produceRequest(benchTransactionsTopic, p.partition, b.Build())
	request.Version, request.TransactionID = transactionalProduceVersion, &p.id
	return p.askAgain(func() error {
		if err := p.leader.Send(request); err != nil {
			return err
		}
		answer, err := p.leader.Receive()
		if err == nil {
			_, err = produced(answer) // versions 9 to 12 are answered alike
		}
		return err
	})
}

func (p *lightTransactor) commit(context.Context) error {
	request := &kmsg.EndTxnRequest{Version: endTxnVersion, TransactionalID: p.id,
		ProducerID: p.producer, ProducerEpoch: p.epoch, Commit: true}
	return p.askAgain(func() error {
		ended := &kmsg.EndTxnResponse{}
		err := p.coordinator.RoundTrip(request, ended)
		if err == nil {
			err = kerr.ErrorForCode(ended.ErrorCode)
		}
		if err == nil {
			p.producer, p.epoch = ended.ProducerID, ended.ProducerEpoch
		}
		return err
	})
}

func (p *lightTransactor) close() {
	p.leader.Close()
	p.coordinator.Close()
}
