package bench

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/cmd/internal/cli"
	"odradek/cmd/internal/measure"
	"odradek/internal/base/units"
	"odradek/internal/testing/process"
)

// The sources from which bench replay reads, in the order of measurement.
const fromCache, fromDisk = "cached", "disk"

var replaySources = []string{fromCache, fromDisk}

// warmUpRereads is how often a warm-up turn reads each backlog again. Writing takes ten times as
// long as reading, so single reads are too few for a JVM to compile its fetch path.
const warmUpRereads = 30

// replayBench holds the flags of bench replay.
type replayBench struct {
	comparison[firstReads]
	bytes, batch units.ByteSize
}

// firstRead is the result of reading a backlog once.
type firstRead struct {
	mibPerSecond, cpuSecondsPerGiB float64
	// cachedShare is the share of the backlog that the broker did not have to read from the disk.
	cachedShare float64
}

// firstReads is the result of a turn, by source.
type firstReads map[string]firstRead

func (reads firstReads) String() string {
	var parts []string
	for _, source := range replaySources {
		if read, ok := reads[source]; ok {
			parts = append(parts, fmt.Sprintf("%s %.0f MiB/s", source, read.mibPerSecond))
			if read.cpuSecondsPerGiB > 0 {
				parts[len(parts)-1] += fmt.Sprintf(" (%.2f CPU s/GiB)", read.cpuSecondsPerGiB)
			}
		}
	}
	return strings.Join(parts, ", ")
}

func replayCommand(c *cli.Console) *cobra.Command {
	b := &replayBench{bytes: 1 << 30, batch: javaBatchBytes}
	command := &cobra.Command{
		Use:   "replay [flags]",
		Short: "Measure the first read of closed segments",
		Long: `Start one node, write 1 KiB records to one partition until they are in closed segments, and
read them once with franz-go. Each round does so twice: with the segments still in the page cache,
and with a new topic that has been evicted from it. It also measures the disk's sequential read
rate. Results are medians, and each ratio is that of this broker to the row, for the same source.

` + againstHelp,
		Example: cli.Examples("odradek bench replay --dir /mnt/data",
			"odradek bench replay --batch 1MiB --against jepsen/live/apache-kafka.sh"),
	}
	b.addFlags(command)
	b.nodes = 1
	command.Flags().Var(&b.bytes, "bytes", "`SIZE` of the data to read, such as 4GiB")
	command.Flags().Var(&b.batch, "batch", "maximum batch `SIZE`")
	return newClusterCommand(c, command, b)
}

func (b *replayBench) check() error {
	switch {
	case b.batch < recordBytes || b.batch > batchBytesMax:
		return cli.Usagef("--batch must be between %d and %d", recordBytes, batchBytesMax)
	case b.bytes < b.batch:
		return cli.Usagef("--bytes must allow at least one batch of %v", b.batch)
	}
	return b.comparison.check()
}

func (b *replayBench) measure(ctx context.Context, r *clusterRun) (*cli.Table, error) {
	if err := checkEviction(ctx, r.dir); err != nil {
		return nil, err
	}
	contenders, err := b.start(ctx, r, b.turn)
	if err != nil {
		return nil, err
	}
	contenders = append(contenders, &measure.Contender[firstReads]{Name: "disk",
		Turn: func(ctx context.Context) (firstReads, error) {
			rate, err := readRate(ctx, r.dir, int64(b.bytes))
			return firstReads{fromDisk: {mibPerSecond: rate}}, err
		}})
	if err := b.alternate(ctx, r, contenders); err != nil {
		return nil, err
	}
	return b.table(contenders), nil
}

func (b *replayBench) turn(ctx context.Context, c *localCluster, turn int) (firstReads, error) {
	reads := firstReads{}
	for _, source := range replaySources {
		log, err := c.writeBacklog(ctx, topic{fmt.Sprint(source, "-", turn), 1}, b.bytes, b.batch)
		if err == nil && source == fromDisk {
			err = evict(ctx, log.segments...)
		}
		if err == nil {
			reads[source], err = c.measureRead(ctx, log)
		}
		for i := 0; b.warmingUp && err == nil && i < warmUpRereads; i++ {
			err = c.consume(ctx, log)
		}
		if err == nil {
			err = c.discard(ctx, log.topic)
		}
		if err != nil {
			return nil, err
		}
	}
	return reads, nil
}

// measureRead reads a backlog. It must not open the segment files to see how much is cached,
// because Odradek verifies a file that another process has opened.
func (c *localCluster) measureRead(ctx context.Context, log *backlog) (read firstRead, _ error) {
	before, err := process.DiskReadBytes(c.nodes[0].PID())
	if err != nil {
		return read, err
	}
	err = c.profiled(ctx, log.topic.name, func() error {
		began := time.Now()
		used, err := c.cpuDuring(func() error { return c.consume(ctx, log) })
		read.mibPerSecond = mibPerSecond(log.bytes, time.Since(began))
		read.cpuSecondsPerGiB = used.Seconds() / (float64(log.bytes) / (1 << 30))
		return err
	})
	if err != nil {
		return read, err
	}
	after, err := process.DiskReadBytes(c.nodes[0].PID())
	read.cachedShare = max(1-float64(after-before)/float64(log.bytes), 0)
	return read, err
}

// consume reads a backlog of one partition with a default consumer, and checks the record count.
func (c *localCluster) consume(ctx context.Context, log *backlog) error {
	client, err := c.newClient(kgo.ConsumeTopics(log.topic.name))
	if err != nil {
		return err
	}
	defer client.Close()
	ctx, cancel := context.WithTimeout(ctx, c.run.timeout)
	defer cancel()
	var count int64
	for next := int64(0); next < log.records; {
		fetches := client.PollFetches(ctx)
		if err := fetches.Err(); err != nil {
			return c.stepError(ctx, "read "+log.topic.name, err)
		}
		fetches.EachRecord(func(record *kgo.Record) {
			if next = record.Offset + 1; next <= log.records {
				count++
			}
		})
	}
	if count != log.records {
		return fmt.Errorf("read %d records of %s, but wrote %d", count, log.topic.name, log.records)
	}
	return nil
}

// table compares each contender with the first, for each source.
func (b *replayBench) table(contenders []*measure.Contender[firstReads]) *cli.Table {
	rows := &cli.Table{Columns: []string{"measured", "source", "mib per second", "ratio",
		"cpu seconds per gib", "cpu ratio", "cached percent"}}
	for _, source := range replaySources {
		rate := func(reads firstReads) float64 { return reads[source].mibPerSecond }
		cpu := func(reads firstReads) float64 { return reads[source].cpuSecondsPerGiB }
		cached := func(reads firstReads) float64 { return 100 * reads[source].cachedShare }
		first := contenders[0].Results
		for _, c := range contenders {
			if _, measured := c.Last()[source]; !measured {
				continue
			}
			clusterCells := make([]any, 3)
			if b.clusters[c] != nil {
				clusterCells = []any{rounded(c.Median(cpu), 3),
					rounded(measure.MedianOf(first, cpu)/c.Median(cpu), 2),
					rounded(c.Median(cached), 0)}
			}
			rows.Add(append([]any{c.Name, source, rounded(c.Median(rate), 1),
				rounded(measure.MedianOf(first, rate)/c.Median(rate), 2)}, clusterCells...)...)
		}
	}
	return rows
}
