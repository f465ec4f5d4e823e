package produce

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

	"odradek/cmd/odradek/internal/clierr"
	"odradek/cmd/odradek/internal/console"
)

// markersPause is the time between two questions whether a transaction has ended everywhere, which
// takes some milliseconds.
const markersPause = 5 * time.Millisecond

// transactionFlags make one transaction of all records of a run of `odradek produce`.
type transactionFlags struct {
	id      string
	timeout time.Duration
}

func (f *transactionFlags) register(command *cobra.Command) {
	flags := command.Flags()
	flags.StringVar(&f.id, "transactional", "",
		"write all records in one transaction, as the producer\nwith this transactional `ID`")
	flags.DurationVar(&f.timeout, "transaction-timeout", time.Minute,
		"the broker aborts a transaction that is open for longer\nthan this `TIME`")
}

// options are the client's; none without --transactional.
func (f *transactionFlags) options(command *cobra.Command, acks string) ([]kgo.Opt, error) {
	flags := command.Flags()
	switch {
	case !flags.Changed("transactional") && flags.Changed("transaction-timeout"):
		return nil, clierr.Usagef("--transaction-timeout is a transaction's: begin one with --transactional ID")
	case !flags.Changed("transactional"):
		return nil, nil
	case f.id == "":
		return nil, clierr.Usagef("--transactional: a transactional id is not empty")
	case acks != "all" && acks != "-1":
		return nil, clierr.Usagef("--transactional goes with --acks all only")
	case f.timeout < time.Millisecond || f.timeout.Milliseconds() > math.MaxInt32:
		return nil, clierr.Usagef("--transaction-timeout is between 1ms and %v",
			(math.MaxInt32 * time.Millisecond).Truncate(time.Hour))
	}
	return []kgo.Opt{kgo.TransactionalID(f.id), kgo.TransactionTimeout(f.timeout)}, nil
}

// transaction is the one that a writer's records are in.
type transaction struct {
	transactionFlags
	client *kgo.Client
	// patience is for how long an answer about the transaction as a whole is waited for.
	patience time.Duration

	// mutex is held while a record is handed over: one that came after the end would begin a
	// transaction that nobody ends.
	mutex sync.Mutex
	ended bool
	// outcome says what became of it, for the summary.
	outcome string
}

// begin begins the transaction, and aborts one that an earlier producer of the id left open. It is
// nil without --transactional.
func (o *produce) begin(ctx context.Context, client *kgo.Client) (*transaction, error) {
	if o.transaction.id == "" {
		return nil, nil
	}
	t := &transaction{transactionFlags: o.transaction, client: client, patience: 3 * o.Timeout}
	limited, cancel := context.WithTimeout(ctx, t.patience)
	defer cancel()
	_, _, err := client.ProducerID(limited)
	if err == nil {
		err = client.BeginTransaction()
	}
	switch {
	case err == nil:
		return t, nil
	case ctx.Err() != nil:
		return nil, clierr.ErrInterrupted
	case errors.Is(err, kerr.InvalidTransactionTimeout):
		return nil, &clierr.Error{Cause: err,
			Message: fmt.Sprintf("the broker allows no transaction of %v", t.timeout),
			Hint:    "--transaction-timeout is at most its transaction.max.timeout.ms"}
	}
	return nil, clierr.Wrap("begin a transaction as "+t.id, err)
}

// produce hands a record to the client, unless the transaction has ended.
func (t *transaction) produce(record *kgo.Record, promise func(*kgo.Record, error)) bool {
	t.mutex.Lock()
	defer t.mutex.Unlock()
	if !t.ended {
		t.client.Produce(context.Background(), record, promise)
	}
	return !t.ended
}

// end commits the transaction if all records were written, and aborts it if err says that they were
// not. An interruption comes too late then, since a commit that was sent cannot be taken back.
func (t *transaction) end(c *console.Console, err error) error {
	ctx, cancel := context.WithTimeout(context.Background(), t.patience)
	defer cancel()
	if err == nil {
		err = t.client.EndTransaction(ctx, kgo.TryCommit)
		if err == nil {
			t.awaitMarkers(ctx)
			t.outcome = "committed"
			return nil
		}
		if !isRefusal(err) {
			t.outcome = "perhaps committed"
			return &clierr.Error{Cause: err,
				Message: fmt.Sprintf("commit the transaction: %s; it is not known whether it is committed",
					clierr.Message(err)),
				Hint: "`odradek transactions describe " + t.id + "` shows it: one that is still Ongoing " +
					"will be aborted"}
		}
		err = clierr.Wrap("commit the transaction", err)
	}
	t.outcome = "aborted"
	if failed := t.abort(ctx); failed != nil && !hasEnded(failed) {
		t.outcome = "not ended"
		fmt.Fprintf(c.Err, "odradek: abort the transaction: %s; the broker will, after %v\n",
			clierr.Message(failed), t.timeout)
	}
	if hasEnded(err) {
		return &clierr.Error{Message: clierr.Message(err), Cause: err,
			Hint: fmt.Sprintf("the transaction was open for longer than --transaction-timeout (%v), or "+
				"was aborted for another producer with the id %s", t.timeout, t.id)}
	}
	return err
}

// abort drops what was not sent yet and aborts the transaction.
func (t *transaction) abort(ctx context.Context) error {
	// A record that waits for room gets it by that, and is dropped by the second call.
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

// awaitMarkers waits until the end of the transaction is in all of its partitions. The coordinator
// answers before that, and a consumer that begins then reads up to the transaction only.
func (t *transaction) awaitMarkers(ctx context.Context) {
	adm := kadm.NewClient(t.client)
	for ctx.Err() == nil {
		described, err := adm.DescribeTransactions(ctx, t.id)
		if err != nil || !strings.HasPrefix(described[t.id].State, "Prepare") {
			return // an old broker cannot tell; the transaction has ended all the same
		}
		select {
		case <-time.After(markersPause):
		case <-ctx.Done():
		}
	}
}

// isRefusal reports whether a coordinator has certainly not committed.
func isRefusal(err error) bool {
	var code *kerr.Error
	return errors.As(err, &code) && !code.Retriable && code != kerr.UnknownServerError
}

// hasEnded reports whether an error says that the coordinator has ended the transaction by itself.
func hasEnded(err error) bool {
	return errors.Is(err, kerr.ProducerFenced) || errors.Is(err, kerr.InvalidProducerEpoch) ||
		errors.Is(err, kerr.InvalidTxnState)
}
