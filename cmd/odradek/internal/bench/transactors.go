package bench

import (
	"bufio"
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
	leader, coordinator *asker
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
	if p.leader, err = dialAsker(ctx, k, leader); err != nil {
		return nil, err
	}
	p.coordinator, err = dialAsker(ctx, k, net.JoinHostPort(found.Host, fmt.Sprint(found.Port)))
	if err != nil {
		p.leader.close()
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
		answer, err := p.leader.ask(request)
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
		ended := &kmsg.EndTxnResponse{Version: endTxnVersion}
		answer, err := p.coordinator.ask(request)
		if err == nil {
			err = readResponse(answer, ended)
		}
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
	p.leader.close()
	p.coordinator.close()
}

// asker is a connection with one request under way at a time. It fails when its context ends.
type asker struct {
	conn          net.Conn
	in            *bufio.Reader
	format        *kmsg.RequestFormatter
	frame, answer []byte
	stop          func() bool
}

func dialAsker(ctx context.Context, k *connection.Connector, address string) (*asker, error) {
	conn, err := k.Dial(ctx, address)
	if err != nil {
		return nil, err
	}
	return &asker{conn: conn, in: bufio.NewReader(conn),
		format: kmsg.NewRequestFormatter(kmsg.FormatterClientID("odradek")),
		stop:   context.AfterFunc(ctx, func() { conn.SetDeadline(time.Unix(1, 0)) })}, nil
}

// ask returns the answer, which is good until the next request.
func (a *asker) ask(request kmsg.Request) (answer []byte, err error) {
	a.frame = a.format.AppendRequest(a.frame[:0], request, 0)
	if _, err := a.conn.Write(a.frame); err != nil {
		return nil, err
	}
	a.answer, err = readAnswer(a.in, a.answer)
	return a.answer, err
}

func (a *asker) close() {
	a.stop()
	a.conn.Close()
}
