package bench

import (
	"context"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/client/rawconn"
	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/clierr"
	"odradek/cmd/odradek/internal/connection"
	"odradek/core/base/units"
)

// recordsTopic is the topic of `odradek bench records`.
const recordsTopic = "odradek-bench-records"

// recordsBench implements `odradek bench records`.
type recordsBench struct {
	console     *cli.Console
	connection  *connection.Connector
	connections int
	inFlight    int
	bytes       units.ByteSize
	batch       units.ByteSize
	record      int
	time        time.Duration
	pid         int

	bar     *cli.Progress
	workers []*recordsWorker
}

func recordsCommand(c *cli.Console) *cobra.Command {
	b := &recordsBench{console: c, bytes: 1 << 30, batch: 1 << 20}
	command := &cobra.Command{
		Use:   "records [flags]",
		Short: "Measure produce and fetch throughput",
		Long: `Measure produce throughput (acks=all), then measure fetch throughput by reading the topic
repeatedly. Each connection uses its own partition. The client builds its batches in advance and
discards the fetched data to keep its own cost low. Pin the client and the broker to separate cores
with taskset.

For a local broker on Linux, --pid adds its CPU time. The topic is deleted afterwards.`,
		Example: cli.Examples(
			"odradek bench records",
			"odradek bench records --connections 64 --in-flight 8 --batch 170 --record 100 --bytes 64MiB",
			"odradek bench records --bytes 4GiB --pid 4711 --json",
		),
	}
	flags := command.Flags()
	flags.IntVar(&b.connections, "connections", 2, "use `N` connections, each with a partition")
	flags.IntVar(&b.inFlight, "in-flight", 2, "keep `N` Produce requests in flight per connection")
	flags.Var(&b.bytes, "bytes", "total `SIZE` to write, such as 10GiB")
	flags.Var(&b.batch, "batch", "maximum batch `SIZE`; each request has one batch")
	flags.IntVar(&b.record, "record", 1024, "write records with values of this `SIZE`")
	flags.DurationVar(&b.time, "time", 5*time.Second, "read for this `TIME`")
	flags.IntVar(&b.pid, "pid", 0, "report the resource usage of the broker with this `PID`")
	asJSON := cli.JSONFlag(command)
	b.connection = connection.Register(c, command)
	command.RunE = runBench(c, b.check, b.run, asJSON)
	return command
}

func (b *recordsBench) check() error {
	switch {
	case b.connections < 1 || b.inFlight < 1 || b.record < 0 || b.time <= 0:
		return cli.Usagef("--connections, --in-flight and --time must be positive, and --record " +
			"must not be negative")
	case b.batch > batchBytesMax || b.record > int(b.batch):
		return cli.Usagef("--batch must be between --record and %d", batchBytesMax)
	case b.bytes < b.batch*units.ByteSize(b.connections):
		return cli.Usagef("--bytes must allow at least one batch of %v per connection", b.batch)
	}
	_, err := usageOf(b.pid)
	return err
}

func (b *recordsBench) run(ctx context.Context) (*cli.Table, error) {
	b.bar = cli.NewProgress(b.console)
	defer b.bar.Clear()
	return withTopics(ctx, b.connection, []string{recordsTopic},
		func(client *kgo.Client) (*cli.Table, error) {
			if err := b.createWorkers(ctx, kadm.NewClient(client), rawconn.ClientID); err != nil {
				return nil, err
			}
			return b.measure(ctx)
		})
}

// createWorkers creates the topic, with one partition and one worker per connection.
func (b *recordsBench) createWorkers(ctx context.Context, adm *kadm.Client, clientID string) error {
	leaders, err := createTopic(ctx, adm, recordsTopic, b.connections, b.connection.Timeout)
	records, count := buildBatch(int(b.batch), b.record)
	for i, leader := range leaders {
		b.workers = append(b.workers,
			&recordsWorker{partition: int32(i), leader: leader, records: records,
				dial: b.connection.Dial, count: count,
				clientID: clientID})
	}
	return err
}

// measure runs the write phase and then the read phase.
func (b *recordsBench) measure(ctx context.Context) (*cli.Table, error) {
	rows := &cli.Table{Columns: []string{"phase", "seconds", "bytes", "requests",
		"bytes per second",
		"requests per second", "processor seconds"}}
	share := int64(b.bytes) / int64(len(b.workers))
	write := func(ctx context.Context, p *recordsWorker, done *counters) error {
		return p.write(ctx, b.inFlight, share, done)
	}
	read := func(ctx context.Context, p *recordsWorker, done *counters) error {
		return p.read(ctx, b.time, done)
	}
	err := b.phase(ctx, rows, "write", write)
	if err != nil {
		return nil, clierr.Wrap("write to "+recordsTopic, err)
	}
	err = b.phase(ctx, rows, "read", read)
	if err != nil {
		return nil, clierr.Wrap("read "+recordsTopic, err)
	}
	return rows, nil
}

// counters holds the totals of all connections.
type counters struct{ bytes, requests atomic.Int64 }

// phase runs do on all workers concurrently and adds the result to rows.
func (b *recordsBench) phase(ctx context.Context, rows *cli.Table, name string,
	do func(ctx context.Context, p *recordsWorker, done *counters) error) error {
	broker, err := startMeter(b.pid)
	if err != nil {
		return err
	}
	done, begin, ended := &counters{}, time.Now(), make(chan error, len(b.workers))
	for _, p := range b.workers {
		go func() { ended <- do(ctx, p, done) }() // exits when finished or cancelled
	}
	err = awaitWorkers(ended, len(b.workers), b.bar, func() string {
		bytes := done.bytes.Load()
		return fmt.Sprintf("%s: %v, %s", name, units.ByteSize(bytes),
			units.Rate(bytes, time.Since(begin)))
	})
	if err != nil {
		return err
	}
	elapsed := time.Since(begin).Seconds()
	bytes, requests := done.bytes.Load(), done.requests.Load()
	if err := broker.sample(); err != nil {
		return err
	}
	rows.Add(name, float64(int64(elapsed*1000))/1000, units.ByteSize(bytes), requests,
		units.ByteSize(float64(bytes)/elapsed), int64(float64(requests)/elapsed),
		broker.cell(broker.cpu.Seconds()))
	return nil
}
