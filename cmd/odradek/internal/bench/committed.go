package bench

import (
	"context"
	"fmt"
	"time"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/client/rawconn"
	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/clierr"
	"odradek/cmd/odradek/internal/connection"
	"odradek/core/base/units"
	"odradek/core/batch"
	"odradek/jepsen/measure"
)

const (
	// committedTopic is the transactional topic of `odradek bench committed`.
	committedTopic = "odradek-bench-committed"
	// committedValueBytes is the size of each record value.
	committedValueBytes = 1024
)

// committedBench implements `odradek bench committed`.
type committedBench struct {
	console                     *cli.Console
	connection                  *connection.Connector
	bytes                       units.ByteSize
	records, abortEvery, rounds int
	time                        time.Duration
}

// rereadLog is a partition that is read repeatedly with the same Fetch requests.
type rereadLog struct {
	topic         string
	transactional bool
	conn          *rawconn.Conn
	fetches       []plannedFetch
	// rates holds the bytes per second of each round.
	rates []float64
}

// plannedFetch is a request and the expected size of its response.
type plannedFetch struct {
	request       *kmsg.FetchRequest
	responseBytes int64
}

// committedCommand measures the cost of read_committed. With 10 records per transaction, it reached
// 97% of the throughput without transactions.
func committedCommand(c *cli.Console) *cobra.Command {
	b := &committedBench{console: c, bytes: 64 << 20}
	command := &cobra.Command{
		Use:   "committed [flags]",
		Short: "Measure the fetch overhead of read_committed",
		Long: `Measure the fetch overhead of read_committed. The same batches are written to two topics,
in one of them with a transaction per batch. The topics are then read alternately, the transactional
one with read_committed. The client discards the responses to keep its own cost low.

The result is the median of the rounds. The topics are deleted afterwards.`,
		Example: cli.Examples(
			"odradek bench committed",
			"odradek bench committed --records 10 --bytes 16MiB --abort-every 2",
		),
		Args: cli.Args(0, 0, ""),
	}
	flags := command.Flags()
	flags.Var(&b.bytes, "bytes", "write this `SIZE` to each topic")
	flags.IntVar(&b.records, "records", 100, "`N` records of 1 KiB in each transaction")
	flags.IntVar(&b.abortEvery, "abort-every", 10, "abort one transaction in `N`; 0 aborts none")
	flags.IntVar(&b.rounds, "rounds", 15, "measure `N` rounds")
	flags.DurationVar(&b.time, "time", 200*time.Millisecond, "read each topic for `TIME` per round")
	asJSON := cli.JSONFlag(command)
	b.connection = connection.Register(c, command)
	command.RunE = runBench(c, func() error {
		if b.bytes < 1 || b.records < 1 || b.rounds < 1 || b.time <= 0 || b.abortEvery < 0 {
			return cli.Usagef("--bytes, --records, --rounds and --time must be positive, and " +
				"--abort-every must not be negative")
		}
		return nil
	}, b.run, asJSON)
	return command
}

func (b *committedBench) run(ctx context.Context) (*cli.Table, error) {
	logs := []*rereadLog{{topic: recordsTopic}, {topic: committedTopic, transactional: true}}
	return withTopics(ctx, b.connection, []string{recordsTopic, committedTopic},
		func(client *kgo.Client) (*cli.Table, error) {
			bar := cli.NewProgress(b.console)
			defer bar.Clear()
			for _, l := range logs {
				leaders, err := createTopic(ctx, kadm.NewClient(client), l.topic, 1, b.connection.Timeout)
				if err != nil {
					return nil, err
				}
				end, err := b.write(ctx, l, bar)
				if err != nil {
					return nil, clierr.Wrap("write to "+l.topic, err)
				}
				if l.conn, err = b.connection.Dial(ctx, leaders[0]); err != nil {
					return nil, err
				}
				defer l.conn.Close()
				if err := l.plan(end); err != nil {
					return nil, clierr.Wrap("read "+l.topic, err)
				}
			}
			return b.measure(logs, bar)
		})
}

// write fills a topic and returns its end offset, counting transaction markers.
func (b *committedBench) write(
	ctx context.Context, l *rereadLog, bar *cli.Progress,
) (int64, error) {
	options := []kgo.Opt{kgo.DefaultProduceTopic(l.topic), kgo.ManualFlushing(),
		kgo.MaxBufferedRecords(b.records), kgo.ProducerBatchCompression(kgo.NoCompression())}
	if l.transactional {
		options = append(options, kgo.TransactionalID(l.topic))
	}
	client, err := b.connection.NewClient(ctx, options...)
	if err != nil {
		return 0, err
	}
	defer client.Close()
	value, end := make([]byte, committedValueBytes), int64(0)
	count := max(1, int(b.bytes)/committedValueBytes/b.records)
	for n := 1; n <= count && err == nil; n++ {
		bar.Show(func() string { return fmt.Sprintf("%s: %d of %d batches", l.topic, n, count) })
		if l.transactional {
			if err := client.BeginTransaction(); err != nil {
				return 0, err
			}
		}
		first := kgo.AbortingFirstErrPromise(client)
		for range b.records {
			client.Produce(ctx, &kgo.Record{Value: value}, first.Promise())
		}
		if end += int64(b.records); client.Flush(ctx) != nil {
			return 0, ctx.Err()
		}
		if err = first.Err(); err == nil && l.transactional {
			end++
			err = client.EndTransaction(ctx, b.abortEvery == 0 || n%b.abortEvery != 0)
		}
	}
	return end, err
}

// plan reads the log once and records the Fetch requests for later rounds. The last transaction
// marker can be written after EndTxn returns, so plan repeats a request until the last stable
// offset has reached end.
func (l *rereadLog) plan(end int64) error {
	for offset := int64(0); offset < end; {
		request := fetchRequest(l.topic, 0, offset)
		if l.transactional {
			request.IsolationLevel = 1
		}
		if err := l.conn.Send(request); err != nil {
			return err
		}
		frame, err := l.conn.Receive()
		if err != nil {
			return err
		}
		p, err := decodeFetch(frame)
		if err != nil {
			return err
		}
		if p.LastStableOffset >= end {
			l.fetches = append(l.fetches, plannedFetch{request, int64(len(frame))})
			offset = offsetAfter(p.RecordBatches, offset)
		}
	}
	return nil
}

// offsetAfter returns the offset after the last complete batch in records, or from if there is
// none.
func offsetAfter(records []byte, from int64) int64 {
	for {
		b, rest, err := batch.Next(records)
		if err != nil {
			return from
		}
		from, records = int64(b.NextOffset()), rest
	}
}

func (b *committedBench) measure(logs []*rereadLog, bar *cli.Progress) (*cli.Table, error) {
	for round := range b.rounds {
		bar.Show(func() string { return fmt.Sprintf("round %d of %d", round+1, b.rounds) })
		for _, l := range logs {
			if err := l.read(b.time); err != nil {
				return nil, clierr.Wrap("read "+l.topic, err)
			}
		}
	}
	rows := &cli.Table{Columns: []string{"reader", "bytes per second", "percent"}}
	baseline := measure.UpperMedian(logs[0].rates)
	for i, name := range []string{"without transactions", "read_committed"} {
		rate := measure.UpperMedian(logs[i].rates)
		rows.Add(name, int64(rate), int64(100*rate/baseline+.5))
	}
	return rows, nil
}

// read measures one round.
func (l *rereadLog) read(duration time.Duration) error {
	bytes, begin := int64(0), time.Now()
	for i := 0; i == 0 || time.Since(begin) < duration; i++ {
		next := l.fetches[i%len(l.fetches)]
		if err := l.conn.Send(next.request); err != nil {
			return err
		}
		size, err := l.conn.Skim(nil)
		if err != nil {
			return err
		}
		if size != next.responseBytes {
			return fmt.Errorf("the Fetch response has %d bytes, expected %d", size, next.responseBytes)
		}
		bytes += next.responseBytes
	}
	l.rates = append(l.rates, float64(bytes)/time.Since(begin).Seconds())
	return nil
}
