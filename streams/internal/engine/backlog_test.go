//go:build unix

package engine_test

import (
	"context"
	"fmt"
	"log/slog"
	"syscall"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/node/nodetest"
	"odradek/streams"
)

const backlogKeys = 10_000

// BenchmarkBacklog measures the time from an application's first record until it has committed a
// backlog whose order matters. An operation is one record in each input; use -benchtime 1000000x.
// The CPU time includes the broker's.
func BenchmarkBacklog(b *testing.B) {
	for _, partitions := range []int32{1, 6, 48} {
		b.Run(fmt.Sprint("join/", partitions), func(b *testing.B) {
			t := streams.NewTopology("app")
			rows := backlogInput(t, "b").Repartition("moved", 0).ToTable("rows")
			streams.LeftJoinTable(backlogInput(t, "a"), rows, "join",
				func(value string, _ *string) string { return value }).
				To("out", streams.String, streams.String)
			runBacklog(b, t, partitions, 3, "b", "a")
		})
		b.Run(fmt.Sprint("windows/", partitions), func(b *testing.B) {
			t := streams.NewTopology("app")
			moved := backlogInput(t, "a").Repartition("moved", 0)
			// With this grace, arrival order drops no record, and so has the same work to do.
			windows := streams.TumblingWindows(time.Hour).Grace(24 * time.Hour)
			streams.WindowedBy(moved.GroupByKey(), windows).Count("counts")
			runBacklog(b, t, partitions, 2, "a")
		})
	}
}

func backlogInput(t *streams.Topology, topic string) *streams.Stream[string, string] {
	return streams.From(t, topic, streams.String, streams.String)
}

// runBacklog runs t until it has processed a number of records for each operation.
func runBacklog(
	b *testing.B, t *streams.Topology, partitions int32, records int, inputs ...string,
) {
	cluster := nodetest.Start(b, nodetest.Topic("a", partitions), nodetest.Topic("b", partitions),
		nodetest.Topic("out", partitions), nodetest.Setting("flush.policy", "background"))
	produceBacklog(b, cluster.Addrs(), partitions, inputs)
	app, err := streams.NewApp(t, streams.Config{
		Bootstrap: cluster.Addrs(), StateDir: b.TempDir(), Logger: slog.New(slog.DiscardHandler)})
	if err != nil {
		b.Fatal(err)
	}
	ctx, cancel := context.WithCancel(b.Context())
	defer cancel()
	stopped := make(chan error, 1)
	go func() { stopped <- app.Run(ctx) }()
	await := func(processed int) {
		for app.Metrics().Processed < int64(processed) {
			select {
			case err := <-stopped:
				b.Fatalf("the application has stopped: %v", err)
			case <-time.After(10 * time.Millisecond):
			}
		}
	}
	await(1)
	b.ResetTimer()
	before := processCPUTime()
	await(records * b.N)
	b.StopTimer()
	b.ReportMetric(float64(processCPUTime()-before)/float64(b.N), "cpu-ns/op")
	b.ReportMetric(float64(app.Metrics().Commits), "commits")
	cancel()
	if err := <-stopped; err != nil {
		b.Fatal(err)
	}
}

// produceBacklog spreads the keys of the last input as Java does. Those of another input, or of the
// only one, are in any partition, so that each writer of a repartition topic reaches each reader.
func produceBacklog(b *testing.B, brokers []string, partitions int32, inputs []string) {
	start := time.Now().Add(-24 * time.Hour)
	for i, topic := range inputs {
		options := []kgo.Opt{kgo.SeedBrokers(brokers...), kgo.MaxBufferedRecords(100_000)}
		if i == 0 {
			options = append(options, kgo.RecordPartitioner(kgo.ManualPartitioner()))
		}
		client, err := kgo.NewClient(options...)
		if err != nil {
			b.Fatal(err)
		}
		for n := range b.N {
			client.Produce(b.Context(), &kgo.Record{
				Topic:     topic,
				Partition: int32(n+n/backlogKeys) % partitions,
				Key:       fmt.Append(nil, n%backlogKeys),
				Value:     fmt.Appendf(nil, "%0100d", n),
				Timestamp: start.Add(time.Duration(n) * time.Millisecond),
			}, func(_ *kgo.Record, err error) {
				if err != nil {
					b.Error(err)
				}
			})
		}
		if err := client.Flush(b.Context()); err != nil {
			b.Fatal(err)
		}
		client.Close()
	}
}

func processCPUTime() time.Duration {
	var usage syscall.Rusage
	_ = syscall.Getrusage(syscall.RUSAGE_SELF, &usage) // it fails only for invalid arguments
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}
