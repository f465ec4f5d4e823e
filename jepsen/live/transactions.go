package live

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/core/kafka"
	"odradek/jepsen/check"
	"odradek/jepsen/check/transactions"
	"odradek/netio/wait"
)

const (
	// transactionTimeout is the clients' transaction.timeout.ms. It exceeds the failover time, so that
	// few active transactions expire.
	transactionTimeout = 10 * time.Second
	// openTransactionsTimeout is how long transactions may stay open at the end of the run.
	openTransactionsTimeout = 30 * time.Second
	// transformers is the ID of the consume-transform-produce group.
	transformers = "transformers"
)

// Transactions configures transactional clients that run while brokers are killed.
type Transactions struct {
	// Producers is the number of concurrent producers. The first is repeatedly fenced by a new client
	// with the same transactional ID.
	Producers int
	// Transformers is the number of members in a group that consumes the producers' records and
	// produces one record for each.
	Transformers int
}

// transactionSettings returns broker settings that shorten coordinator loading at startup.
func transactionSettings() []string {
	return []string{"--transaction.state.log.num.partitions", "5"}
}

// transactionWorkload runs the transactional clients.
type transactionWorkload struct {
	Transactions
	// written is the producers' output topic, and derived the transformers'.
	written, derived *topic
	recorder         *recorder
	bootstrap        target
	admin            *kadm.Client
	seed             uint64
	// The clients exit when the stop channel is closed. The read_committed readers exit when
	// stopReaders is called.
	clients, readers sync.WaitGroup
	stop             <-chan struct{}
	stopReaders      context.CancelFunc
}

// start creates the topics and starts the clients, which run until stop is closed.
func (w *transactionWorkload) start(ctx context.Context, partitions int32) error {
	var err error
	if w.written, err = createTopic(ctx, w.admin, partitions, "transacted"); err != nil {
		return err
	}
	if w.derived, err = createTopic(ctx, w.admin, partitions, "transformed"); err != nil {
		return err
	}
	w.recorder.transacted.Names = map[kafka.TopicID]string{
		w.written.id: w.written.name, w.derived.id: w.derived.name}
	following, end := context.WithCancel(ctx)
	w.stopReaders = end
	for _, t := range []*topic{w.written, w.derived} {
		f, err := newCommittedReader(w.recorder.newClient(), t, w.recorder, w.bootstrap)
		if err != nil {
			end()
			return err
		}
		w.readers.Go(func() { f.run(following) })
	}
	for i := range w.Producers {
		write := w.produceExclusively
		if i == 0 {
			write = w.produceWithFencing
		}
		w.clients.Go(func() { write(ctx, fmt.Sprint("transactor-", i+1)) })
	}
	for i := range w.Transformers {
		w.clients.Go(func() { w.transform(ctx, fmt.Sprint("transformer-", i+1)) })
	}
	return nil
}

// random returns a client's random number generator.
func (w *transactionWorkload) random(client int) *rand.Rand {
	return rand.New(rand.NewPCG(w.seed, uint64(2000+client)))
}

// stopped reports whether the clients should exit.
func (w *transactionWorkload) stopped() bool {
	select {
	case <-w.stop:
		return true
	default:
		return false
	}
}

// wait returns when all clients have exited.
func (w *transactionWorkload) wait() {
	w.clients.Wait()
	w.stopReaders()
	w.readers.Wait()
}

// settle records the final state once all clients have exited and no transaction is open.
func (w *transactionWorkload) settle(ctx context.Context) error {
	scans, err := w.scan(ctx, w.written, func(*kgo.Record) {})
	if err != nil {
		return err
	}
	derived := make([][]check.Record, w.derived.partitions)
	more, err := w.scan(ctx, w.derived, func(r *kgo.Record) {
		from, err := derivedFrom(r.Value)
		if err != nil {
			w.recorder.addViolation(err.Error())
		}
		derived[r.Partition] = append(derived[r.Partition], from)
	})
	if err != nil {
		return err
	}
	var progress []transactions.Progress
	if w.Transformers > 0 {
		if progress, err = w.progress(ctx, derived); err != nil {
			return err
		}
	}
	w.recorder.settledTransactions(append(scans, more...), progress)
	return nil
}

// scan reads the committed records of a topic and calls visit for each.
func (w *transactionWorkload) scan(ctx context.Context, t *topic, visit func(*kgo.Record)) (
	[]transactions.Scan, error) {
	stable, ends, err := w.awaitStableOffsets(ctx, t)
	if err != nil {
		return nil, err
	}
	var all []transactions.Scan
	for p := range t.partitions {
		s := transactions.Scan{Partition: t.partition(p), Stable: stable[p], End: ends[p]}
		if err := readCommitted(ctx, t, w.bootstrap, &s, visit); err != nil {
			return nil, err
		}
		all = append(all, s)
	}
	return all, nil
}

// progress returns the transformers' committed offset and output for each partition.
func (w *transactionWorkload) progress(ctx context.Context, derived [][]check.Record) (
	[]transactions.Progress, error) {
	var committed kadm.OffsetResponses
	err := retryRequest(ctx, func() (err error) {
		if committed, err = w.admin.FetchOffsets(kadm.RequireStable(ctx), transformers); err == nil {
			err = committed.Error()
		}
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("fetch the offsets of %s: %w", transformers, err)
	}
	var all []transactions.Progress
	for p, records := range derived {
		at := kafka.NoOffset
		if one, found := committed.Lookup(w.written.name, int32(p)); found {
			at = kafka.Offset(one.At)
		}
		all = append(all, transactions.Progress{Group: transformers, Committed: at,
			Partition: w.written.partition(int32(p)), Transforms: true, Derived: records})
	}
	return all, nil
}

// awaitStableOffsets waits until each partition's last stable offset reaches its high watermark,
// for at most openTransactionsTimeout, and returns both offsets.
func (w *transactionWorkload) awaitStableOffsets(ctx context.Context,
	t *topic) (stable, ends []kafka.Offset,
	err error) {
	for began := time.Now(); ; {
		var committed, all kadm.ListedOffsets
		err := retryRequest(ctx, func() (err error) {
			if committed, err = w.admin.ListCommittedOffsets(ctx, t.name); err != nil {
				return err
			}
			all, err = w.admin.ListEndOffsets(ctx, t.name)
			return errors.Join(err, committed.Error(), all.Error())
		})
		if err != nil {
			return nil, nil, fmt.Errorf("list the end offsets of %s: %w", t.name, err)
		}
		open := false
		stable, ends = make([]kafka.Offset, t.partitions), make([]kafka.Offset, t.partitions)
		for p := range t.partitions {
			one, _ := committed.Lookup(t.name, p)
			end, _ := all.Lookup(t.name, p)
			stable[p], ends[p] = kafka.Offset(one.Offset), kafka.Offset(end.Offset)
			open = open || stable[p] < ends[p]
		}
		if !open || time.Since(began) > openTransactionsTimeout {
			return stable, ends, nil
		}
		if !wait.Sleep(ctx, committedPoll) {
			return nil, nil, ctx.Err()
		}
	}
}

// retryRequest retries connection errors, which follow every restart, and retriable Kafka errors.
func retryRequest(ctx context.Context, request func() error) error {
	for {
		err := request()
		if err == nil || isBrokerError(err) && !retriable(err) || !wait.Sleep(ctx, committedPoll) {
			return err
		}
	}
}
