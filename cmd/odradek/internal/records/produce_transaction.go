package records

import (
	"context"
	"errors"
	"fmt"
	"math"
	"strings"
	"sync"
	"time"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/clierr"
	"odradek/netio/wait"
)

// markerPollInterval is how often awaitMarkers checks whether the transaction markers have been
// written. Writing them takes a few milliseconds.
const markerPollInterval = 5 * time.Millisecond

// transactionFlags holds the flags for transactional writes.
type transactionFlags struct {
	id      string
	timeout time.Duration
}

func (f *transactionFlags) register(command *cobra.Command) {
	flags := command.Flags()
	flags.StringVar(&f.id, "transactional", "",
		"write all records in one transaction with this\ntransactional `ID`")
	flags.DurationVar(&f.timeout, "transaction-timeout", time.Minute,
		"the broker aborts a transaction that is open for longer\nthan this `TIME`")
}

// options validates the flags and returns client options, or nil without --transactional.
func (f *transactionFlags) options(command *cobra.Command, acks string) ([]kgo.Opt, error) {
	flags := command.Flags()
	switch {
	case !flags.Changed("transactional") && flags.Changed("transaction-timeout"):
		return nil, cli.Usagef("--transaction-timeout requires --transactional ID")
	case !flags.Changed("transactional"):
		return nil, nil
	case f.id == "":
		return nil, cli.Usagef("--transactional: the transactional ID must not be empty")
	case acks != "all" && acks != "-1":
		return nil, cli.Usagef("--transactional requires --acks all")
	case f.timeout < time.Millisecond || f.timeout.Milliseconds() > math.MaxInt32:
		return nil, cli.Usagef("--transaction-timeout must be between 1ms and %v",
			(math.MaxInt32 * time.Millisecond).Truncate(time.Hour))
	}
	return []kgo.Opt{kgo.TransactionalID(f.id), kgo.TransactionTimeout(f.timeout)}, nil
}

// transaction is the single transaction that contains all records of a writer.
type transaction struct {
	transactionFlags
	client *kgo.Client
	// requestTimeout limits the time to begin or end the transaction.
	requestTimeout time.Duration

	// mutex guards ended and is held while producing. A record produced after the transaction has
	// ended would start a new transaction that is never completed.
	mutex sync.Mutex
	ended bool
	// outcome is the final state, for the summary.
	outcome string
}

// begin starts the transaction, aborting any left open under the same transactional ID. It returns
// nil without --transactional.
func (o *produce) begin(ctx context.Context, client *kgo.Client) (*transaction, error) {
	if o.transaction.id == "" {
		return nil, nil
	}
	t := &transaction{transactionFlags: o.transaction, client: client, requestTimeout: 3 * o.Timeout}
	limited, cancel := context.WithTimeout(ctx, t.requestTimeout)
	defer cancel()
	_, _, err := client.ProducerID(limited)
	if err == nil {
		err = client.BeginTransaction()
	}
	switch {
	case err == nil:
		return t, nil
	case ctx.Err() != nil:
		return nil, cli.ErrInterrupted
	case errors.Is(err, kerr.InvalidTransactionTimeout):
		return nil, &cli.Error{Cause: err,
			Message: fmt.Sprintf("the broker rejected the transaction timeout of %v", t.timeout),
			Hint:    "--transaction-timeout must not exceed the broker's transaction.max.timeout.ms"}
	}
	return nil, clierr.Wrap("begin a transaction as "+t.id, err)
}

// produce passes a record to the client, or returns false if the transaction has ended.
func (t *transaction) produce(record *kgo.Record, promise func(*kgo.Record, error)) bool {
	t.mutex.Lock()
	defer t.mutex.Unlock()
	if !t.ended {
		t.client.Produce(context.Background(), record, promise)
	}
	return !t.ended
}

// end commits the transaction if err is nil and aborts it otherwise. It ignores interrupts, because
// a commit cannot be cancelled once sent.
func (t *transaction) end(c *cli.Console, err error) error {
	ctx, cancel := context.WithTimeout(context.Background(), t.requestTimeout)
	defer cancel()
	if err == nil {
		err = t.client.EndTransaction(ctx, kgo.TryCommit)
		if err == nil {
			t.awaitMarkers(ctx)
			t.outcome = "committed"
			return nil
		}
		if !isRejected(err) {
			t.outcome = "possibly committed"
			return &cli.Error{Cause: err,
				Message: fmt.Sprintf("commit the transaction: %s; the outcome is unknown",
					clierr.Message(err)),
				Hint: "`odradek transactions describe " + t.id + "` shows the state; an Ongoing transaction " +
					"will be aborted"}
		}
		err = clierr.Wrap("commit the transaction", err)
	}
	t.outcome = "aborted"
	if failed := t.abort(ctx); failed != nil && !hasEnded(failed) {
		t.outcome = "still open"
		fmt.Fprintf(c.Err, "odradek: abort the transaction: %s; the broker will abort it after %v\n",
			clierr.Message(failed), t.timeout)
	}
	if hasEnded(err) {
		return &cli.Error{Message: clierr.Message(err), Cause: err,
			Hint: fmt.Sprintf("the transaction exceeded --transaction-timeout (%v), or was fenced by "+
				"another producer with transactional ID %s", t.timeout, t.id)}
	}
	return err
}

// abort discards buffered records and aborts the transaction.
func (t *transaction) abort(ctx context.Context) error {
	// Call AbortBufferedRecords twice. The first call unblocks a Produce that holds the mutex while it
	// waits for buffer space. That Produce then buffers its record, which the second call discards.
	if err := t.client.AbortBufferedRecords(ctx); err != nil {
		return err
	}
	t.mutex.Lock()
	t.ended = true
	t.mutex.Unlock()
	if err := t.client.AbortBufferedRecords(ctx); err != nil {
		return err
	}
	err := t.client.EndTransaction(ctx, kgo.TryAbort)
	if err == nil {
		t.awaitMarkers(ctx)
	}
	return err
}

// awaitMarkers waits until all partitions have the transaction marker. The coordinator responds to
// EndTxn before the markers are written, and a read_committed consumer started in between would
// miss the records.
func (t *transaction) awaitMarkers(ctx context.Context) {
	adm := kadm.NewClient(t.client)
	for ctx.Err() == nil {
		described, err := adm.DescribeTransactions(ctx, t.id)
		if err != nil || !strings.HasPrefix(described[t.id].State, "Prepare") {
			return // a broker may not support DescribeTransactions; the outcome is unaffected
		}
		wait.Sleep(ctx, markerPollInterval)
	}
}

// isRejected reports whether err proves that the coordinator did not commit.
func isRejected(err error) bool {
	var code *kerr.Error
	return errors.As(err, &code) && !code.Retriable && code != kerr.UnknownServerError
}

// hasEnded reports whether err means that the coordinator already ended the transaction.
func hasEnded(err error) bool {
	return errors.Is(err, kerr.ProducerFenced) || errors.Is(err, kerr.InvalidProducerEpoch) ||
		errors.Is(err, kerr.InvalidTxnState)
}
