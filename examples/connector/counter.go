package main

import (
	"context"

	"odradek/connect"
	"odradek/connect/data"
)

const batchRecordsMax = 1000

func counterPlugin() connect.Plugin {
	return connect.Plugin{
		Name: "counter",
		Settings: []connect.Setting{
			{Name: "topic", Required: true, Doc: "The topic to write to."},
			{Name: "limit", Type: connect.Long, Default: "100", Doc: "The last number to write."},
		},
		Defaults:   map[string]string{"value.converter.schemas.enable": "false"},
		OpenSource: openCounter,
	}
}

// counter writes the numbers from 1 to limit, each exactly once.
type counter struct {
	topic       string
	last, limit int64
}

func openCounter(_ context.Context, task *connect.Task) (connect.Source, error) {
	c := &counter{topic: task.Config.String("topic"), limit: task.Config.Int64("limit")}
	c.last, _ = task.Offset(c.partition())["last"].(int64) // 0 for a new connector
	return c, nil
}

// partition names the part of the source that an offset belongs to.
func (c *counter) partition() map[string]any { return map[string]any{"topic": c.topic} }

// Poll returns records with the offset that follows them. The worker commits both or neither.
func (c *counter) Poll(ctx context.Context) (batch connect.Batch, _ error) {
	if c.last >= c.limit {
		<-ctx.Done()
		return batch, ctx.Err()
	}
	for range min(c.limit-c.last, batchRecordsMax) {
		c.last++
		record := connect.Record{Topic: c.topic, Value: data.Value{Data: c.last}}
		batch.Records = append(batch.Records, record)
	}
	offset := map[string]any{"last": c.last}
	batch.Offsets = []connect.SourceOffset{{Partition: c.partition(), Offset: offset}}
	return batch, nil
}

func (c *counter) Close() error { return nil }
