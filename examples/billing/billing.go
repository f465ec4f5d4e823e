package main

import (
	"context"

	"github.com/twmb/franz-go/pkg/kgo"
)

// Right commits its orders once their invoices are acknowledged. A crash can repeat an invoice, but
// cannot lose one.
func Right(ctx context.Context, options ...kgo.Opt) error {
	return consume(ctx, options, func(client *kgo.Client, orders []*kgo.Record) error {
		if err := client.ProduceSync(ctx, invoices(orders)...).FirstErr(); err != nil {
			return err
		}
		return client.CommitRecords(ctx, orders...)
	})
}

// Wrong commits first. After a crash between its two steps, the orders are never billed.
func Wrong(ctx context.Context, options ...kgo.Opt) error {
	return consume(ctx, options, func(client *kgo.Client, orders []*kgo.Record) error {
		if err := client.CommitRecords(ctx, orders...); err != nil {
			return err
		}
		return client.ProduceSync(ctx, invoices(orders)...).FirstErr()
	})
}

// consume passes each batch of orders to handle. It returns after an error, and relies on a restart
// to continue from the committed offsets.
func consume(ctx context.Context, options []kgo.Opt,
	handle func(*kgo.Client, []*kgo.Record) error) error {
	client, err := kgo.NewClient(append(options,
		kgo.ConsumeTopics("orders"), kgo.ConsumerGroup("billing"), kgo.DisableAutoCommit())...)
	if err != nil {
		return err
	}
	defer client.Close()
	for ctx.Err() == nil {
		if err := handle(client, client.PollFetches(ctx).Records()); err != nil {
			return err
		}
	}
	return nil
}

func invoices(orders []*kgo.Record) []*kgo.Record {
	var all []*kgo.Record
	for _, order := range orders {
		all = append(all, &kgo.Record{Topic: "invoices", Key: order.Key, Value: order.Value})
	}
	return all
}
