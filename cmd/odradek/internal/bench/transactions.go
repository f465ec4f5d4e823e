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

	"odradek/cmd/odradek/internal/clierr"
	"odradek/cmd/odradek/internal/cmdline"
	"odradek/cmd/odradek/internal/connection"
	"odradek/cmd/odradek/internal/console"
	"odradek/internal/units"
)

// benchTransactionsTopic is what the transactions write to.
const benchTransactionsTopic = "odradek-bench-transactions"

// transactionBench is what `odradek bench transactions` was asked for.
type transactionBench struct {
	console                   *console.Console
	connection                *connection.Connector
	producers, records, bytes int
	partitions                int32
	time                      time.Duration
	// rate is how many transactions all producers begin in a second at most, 0 for any number.
	rate int
	// light has the producers do without a client library.
	light bool
	// from is when what is measured begins.
	from time.Time
	// mutex guards how long each transaction took, and its commit alone.
	mutex                 sync.Mutex
	transactions, commits []time.Duration
}

func benchTransactionsCommand(c *console.Console) *cobra.Command {
	b := &transactionBench{console: c}
	command := &cobra.Command{
		Use:   "transactions [flags]",
		Short: "Commit transactions as fast as the broker decides on them",
		Long: `Commit transactions as fast as the broker decides on them. Each producer has one after the
other, with some records to one partition.

The topic ` + benchTransactionsTopic + ` is made for it, and stays. Shown are
the time of a whole transaction, and of its commit alone. Without --rate many producers keep a
broker busy, and those times are mostly waiting for each other.

The producers are franz-go's, and take about as much of the processor as Odradek does. With --light
they take under half of it, so that it is the broker that is measured; it has to know
transaction.version 2, as Apache Kafka does since 4.0.`,
		Example: cmdline.Examples(
			"odradek bench transactions --producers 1",
			"odradek bench transactions --producers 64 --records 100 --json",
		),
		Args: cmdline.Args(0, 0, ""),
	}
	flags := command.Flags()
	flags.IntVar(&b.producers, "producers", 8, "`N` producers, each with a transactional id")
	flags.IntVar(&b.records, "records", 10, "`N` records in each transaction")
	flags.IntVar(&b.bytes, "bytes", 100, "`N` bytes in each record")
	flags.IntVar(&b.rate, "rate", 0,
		"begin at most `N` transactions a second, all producers together (default: no bound)")
	flags.BoolVar(&b.light, "light", false, "send the requests without a client library")
	flags.Int32Var(&b.partitions, "partitions", 8, "the topic gets `N` partitions if it is made")
	flags.DurationVar(&b.time, "time", 10*time.Second, "measure for this `TIME`, after a second")
	asJSON := console.JSONFlag(command)
	b.connection = connection.Register(c, command)
	command.RunE = runBench(c, func() error {
		if b.producers < 1 || b.records < 1 || b.bytes < 1 || b.partitions < 1 || b.time <= 0 ||
			b.rate < 0 {
			return clierr.Usagef("all numbers of `odradek bench transactions` are more than nothing")
		}
		return nil
	}, b.run, asJSON)
	return command
}

// run measures for the time that was asked for, after a second in which all get going.
func (b *transactionBench) run(ctx context.Context) (*console.Table, error) {
	producers, err := b.begin(ctx)
	for _, p := range producers {
		defer p.close()
	}
	if err != nil {
		return nil, err
	}
	const warming = time.Second
	b.from = time.Now().Add(warming)
	failed := make(chan error, b.producers)
	var all sync.WaitGroup
	for i, p := range producers {
		all.Go(func() { // ends with the time, or by a failure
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

// begin makes the topic, if it is not there, and the producers. Those that it returns are to be
// closed, also after an error.
func (b *transactionBench) begin(ctx context.Context) (producers []transactor, err error) {
	k := b.connection
	client, err := k.NewClient(ctx)
	if err != nil {
		return nil, err
	}
	defer client.Close()
	adm := kadm.NewClient(client)
	_, err = adm.CreateTopic(ctx, b.partitions, -1, nil, benchTransactionsTopic)
	if err != nil && !errors.Is(err, kerr.TopicAlreadyExists) {
		return nil, clierr.Wrap("make the topic "+benchTransactionsTopic, err)
	}
	leaders, err := benchLeaders(ctx, adm, benchTransactionsTopic, k.Timeout)
	if err != nil {
		return nil, err
	}
	for i := range b.producers {
		id, partition := fmt.Sprintf("%s-%d", benchTransactionsTopic, i), int32(i%len(leaders))
		var p transactor
		if b.light {
			p, err = newLightTransactor(ctx, k, client, id, partition, leaders[partition])
		} else {
			p, err = newLibraryTransactor(ctx, k, id, partition)
		}
		if err != nil {
			return producers, clierr.Wrap("begin as a transactional producer", err)
		}
		producers = append(producers, p)
	}
	return producers, nil
}

// produce has one transaction after the other until the time is over.
func (b *transactionBench) produce(ctx context.Context, p transactor, producer int) error {
	value, start, end := make([]byte, b.bytes), time.Now(), b.from.Add(b.time)
	for turn := producer; ; turn += b.producers {
		if b.rate > 0 { // the producers take turns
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
			b.note(time.Since(began), time.Since(written))
		}
	}
}

func (b *transactionBench) note(whole, commit time.Duration) {
	b.mutex.Lock()
	defer b.mutex.Unlock()
	b.transactions, b.commits = append(b.transactions, whole), append(b.commits, commit)
}

func (b *transactionBench) table() (*console.Table, error) {
	n := len(b.transactions)
	if n == 0 {
		return nil, errors.New("no transaction was committed in the time")
	}
	slices.Sort(b.transactions)
	slices.Sort(b.commits)
	rows := &console.Table{Columns: []string{"producers", "records", "transactions", "transactions per second",
		"p50 us", "p99 us", "commit p50 us", "commit p99 us"}}
	rows.Add(b.producers, b.records, n, int64(float64(n)/b.time.Seconds()),
		units.QuantileMicros(b.transactions, .5), units.QuantileMicros(b.transactions, .99),
		units.QuantileMicros(b.commits, .5), units.QuantileMicros(b.commits, .99))
	return rows, nil
}
