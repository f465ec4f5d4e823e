package worker

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"odradek/connect"
	"odradek/connect/data"
	"odradek/netio/wait"
)

const shards = 4

// fakes is the state of two plugins. The source counts up to a limit in each shard, and the sink
// collects values.
type fakes struct {
	limit          atomic.Int64
	opened, closed atomic.Int64 // counts of sources opened and closed
	collected      journal
	valueSchema    atomic.Pointer[data.Schema]
	altered        journal // the calls of AlterSinkOffsets
}

func (f *fakes) source() connect.Plugin {
	return connect.Plugin{Name: "counter",
		Settings: []connect.Setting{{Name: "user"}, {Name: "pin", Type: connect.Password}},
		Tasks:    func(_ connect.Config, limit int) int { return limit },
		CheckOffsets: func(_ connect.Config, offsets []connect.SourceOffset) error {
			if _, ok := offsets[0].Offset["next"].(int64); !ok {
				return errors.New("next must be an integer")
			}
			return nil
		},
		OpenSource: func(_ context.Context, t *connect.Task) (connect.Source, error) {
			if user := t.Config.String("user"); t.Config.Has("pin") && user != "admin" {
				t.Logger.Info("logging in", "user", user)
				return nil, fmt.Errorf("%q cannot log in with %s", user, t.Config.String("pin"))
			}
			f.opened.Add(1)
			c := &counter{fakes: f, task: t}
			for shard := range shards {
				c.next[shard], _ = t.Offset(map[string]any{"shard": int64(shard)})["next"].(int64)
			}
			return c, nil
		}}
}

type counter struct {
	*fakes
	task *connect.Task
	next [shards]int64
}

func (c *counter) Poll(ctx context.Context) (b connect.Batch, err error) {
	wait.Sleep(ctx, 5*time.Millisecond)
	for shard := c.task.Index; shard < shards; shard += c.task.Count {
		if c.next[shard] < c.limit.Load() {
			value := fmt.Sprintf("%s/%d/%d", c.task.Connector, shard, c.next[shard])
			c.next[shard]++
			b.Records = append(b.Records, connect.Record{Topic: "numbers",
				Value: data.Value{Schema: c.valueSchema.Load(), Data: value}})
			b.Offsets = append(b.Offsets, connect.SourceOffset{
				Partition: map[string]any{"shard": int64(shard)},
				Offset:    map[string]any{"next": c.next[shard]}})
		}
	}
	return b, nil
}

func (c *counter) Close() error {
	c.closed.Add(1)
	return nil
}

func (f *fakes) sink() connect.Plugin {
	return connect.Plugin{Name: "collector",
		OpenSink: func(context.Context, *connect.Task) (connect.Sink, error) { return collector{f}, nil },
		AlterSinkOffsets: func(_ context.Context, _ *connect.Task, all []connect.SinkOffset) error {
			_, err := fmt.Fprint(&f.altered, len(all))
			return err
		}}
}

type collector struct{ *fakes }

func (c collector) Write(_ context.Context, records []connect.SinkRecord) error {
	for _, r := range records {
		fmt.Fprint(&c.collected, r.Value.Data)
	}
	return nil
}

func (collector) Flush(context.Context) error { return nil }
func (collector) Close() error                { return nil }

// journal keeps each write as an entry.
type journal struct {
	mutex   sync.Mutex
	entries []string
}

func (j *journal) Write(entry []byte) (int, error) {
	j.mutex.Lock()
	defer j.mutex.Unlock()
	j.entries = append(j.entries, string(entry))
	return len(entry), nil
}

func (j *journal) all() []string {
	j.mutex.Lock()
	defer j.mutex.Unlock()
	return slices.Clone(j.entries)
}
