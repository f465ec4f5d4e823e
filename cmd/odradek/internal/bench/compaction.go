package bench

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/cmd/odradek/internal/clierr"
	"odradek/cmd/odradek/internal/cmdline"
	"odradek/cmd/odradek/internal/connection"
	"odradek/cmd/odradek/internal/console"
	"odradek/internal/units"
)

const (
	// compactionTopic is filled and compacted, besideTopic takes the records whose
	// acknowledgements are timed.
	compactionTopic = "odradek-bench-compaction"
	besideTopic     = "odradek-bench-compaction-beside"
	// compactionPoll is how often the broker is asked how far it is: seldom enough to cost
	// it nothing.
	compactionPoll = 100 * time.Millisecond
	// rollAfter is when a segment is old enough to be rolled, once all is written.
	rollAfter = 100 * time.Millisecond
	// settingsDelay is more than a broker takes to learn of its topics' settings.
	settingsDelay = 500 * time.Millisecond
)

// compactionBench is what `odradek bench compaction` was asked for.
type compactionBench struct {
	console    *console.Console
	connection *connection.Connector
	bytes      units.ByteSize
	keys       int64
	partitions int32
	valueBytes int
	rate       int
	time       time.Duration
	pid        int

	client *kgo.Client
	admin  *kadm.Client
	bar    *console.Progress
	logs   []*keyedLog
	// beside are the leaders of besideTopic's partitions.
	beside []string
}

func benchCompactionCommand(c *console.Console) *cobra.Command {
	b := &compactionBench{console: c, bytes: 256 << 20}
	command := &cobra.Command{
		Use:   "compaction [flags]",
		Short: "Fill a compacted topic, and see what it takes to compact it",
		Long: `Fill a compacted topic, and see what it takes to compact it: the time, the memory, and
what becomes of the others who produce meanwhile. Each key is written once, then one by chance
until the topic has its size. For --time before the compaction and all through it, small records go
to another topic at a fixed rate with acks=all, and their acknowledgements are timed. At the end the
log is read back: each key has to be there once, with its newest value.

The first line of the result is about the time before, the second about the compaction. It ends
when nothing that was written twice is left. With --pid the broker is a process of this machine, and
its peak memory without the page cache, and its processor time, are shown, too.

A cleaner that sleeps only wakes after log.cleaner.backoff.ms: start the broker with 1000 or less.
Both topics are removed at the end.`,
		Example: cmdline.Examples(
			"odradek bench compaction",
			"odradek bench compaction --bytes 10GiB --keys 10000000 --pid 4711 --json",
		),
	}
	flags := command.Flags()
	flags.Var(&b.bytes, "bytes", "write so many bytes, `SIZE` as in 10GiB")
	flags.Int64Var(&b.keys, "keys", 250_000, "write `N` different keys")
	flags.Int32Var(&b.partitions, "partitions", 1, "spread the keys over `N` partitions")
	flags.IntVar(&b.valueBytes, "value-size", 100, "write values of `N` bytes")
	flags.IntVar(&b.rate, "rate", 1000, "produce `N` records a second beside")
	flags.DurationVar(&b.time, "time", 10*time.Second, "measure for this `TIME` before")
	flags.IntVar(&b.pid, "pid", 0, "the broker's `PROCESS` id, to see what it takes")
	asJSON := console.JSONFlag(command)
	b.connection = connection.Register(c, command)
	command.RunE = runBench(c, b.check, b.run, asJSON)
	return command
}

func (b *compactionBench) check() error {
	switch {
	case b.partitions < 1 || b.keys < int64(b.partitions) || b.rate < 1 || b.time <= 0:
		return clierr.Usagef("--partitions, --rate and --time are more than nothing, " +
			"and each partition has a key")
	case b.valueBytes < numberSize || b.valueBytes > keyedBatchBytes:
		return clierr.Usagef("--value-size is between %d and %d", numberSize, keyedBatchBytes)
	case b.keys*int64(b.valueBytes+keySize) > int64(b.bytes):
		return clierr.Usagef("%s do not fit into %s", units.Plural(b.keys, "key"), b.bytes)
	}
	if b.pid != 0 {
		_, err := usageOf(b.pid)
		return err
	}
	return nil
}

// run makes the topics, and removes them whatever happens.
func (b *compactionBench) run(ctx context.Context) (*console.Table, error) {
	b.bar = console.NewProgress(b.console)
	defer b.bar.Clear()
	return withBenchTopics(ctx, b.connection, []string{compactionTopic, besideTopic},
		func(client *kgo.Client) (*console.Table, error) {
			b.client, b.admin = client, kadm.NewClient(client)
			if err := b.makeTopics(ctx); err != nil {
				return nil, err
			}
			rows, err := b.measure(ctx)
			for _, l := range b.logs {
				err = errors.Join(err, l.close())
			}
			return rows, err
		})
}

// measure fills the logs, has them compacted, and reads them back.
func (b *compactionBench) measure(ctx context.Context) (*console.Table, error) {
	if err := b.fill(ctx); err != nil {
		return nil, clierr.Wrap("fill "+compactionTopic, err)
	}
	if err := b.roll(ctx); err != nil {
		return nil, clierr.Wrap("roll "+compactionTopic, err)
	}
	rows := &console.Table{Columns: []string{"phase", "seconds", "records", "log size", "p50 us", "p99 us",
		"longest us", "peak memory", "processor seconds"}}
	records := int64(0)
	for _, l := range b.logs {
		records += l.records
	}
	b.bar.Show(func() string { return "waiting for the disk" })
	syscall.Sync() // what is still to be written of the filling belongs to neither phase
	before, err := b.phase(ctx, func(took time.Duration) (bool, error) { return took >= b.time, nil })
	if err != nil {
		return nil, err
	}
	rows.Add(before.row("before", records)...)
	if err := b.alter(ctx, "min.cleanable.dirty.ratio", "0"); err != nil {
		return nil, err
	}
	during, err := b.phase(ctx, b.compacted)
	if err != nil {
		return nil, err
	}
	if records, err = b.readBack(ctx); err != nil {
		return nil, clierr.Wrap("read "+compactionTopic+" back", err)
	}
	rows.Add(during.row("compaction", records)...)
	return rows, nil
}

// compacted reports whether every log is compacted to its end.
func (b *compactionBench) compacted(time.Duration) (bool, error) {
	for _, l := range b.logs {
		if is, err := l.compacted(); err != nil || !is {
			return false, clierr.Wrap("look at "+compactionTopic, err)
		}
	}
	return true, nil
}

// fill writes all logs at the same time.
func (b *compactionBench) fill(ctx context.Context) error {
	var written atomic.Int64
	begin := time.Now()
	ended := make(chan error, len(b.logs))
	for _, l := range b.logs {
		if err := l.open(ctx, b.client); err != nil {
			return err
		}
		go func() { ended <- l.fill(int64(b.bytes)/int64(len(b.logs)), b.valueBytes, &written) }()
	}
	return awaitWorkers(ended, len(b.logs), b.bar, func() string {
		return fmt.Sprintf("filling: %v of %v, %s", units.ByteSize(written.Load()), b.bytes,
			units.Rate(written.Load(), time.Since(begin)))
	})
}

// roll ends the active segments, which are never compacted: what comes after the canaries is in
// others.
func (b *compactionBench) roll(ctx context.Context) error {
	for _, l := range b.logs {
		var err error
		if l.canary, err = l.putCanary(); err == nil {
			_, err = l.putCanary()
		}
		if err != nil {
			return err
		}
	}
	err := b.alter(ctx, "segment.ms", fmt.Sprint(rollAfter.Milliseconds()))
	if err != nil {
		return err
	}
	for range 2 { // the first may come too soon, and be in the canaries' segment
		time.Sleep(settingsDelay)
		for _, l := range b.logs {
			if _, err := l.putCanary(); err != nil {
				return err
			}
		}
	}
	return nil
}

// readBack reads the logs, checks that every key has its newest value and no other, and returns
// how many records there are.
func (b *compactionBench) readBack(ctx context.Context) (int64, error) {
	from := map[int32]kgo.Offset{}
	for _, l := range b.logs {
		from[l.partition] = kgo.NewOffset().AtStart()
	}
	client, err := b.connection.NewClient(ctx, kgo.ConsumePartitions(
		map[string]map[int32]kgo.Offset{compactionTopic: from}))
	if err != nil {
		return 0, err
	}
	defer client.Close()
	records := int64(0)
	for left := len(b.logs); left > 0; {
		fetches := client.PollFetches(ctx)
		if err := fetches.Err(); err != nil {
			return 0, err
		}
		for r := range fetches.RecordsAll() {
			l := b.logs[r.Partition]
			if err := l.see(r); err != nil {
				return 0, err
			}
			records++
			if r.Offset == l.end-1 {
				left--
			}
		}
		b.bar.Show(func() string { return "reading back: " + units.Plural(records, "record") })
	}
	for _, l := range b.logs {
		if err := l.missing(); err != nil {
			return 0, err
		}
	}
	return records, nil
}
