package main

import (
	"context"
	"errors"

	"github.com/twmb/franz-go/pkg/kgo"
)

// Each function in this file has a classic bug if its argument buggy is true.

// Asynchronous produces without waiting. Unless it flushes, it commits orders whose invoices are
// still in its memory.
func Asynchronous(ctx context.Context, buggy bool, options ...kgo.Opt) error {
	return consume(ctx, options, func(client *kgo.Client, orders []*kgo.Record) error {
		results := kgo.AbortingFirstErrPromise(client)
		for _, invoice := range invoices(orders) {
			client.Produce(ctx, invoice, results.Promise())
		}
		if !buggy {
			if err := errors.Join(client.Flush(ctx), results.Err()); err != nil {
				return err
			}
		}
		return client.CommitRecords(ctx, orders...)
	})
}

// Acknowledged chooses acks. With acks=1, a leader that has lost its followers acknowledges
// invoices that the next leader lacks.
func Acknowledged(ctx context.Context, buggy bool, options ...kgo.Opt) error {
	acks := kgo.AllISRAcks()
	if buggy {
		acks = kgo.LeaderAck()
	}
	return Right(ctx, append(options, kgo.RequiredAcks(acks), kgo.DisableIdempotentWrite())...)
}

// Retrying is a single process without a group, which bills each order once for as long as it runs.
// Without idempotence, the retry after a lost response writes an invoice again.
func Retrying(ctx context.Context, buggy bool, options ...kgo.Opt) error {
	if buggy {
		options = append(options, kgo.DisableIdempotentWrite())
	}
	client, err := kgo.NewClient(append(options, kgo.ConsumeTopics("orders"),
		kgo.FetchIsolationLevel(kgo.ReadCommitted()))...)
	if err != nil {
		return err
	}
	defer client.Close()
	for ctx.Err() == nil {
		orders := client.PollFetches(ctx).Records()
		if err := client.ProduceSync(ctx, invoices(orders)...).FirstErr(); err != nil {
			return err
		}
	}
	return nil
}

// Transactional needs the option kgo.TransactionalID. If it commits its offsets outside the
// transaction, a crash between the two commits bills the orders again.
func Transactional(ctx context.Context, buggy bool, options ...kgo.Opt) error {
	// A deposed leader can answer OFFSET_OUT_OF_RANGE for a committed offset. By default the client
	// would then start over, and bill every order again.
	options = append(options, kgo.ConsumeStartOffset(kgo.NewOffset().AtStart()),
		kgo.ConsumeResetOffset(kgo.NoResetOffset()))
	session, err := kgo.NewGroupTransactSession(append(options, kgo.ConsumeTopics("orders"),
		kgo.ConsumerGroup("billing"), kgo.FetchIsolationLevel(kgo.ReadCommitted()))...)
	if err != nil {
		return err
	}
	defer session.Close()
	client := session.Client()
	// This aborts the open transaction of a crashed predecessor, whose offsets would block the group.
	if _, _, err := client.ProducerID(ctx); err != nil {
		return err
	}
	for ctx.Err() == nil {
		fetches := session.PollFetches(ctx)
		if err := fetches.Err(); err != nil {
			return err
		}
		orders := fetches.Records()
		if err := session.Begin(); err != nil {
			return err
		}
		if err := session.ProduceSync(ctx, invoices(orders)...).FirstErr(); err != nil {
			return err
		}
		if buggy {
			err = commitSeparately(ctx, client, orders)
		} else {
			_, err = session.End(ctx, kgo.TryCommit) // commits the offsets and the invoices together
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func commitSeparately(ctx context.Context, client *kgo.Client, orders []*kgo.Record) error {
	if err := client.EndTransaction(ctx, kgo.TryCommit); err != nil {
		return err
	}
	return client.CommitRecords(ctx, orders...)
}
