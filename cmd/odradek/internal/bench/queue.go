package bench

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/client/admin/queue"
	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/clierr"
	"odradek/cmd/odradek/internal/connection"
	"odradek/core/base/units"
)

const (
	// queueTopic is the topic of `odradek bench queue`, and the prefix of its share groups.
	queueTopic = "odradek-bench-queue"
	// jobBytes is the size of a job's value.
	jobBytes = 100
	// queueBatchMax keeps a batch of jobs below the default max.message.bytes.
	queueBatchMax = 5000
	// fillInFlight is the number of pipelined requests per partition that write the backlog.
	fillInFlight = 32
)

// queueBench implements `odradek bench queue`.
type queueBench struct {
	connection                   *connection.Connector
	workers, backlogs            []int32
	partitions, batch, rate, pid int
	time                         time.Duration
}

func queueCommand(c *cli.Console) *cobra.Command {
	b := &queueBench{}
	command := &cobra.Command{
		Use:   "queue [flags]",
		Short: "Measure the throughput, latency and memory use of a share group",
		Long: `Measure a share group on a single broker. Each worker is a franz-go share consumer that
fetches 100-byte records, accepts them and waits for the confirmation.

Each number of workers runs these phases:

  steady   A producer sends --rate records per second. The latency runs from the send to the
           confirmed accept; "delivery" ends when the worker receives the record.
  drain    For each --backlog, the queue is filled while the workers pause. They then work until
           it is empty, or for --time.

With --pid, the result includes the records per second of broker CPU time, and the broker's peak
anonymous memory. The topic ` + queueTopic + ` and the groups are deleted afterwards.`,
		Example: cli.Examples(
			"odradek bench queue --pid 4711",
			"odradek bench queue --workers 8 --batch 1 --backlog 100000 --json",
		),
		Args: cli.Args(0, 0, ""),
	}
	flags := command.Flags()
	flags.Int32SliceVar(&b.workers, "workers", []int32{1, 64}, "run these `COUNTS` of workers")
	flags.Int32SliceVar(&b.backlogs, "backlog", []int32{300_000, 3_000_000},
		"drain backlogs of these `COUNTS` of records")
	flags.IntVar(&b.batch, "batch", 100, "`N` records per fetch and per batch of the backlog")
	flags.IntVar(&b.rate, "rate", 1000, "measure latency at `RATE` records per second")
	flags.IntVar(&b.partitions, "partitions", 8, "create the topic with `N` partitions")
	flags.IntVar(&b.pid, "pid", 0, "report the CPU and memory use of the local broker process `PID`")
	flags.DurationVar(&b.time, "time", 10*time.Second, "measure each phase for at most `TIME`")
	asJSON := cli.JSONFlag(command)
	b.connection = connection.Register(c, command)
	command.RunE = runBench(c, b.check, b.run, asJSON)
	return command
}

func (b *queueBench) check() error {
	if slices.Min(slices.Concat(b.workers, b.backlogs)) < 1 || b.time <= 0 ||
		min(b.batch, b.rate, b.partitions) < 1 || b.batch > queueBatchMax {
		return cli.Usagef("--workers, --backlog, --rate, --partitions and --time must be positive, "+
			"and --batch between 1 and %d", queueBatchMax)
	}
	slices.Sort(b.backlogs)
	_, err := usageOf(b.pid)
	return err
}

func (b *queueBench) run(ctx context.Context) (*cli.Table, error) {
	rows := &cli.Table{Columns: []string{"workers", "phase", "backlog", "records per second",
		"records per cpu second", "memory", "p50 us", "p99 us", "delivery p99 us"}}
	for _, workers := range b.workers {
		_, err := withTopics(ctx, b.connection, []string{queueTopic},
			func(*kgo.Client) (*cli.Table, error) { return nil, b.measure(ctx, int(workers), rows) })
		if err != nil {
			return nil, err
		}
	}
	return rows, nil
}

// measure runs all phases on a new queue.
func (b *queueBench) measure(ctx context.Context, workers int, rows *cli.Table) (err error) {
	k, name := b.connection, fmt.Sprintf("%s-%d", queueTopic, time.Now().UnixMilli())
	client, err := k.NewClient(ctx, append(queue.ClientOptions(), kgo.ProducerLinger(0),
		kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ProducerBatchMaxBytes(64<<20),
		kgo.ProducerBatchCompression(kgo.NoCompression()))...)
	if err != nil {
		return err
	}
	defer client.Close()
	queues, adm := queue.NewClient(client), kadm.NewClient(client)
	if err := queues.CheckSupport(ctx); err != nil {
		return err
	}
	leaders, err := createTopic(ctx, adm, queueTopic, b.partitions, k.Timeout)
	if err != nil {
		return err
	}
	changes, err := queues.Plan(ctx, queue.Spec{Name: name, Topics: []string{queueTopic}})
	if err != nil {
		return err
	}
	defer func() { err = cmp.Or(err, queues.Delete(context.WithoutCancel(ctx), name)) }()
	for _, change := range changes {
		if err := change.Apply(ctx); err != nil {
			return err
		}
	}
	load := &queueLoad{queueBench: b, producer: client, epoch: time.Now()}
	defer load.close()
	if err := load.join(ctx, name, workers); err != nil {
		return err
	}
	var result *queuePhase
	for _, duration := range []time.Duration{b.time / 5, b.time} { // the first run is a warm-up
		if result, err = load.steady(ctx, duration); err != nil {
			return err
		}
	}
	rows.Add(append([]any{workers, "steady", 0}, result.cells()...)...)
	for _, backlog := range b.backlogs {
		if err := load.fill(ctx, leaders, int64(backlog)); err != nil {
			return clierr.Wrap("write the backlog", err)
		}
		if result, err = load.drain(ctx); err != nil {
			return err
		}
		rows.Add(append([]any{workers, "drain", backlog}, result.cells()...)...)
	}
	return nil
}

// queuePhase is the result of a phase.
type queuePhase struct {
	records int64
	elapsed time.Duration
	// broker holds the broker's CPU time and peak memory during the phase.
	broker meter
	// timed is set if the records carry their send times. mutex guards the latencies.
	timed                bool
	mutex                sync.Mutex
	delivered, confirmed []time.Duration
}

func (p *queuePhase) cells() []any {
	var perCPU, memory, p50, p99, deliveryP99 any
	if p.broker.cpu > 0 {
		perCPU = int64(float64(p.records) / p.broker.cpu.Seconds())
	}
	if peak := max(p.broker.start.memory, p.broker.memoryPeak); peak > 0 {
		memory = units.ByteSize(peak)
	}
	if len(p.confirmed) > 0 {
		slices.Sort(p.confirmed)
		slices.Sort(p.delivered)
		p50, p99 = units.QuantileMicros(p.confirmed, .5), units.QuantileMicros(p.confirmed, .99)
		deliveryP99 = units.QuantileMicros(p.delivered, .99)
	}
	return []any{int64(float64(p.records) / p.elapsed.Seconds()), perCPU, memory, p50, p99,
		deliveryP99}
}
