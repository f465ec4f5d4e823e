package bench

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"

	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/clierr"
	"odradek/cmd/odradek/internal/connection"
	"odradek/core/base/units"
)

// transactionsTopic is the topic of `odradek bench transactions`.
const transactionsTopic = "odradek-bench-transactions"

// transactionBench implements `odradek bench transactions`.
type transactionBench struct {
	connection                *connection.Connector
	producers, records, bytes int
	partitions                int32
	time                      time.Duration
	// rate limits the total transactions per second; 0 means unlimited.
	rate int
	// light selects rawProducer instead of kgoProducer.
	light bool
	// from is the end of the warm-up.
	from time.Time
	// mutex guards the latencies of whole transactions and of their commits.
	mutex                 sync.Mutex
	transactions, commits []time.Duration
}

// transactionsCommand measures whole transactions. With --light on two cores, one node committed
// 790 per second from one producer and 11,800 from 64. Apache Kafka 4.3 committed 37 and 300.
func transactionsCommand(c *cli.Console) *cobra.Command {
	b := &transactionBench{}
	command := &cobra.Command{
		Use:   "transactions [flags]",
		Short: "Measure transaction throughput and latency",
		Long: `Measure transaction throughput and latency. Each producer runs transactions sequentially
and writes to one partition.

The topic ` + transactionsTopic + ` is created and not deleted. The result shows
the latency of whole transactions and of their commits. Without --rate, many producers saturate the
broker, and the latency is mostly queueing time.

The default producers use franz-go and need about as much CPU as Odradek does. With --light they
need less than half of that, so the result reflects the broker. --light requires
transaction.version 2, which Apache Kafka supports since 4.0.`,
		Example: cli.Examples(
			"odradek bench transactions --producers 1",
			"odradek bench transactions --producers 64 --records 100 --json",
		),
		Args: cli.Args(0, 0, ""),
	}
	flags := command.Flags()
	flags.IntVar(&b.producers, "producers", 8, "run `N` producers, each with its own transactional ID")
	flags.IntVar(&b.records, "records", 10, "`N` records in each transaction")
	flags.IntVar(&b.bytes, "bytes", 100, "`SIZE` of each record")
	flags.IntVar(&b.rate, "rate", 0,
		"start at most `RATE` transactions per second in total (default: unlimited)")
	flags.BoolVar(&b.light, "light", false, "send the requests without a client library")
	flags.Int32Var(&b.partitions, "partitions", 8, "create the topic with `N` partitions if it does "+
		"not exist")
	flags.DurationVar(&b.time, "time", 10*time.Second, "measure for `TIME`, after a 1s warm-up")
	asJSON := cli.JSONFlag(command)
	b.connection = connection.Register(c, command)
	command.RunE = runBench(c, func() error {
		if b.producers < 1 || b.records < 1 || b.bytes < 1 || b.partitions < 1 || b.time <= 0 ||
			b.rate < 0 {
			return cli.Usagef("--producers, --records, --bytes, --partitions and --time must be " +
				"positive, and --rate must not be negative")
		}
		return nil
	}, b.run, asJSON)
	return command
}

// run warms up for one second and then measures for --time.
func (b *transactionBench) run(ctx context.Context) (*cli.Table, error) {
	producers, err := b.createProducers(ctx)
	for _, p := range producers {
		defer p.close()
	}
	if err != nil {
		return nil, err
	}
	const warmUp = time.Second
	b.from = time.Now().Add(warmUp)
	failed := make(chan error, b.producers)
	var all sync.WaitGroup
	for i, p := range producers {
		all.Go(func() { // exits after --time or on error
			if err := b.produce(ctx, p, i); err != nil {
				failed <- err
			}
		})
	}
	all.Wait()
	select {
	case err := <-failed:
		return nil, clierr.Wrap("commit a transaction", err)
	default:
		return b.table()
	}
}

// createProducers creates the producers and, if necessary, the topic. The caller must close the
// returned producers even after an error.
func (b *transactionBench) createProducers(
	ctx context.Context,
) (producers []transactionalProducer, err error) {
	k := b.connection
	client, err := k.NewClient(ctx)
	if err != nil {
		return nil, err
	}
	defer client.Close()
	adm := kadm.NewClient(client)
	_, err = adm.CreateTopic(ctx, b.partitions, -1, nil, transactionsTopic)
	if err != nil && !errors.Is(err, kerr.TopicAlreadyExists) {
		return nil, clierr.Wrap("create topic "+transactionsTopic, err)
	}
	leaders, err := awaitLeaders(ctx, adm, transactionsTopic, k.Timeout)
	if err != nil {
		return nil, err
	}
	for i := range b.producers {
		id, partition := fmt.Sprintf("%s-%d", transactionsTopic, i), int32(i%len(leaders))
		var p transactionalProducer
		if b.light {
			p, err = newRawProducer(ctx, k, client, id, partition, leaders[partition])
		} else {
			p, err = newKgoProducer(ctx, k, id, partition)
		}
		if err != nil {
			return producers, clierr.Wrap("initialize a transactional producer", err)
		}
		producers = append(producers, p)
	}
	return producers, nil
}

// produce runs transactions sequentially until the measurement ends.
func (b *transactionBench) produce(
	ctx context.Context, p transactionalProducer, producer int,
) error {
	value, start, end := make([]byte, b.bytes), time.Now(), b.from.Add(b.time)
	for turn := producer; ; turn += b.producers {
		if b.rate > 0 { // the producers take turns, at evenly spaced times
			due := start.Add(time.Duration(turn) * time.Second / time.Duration(b.rate))
			time.Sleep(min(time.Until(due), time.Until(end)))
		}
		if !time.Now().Before(end) {
			return nil
		}
		began := time.Now()
		if err := p.write(ctx, b.records, value); err != nil {
			return err
		}
		written := time.Now()
		if err := p.commit(ctx); err != nil {
			return err
		}
		if began.After(b.from) {
			b.record(time.Since(began), time.Since(written))
		}
	}
}

func (b *transactionBench) record(duration, commit time.Duration) {
	b.mutex.Lock()
	defer b.mutex.Unlock()
	b.transactions, b.commits = append(b.transactions, duration), append(b.commits, commit)
}

func (b *transactionBench) table() (*cli.Table, error) {
	n := len(b.transactions)
	if n == 0 {
		return nil, errors.New("no transaction was committed within --time")
	}
	slices.Sort(b.transactions)
	slices.Sort(b.commits)
	rows := &cli.Table{Columns: []string{"producers", "records", "transactions",
		"transactions per second",
		"p50 us", "p99 us", "commit p50 us", "commit p99 us"}}
	rows.Add(b.producers, b.records, n, int64(float64(n)/b.time.Seconds()),
		units.QuantileMicros(b.transactions, .5), units.QuantileMicros(b.transactions, .99),
		units.QuantileMicros(b.commits, .5), units.QuantileMicros(b.commits, .99))
	return rows, nil
}
