package bench

import (
	"cmp"
	"context"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/core/remote"
	"odradek/netio/wait"
)

// downloadCost is what a node has downloaded.
type downloadCost struct{ bytes, requests float64 }

// compareCosts measures the downloads for one record, a timestamp lookup and a replay.
func (b *tieredBench) compareCosts(ctx context.Context, c *localCluster, log *backlog) error {
	c.run.progress("measuring downloads")
	var timestamp int64
	one, err := b.costOf(ctx, c, log, func() (err error) {
		timestamp, err = c.readOne(ctx, log)
		return err
	})
	if err != nil {
		return err
	}
	lookup, err := b.costOf(ctx, c, log, func() error {
		offsets, err := c.admin.ListOffsetsAfterMilli(ctx, timestamp, log.topic.name)
		return cmp.Or(err, offsets.Error())
	})
	if err != nil {
		return err
	}
	replay, err := b.costOf(ctx, c, log, func() error { return c.consume(ctx, log) })
	if err != nil {
		return err
	}
	data := float64(log.bytes)
	b.add("one record download kib", one.bytes/(1<<10), tieredBatchBytes>>10, "its batch")
	b.add("timestamp lookup download kib", lookup.bytes/(1<<10), tieredBatchBytes>>10, "its batch")
	b.add("cold read download mib", replay.bytes/(1<<20), data/(1<<20), "the data")
	b.add("cold read get requests", replay.requests, data/remote.SegmentBytes, "one per 8 MiB")
	return nil
}

// costOf restarts the node, and returns what it downloads for a read, including its read-ahead.
func (b *tieredBench) costOf(ctx context.Context, c *localCluster, log *backlog,
	read func() error) (downloadCost, error) {
	if err := c.restartNode(ctx, log.topic); err != nil {
		return downloadCost{}, err
	}
	b.store.downloaded.Store(0)
	b.store.downloads.Store(0)
	if err := read(); err != nil {
		return downloadCost{}, err
	}
	if !wait.Sleep(ctx, restTime) {
		return downloadCost{}, ctx.Err()
	}
	return downloadCost{float64(b.store.downloaded.Load()), float64(b.store.downloads.Load())}, nil
}

// readOne polls once in the middle of a backlog, and returns the first record's timestamp.
func (c *localCluster) readOne(ctx context.Context, log *backlog) (int64, error) {
	client, err := c.newClient(kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{
		log.topic.name: {0: kgo.NewOffset().At(log.records / 2)}}))
	if err != nil {
		return 0, err
	}
	defer client.Close()
	ctx, cancel := context.WithTimeout(ctx, c.run.timeout)
	defer cancel()
	for {
		fetches := client.PollFetches(ctx)
		if err := fetches.Err(); err != nil {
			return 0, c.stepError(ctx, "read "+log.topic.name, err)
		}
		if records := fetches.Records(); len(records) > 0 {
			wait.Sleep(ctx, restTime) // the client sends its next fetch
			return records[0].Timestamp.UnixMilli(), nil
		}
	}
}
