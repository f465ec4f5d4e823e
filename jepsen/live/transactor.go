package live

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/core/kafka"
	"odradek/netio/wait"
)

const (
	// transactorLifetimeMax limits how long a client runs before its successor fences it.
	transactorLifetimeMax = 3 * time.Second
	// transactionRecordsMax limits the records in a transaction. It is small, so that some partitions
	// get several records and others none.
	transactionRecordsMax = 10
	// One in abortsOneIn transactions is aborted deliberately, and one in leavesOneIn is left open by
	// a client that exits.
	abortsOneIn, leavesOneIn = 5, 50
	// abortTries is the number of abort attempts before a client is discarded.
	abortTries = 3
)

// produceWithFencing runs a succession of clients with the same transactional ID. Each runs until
// the next one fences it or the workload stops.
func (w *transactionWorkload) produceWithFencing(ctx context.Context, id string) {
	defer w.release(ctx, id)
	var clients sync.WaitGroup
	defer clients.Wait()
	for !w.stopped() && wait.Sleep(ctx, retryBackoff) {
		c, err := w.newTransactor(id)
		if err != nil {
			w.recorder.addViolation(err.Error())
			return
		}
		done := make(chan struct{})
		lifetime := w.bootstrap.lifetime(c.random, transactorLifetimeMax)
		clients.Go(func() {
			defer close(done)
			c.run(ctx, w.stopped)
		})
		select {
		case <-done:
		case <-w.stop:
		case <-time.After(lifetime):
		}
	}
}

// produceExclusively runs one client at a time, each with a new transactional ID.
func (w *transactionWorkload) produceExclusively(ctx context.Context, name string) {
	for number := 1; !w.stopped() && wait.Sleep(ctx, retryBackoff); number++ {
		c, err := w.newTransactor(fmt.Sprintf("%s-%d", name, number))
		if err != nil {
			w.recorder.addViolation(err.Error())
			return
		}
		c.exclusive = true
		c.run(ctx, w.stopped)
		w.release(ctx, c.id)
	}
}

// release aborts any open transaction of a transactional ID by initialising a new producer with
// that ID, so that consumers need not wait for the transaction timeout.
func (w *transactionWorkload) release(ctx context.Context, id string) {
	client, err := kgo.NewClient(transactionalOptions(w.bootstrap, id)...)
	if err != nil {
		w.recorder.addViolation(err.Error())
		return
	}
	defer client.Close()
	for {
		if _, _, err := client.ProducerID(ctx); err == nil || !wait.Sleep(ctx, retryBackoff) {
			return
		}
	}
}

// transactor is a transactional producer.
type transactor struct {
	producer
	id string
	// exclusive is set if no other client ever uses the ID.
	exclusive bool
	// began is when the client began its last transaction. The coordinator's transaction timeout
	// cannot have started before then.
	began time.Time
}

func (w *transactionWorkload) newTransactor(id string) (*transactor, error) {
	client, err := kgo.NewClient(transactionalOptions(w.bootstrap, id)...)
	if err != nil {
		return nil, err
	}
	process := w.recorder.newClient()
	return &transactor{id: id, producer: producer{process: process, topic: w.written,
		recorder: w.recorder, random: w.random(process), client: client, pace: w.bootstrap.pace}}, nil
}

// transactionalOptions returns the options shared by all transactional clients.
func transactionalOptions(bootstrap target, id string, more ...kgo.Opt) []kgo.Opt {
	return clientOptions(bootstrap, append(more, kgo.TransactionalID(id),
		kgo.TransactionTimeout(transactionTimeout), kgo.ProducerLinger(0),
		kgo.ConcurrentTransactionsBackoff(retryBackoff),
		kgo.RecordPartitioner(kgo.ManualPartitioner()))...)
}

// run runs transactions until the client fails or is stopped.
func (c *transactor) run(ctx context.Context, stopped func() bool) {
	defer c.client.Close()
	// An in-flight record ignores its context; only closing the client cancels it.
	defer context.AfterFunc(ctx, c.client.Close)()
	for !stopped() && ctx.Err() == nil && c.transact(ctx) {
		wait.Sleep(ctx, c.pace)
	}
}

// transact runs one transaction and reports whether the client can continue.
func (c *transactor) transact(ctx context.Context) bool {
	if err := c.client.BeginTransaction(); err != nil {
		c.checkError(err) // the error comes from the previous transaction
		return false
	}
	c.began = time.Now()
	t, err := c.recordBegin(ctx, c.id)
	if err != nil {
		// Either the coordinator is unavailable or the client is fenced. The next BeginTransaction
		// reports fencing.
		return c.abort(ctx) && wait.Sleep(ctx, retryBackoff)
	}
	var records []*kgo.Record
	for range 1 + c.random.IntN(transactionRecordsMax) {
		records = append(records, c.record())
	}
	c.recorder.recordsSent(t, c.topic, records)
	err = c.client.ProduceSync(ctx, records...).FirstErr()
	c.checkError(err)
	if c.random.IntN(leavesOneIn) == 0 {
		return false
	}
	if err != nil || c.random.IntN(abortsOneIn) == 0 {
		return c.abort(ctx)
	}
	c.recorder.commitRequested(t)
	err = c.client.EndTransaction(ctx, kgo.TryCommit)
	c.recorder.transactionEnded(t, err == nil, err)
	c.checkError(err)
	return err == nil || c.abort(ctx)
}

// abort aborts a transaction that may or may not still be open, and reports whether it succeeded.
func (c *transactor) abort(ctx context.Context) bool {
	for range abortTries {
		err := c.client.EndTransaction(ctx, kgo.TryAbort)
		if err == nil {
			return true
		}
		c.checkError(err)
	}
	return false
}

// checkError records a violation if err is unexpected. INVALID_TXN_STATE and
// INVALID_PRODUCER_ID_MAPPING are normally tolerated. They are violations if no other client uses
// the transactional ID and the transaction has not timed out, because then nothing else can have
// ended the transaction.
func (c *transactor) checkError(err error) {
	if c.exclusive && !c.recorder.foreign && time.Since(c.began) < transactionTimeout &&
		(errors.Is(err, kerr.InvalidTxnState) || errors.Is(err, kerr.InvalidProducerIDMapping)) {
		c.recorder.addViolation(fmt.Sprintf("the only producer with transactional ID %s received an "+
			"unexpected error: %v", c.id,
			err))
	}
	c.recorder.checkTransactionError(c.id, err)
}

// transactionLost reports whether err means that the client was fenced, its transaction timed out,
// or its group rebalanced without it.
func transactionLost(err error) bool {
	for _, one := range []error{kerr.ProducerFenced, kerr.InvalidProducerEpoch, kerr.InvalidTxnState,
		kerr.TransactionAbortable, kerr.InvalidProducerIDMapping, kerr.OperationNotAttempted,
		kerr.UnknownMemberID, kerr.IllegalGeneration, kerr.StaleMemberEpoch,
		kerr.RebalanceInProgress} {
		if errors.Is(err, one) {
			return true
		}
	}
	return false
}

// checkTransactionError records a violation if no transactional client should receive err.
func (r *recorder) checkTransactionError(id string, err error) {
	if !r.foreign && isBrokerError(err) && !retriable(err) && !transactionLost(err) &&
		(r.isExpected == nil || !r.isExpected(err)) {
		r.addViolation(fmt.Sprintf("%s received an unexpected error: %v", id, err))
	}
}

// recordBegin obtains the producer ID and epoch, and records the start of a transaction.
func (p *producer) recordBegin(ctx context.Context,
	transactionalID string) (number int, err error) {
	id, epoch, err := p.client.ProducerID(ctx)
	if err != nil {
		return 0, err
	}
	return p.recorder.transactionBegun(p.process, transactionalID, kafka.ProducerID(id),
		kafka.ProducerEpoch(epoch)), nil
}
