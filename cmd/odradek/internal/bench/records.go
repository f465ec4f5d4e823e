package bench

import (
	"context"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/cmd/odradek/internal/clierr"
	"odradek/cmd/odradek/internal/cmdline"
	"odradek/cmd/odradek/internal/connection"
	"odradek/cmd/odradek/internal/console"
	"odradek/cmd/odradek/internal/rawconn"
	"odradek/internal/units"
)

// recordsTopic is what `odradek bench records` writes to and reads from.
const recordsTopic = "odradek-bench-records"

// benchBatchBytesMax is the largest batch that a topic takes by default.
const benchBatchBytesMax = 1<<20 + 12

// recordsBench is what `odradek bench records` was asked for.
type recordsBench struct {
	console     *console.Console
	connection  *connection.Connector
	connections int
	inFlight    int
	bytes       units.ByteSize
	batch       units.ByteSize
	record      int
	time        time.Duration
	pid         int

	bar   *console.Progress
	parts []*recordsPart
}

func benchRecordsCommand(c *console.Console) *cobra.Command {
	b := &recordsBench{console: c, bytes: 1 << 30, batch: 1 << 20}
	command := &cobra.Command{
		Use:   "records [flags]",
		Short: "Write records as fast as the broker acknowledges them, and read them",
		Long: `Write records as fast as the broker acknowledges them (acks=all), then read them from
the beginning, again and again. Each connection has a partition of its own. Batches are made
beforehand, and what is read is dropped by the kernel, so that the client takes little and it is the
broker that is measured. Give each of the two a core of its own (taskset).

With --pid the broker is a process of this machine, and the processor time that it takes is shown,
too. The topic is removed at the end.`,
		Example: cmdline.Examples(
			"odradek bench records",
			"odradek bench records --connections 64 --in-flight 8 --batch 170 --record 100 --bytes 64MiB",
			"odradek bench records --bytes 4GiB --pid 4711 --json",
		),
	}
	flags := command.Flags()
	flags.IntVar(&b.connections, "connections", 2, "use `N` connections, each with a partition")
	flags.IntVar(&b.inFlight, "in-flight", 2, "when writing, have `N` requests of each under way")
	flags.Var(&b.bytes, "bytes", "write so many bytes, `SIZE` as in 10GiB")
	flags.Var(&b.batch, "batch", "write batches of up to this `SIZE`, one a request")
	flags.IntVar(&b.record, "record", 1024, "write records with values of `N` bytes")
	flags.DurationVar(&b.time, "time", 5*time.Second, "read for this `TIME`")
	flags.IntVar(&b.pid, "pid", 0, "the broker's `PROCESS` id, to see what it takes")
	asJSON := console.JSONFlag(command)
	b.connection = connection.Register(c, command)
	command.RunE = runBench(c, b.check, b.run, asJSON)
	return command
}

func (b *recordsBench) check() error {
	switch {
	case b.connections < 1 || b.inFlight < 1 || b.record < 0 || b.time <= 0:
		return clierr.Usagef("--connections, --in-flight and --time are more than nothing")
	case b.batch > benchBatchBytesMax || b.record > int(b.batch):
		return clierr.Usagef("--batch is at most %d, and has room for a record", benchBatchBytesMax)
	case b.bytes < b.batch*units.ByteSize(b.connections):
		return clierr.Usagef("--bytes is too little: each connection writes a batch of %v", b.batch)
	}
	if b.pid != 0 {
		_, err := usageOf(b.pid)
		return err
	}
	return nil
}

func (b *recordsBench) run(ctx context.Context) (*console.Table, error) {
	b.bar = console.NewProgress(b.console)
	defer b.bar.Clear()
	return withBenchTopics(ctx, b.connection, []string{recordsTopic},
		func(client *kgo.Client) (*console.Table, error) {
			if err := b.makeParts(ctx, kadm.NewClient(client), rawconn.ClientID); err != nil {
				return nil, err
			}
			return b.measure(ctx)
		})
}

// makeParts makes the topic, with a partition for each connection.
func (b *recordsBench) makeParts(ctx context.Context, adm *kadm.Client, clientID string) error {
	leaders, err := makeBenchTopic(ctx, adm, recordsTopic, b.connections, b.connection.Timeout)
	records, count := benchBatch(int(b.batch), b.record)
	for i, leader := range leaders {
		b.parts = append(b.parts, &recordsPart{partition: int32(i), leader: leader, records: records,
			dial: b.connection.Dial, count: count,
			clientID: clientID})
	}
	return err
}

// measure writes and reads.
func (b *recordsBench) measure(ctx context.Context) (*console.Table, error) {
	rows := &console.Table{Columns: []string{"phase", "seconds", "bytes", "requests", "bytes per second",
		"requests per second", "processor seconds"}}
	share := int64(b.bytes) / int64(len(b.parts))
	write := func(ctx context.Context, p *recordsPart, done *benchCount) error {
		return p.write(ctx, b.inFlight, share, done)
	}
	read := func(ctx context.Context, p *recordsPart, done *benchCount) error {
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

// benchCount is what was done so far, by all connections.
type benchCount struct{ bytes, requests atomic.Int64 }

// phase has all connections do something at the same time, and adds what came of it to rows.
func (b *recordsBench) phase(ctx context.Context, rows *console.Table, name string,
	do func(ctx context.Context, p *recordsPart, done *benchCount) error) error {
	var before, after usage
	var err error
	if b.pid != 0 {
		if before, err = usageOf(b.pid); err != nil {
			return err
		}
	}
	done, begin, ended := &benchCount{}, time.Now(), make(chan error, len(b.parts))
	for _, p := range b.parts {
		go func() { ended <- do(ctx, p, done) }() // ends with what it does, or the context
	}
	err = awaitWorkers(ended, len(b.parts), b.bar, func() string {
		bytes := done.bytes.Load()
		return fmt.Sprintf("%s: %v, %s", name, units.ByteSize(bytes), units.Rate(bytes, time.Since(begin)))
	})
	if err != nil {
		return err
	}
	took := time.Since(begin).Seconds()
	bytes, requests := done.bytes.Load(), done.requests.Load()
	row := []any{name, float64(int64(took*1000)) / 1000, units.ByteSize(bytes), requests,
		units.ByteSize(float64(bytes) / took), int64(float64(requests) / took)}
	if b.pid == 0 {
		rows.Add(append(row, nil)...)
		return nil
	}
	if after, err = usageOf(b.pid); err == nil {
		rows.Add(append(row, (after.processor - before.processor).Seconds())...)
	}
	return err
}
