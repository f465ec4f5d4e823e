package bench

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/cmd/internal/cli"
	"odradek/core/base/units"
	"odradek/jepsen/measure"
	"odradek/jepsen/process"
)

// The sources from which bench replay reads, in the order of measurement.
const fromCache, fromDisk = "cached", "disk"

var replaySources = []string{fromCache, fromDisk}

// warmUpRereads is how often a warm-up turn reads each backlog again. Writing takes ten times as
// long as reading, so single reads are too few for a JVM to compile its fetch path.
const warmUpRereads = 30

// seekBytes is the size of each fetch of --seeks.
const seekBytes = 64 << 10

// replayBench holds the flags of bench replay.
type replayBench struct {
	comparison[firstReads]
	bytes, batch units.ByteSize
	seeks        int
}

// firstRead is the result of reading a backlog once.
type firstRead struct {
	mibPerSecond, cpuSecondsPerGiB float64
	// readPerServed is the bytes that the broker read from the disk, divided by those that it served.
	readPerServed float64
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

--seeks replaces the consumer by single fetches of 64 KiB at evenly spaced offsets. Compare its
"read per served": the bytes that the broker reads from the disk, divided by those that it sends.

` + againstHelp,
		Example: cli.Examples("odradek bench replay --dir /mnt/data",
			"odradek bench replay --batch 1MiB --against jepsen/live/apache-kafka.sh"),
	}
	b.addFlags(command)
	b.nodes = 1
	command.Flags().Var(&b.bytes, "bytes", "`SIZE` of the data to read, such as 4GiB")
	command.Flags().Var(&b.batch, "batch", "maximum batch `SIZE`")
	command.Flags().IntVar(&b.seeks, "seeks", 0, "read only `N` scattered ranges of 64 KiB")
	return newClusterCommand(c, command, b)
}

func (b *replayBench) check() error {
	switch {
	case b.batch < recordBytes || b.batch > batchBytesMax:
		return cli.Usagef("--batch must be between %d and %d", recordBytes, batchBytesMax)
	case b.bytes < b.batch:
		return cli.Usagef("--bytes must allow at least one batch of %v", b.batch)
	case b.seeks < 0 || int64(b.seeks) > int64(b.bytes/seekBytes):
		return cli.Usagef("--seeks must be between 0 and %d for this --bytes", b.bytes/seekBytes)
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
			reads[source], err = c.measureRead(ctx, log, b.seeks)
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

// measureRead reads a backlog, or only that many ranges if seeks is positive. It must not open the
// segment files to see how much is cached, because Odradek verifies a file that another process has
// opened.
func (c *localCluster) measureRead(ctx context.Context, log *backlog,
	seeks int) (read firstRead, _ error) {
	before, err := process.DiskReadBytes(c.nodes[0].PID())
	if err != nil {
		return read, err
	}
	served := log.bytes
	err = c.profiled(ctx, log.topic.name, func() error {
		began := time.Now()
		used, err := c.cpuDuring(func() (err error) {
			if seeks == 0 {
				return c.consume(ctx, log)
			}
			served, err = c.seek(ctx, log, int64(seeks))
			return err
		})
		read.mibPerSecond = mibPerSecond(served, time.Since(began))
		read.cpuSecondsPerGiB = perGiB(used.Seconds(), served)
		return err
	})
	if err != nil {
		return read, err
	}
	after, err := process.DiskReadBytes(c.nodes[0].PID())
	read.readPerServed = float64(after-before) / float64(served)
	return read, err
}

// seek sends a fetch for each of count evenly spaced offsets of a backlog of one partition, and
// returns the bytes of their records.
func (c *localCluster) seek(ctx context.Context, log *backlog,
	count int64) (served int64, _ error) {
	ctx, cancel := context.WithTimeout(ctx, c.run.timeout)
	defer cancel()
	conn, err := dial(ctx, c.addresses()[0])
	if err != nil {
		return 0, err
	}
	defer conn.Close()
	for i := range count {
		request := fetchRequest(log.topic.name, 0, i*log.records/count)
		request.Topics[0].Partitions[0].PartitionMaxBytes = seekBytes
		if err := conn.Send(request); err != nil {
			return 0, err
		}
		frame, err := conn.Receive()
		if err != nil {
			return 0, err
		}
		partition, err := decodeFetch(frame)
		if err != nil {
			return 0, err
		}
		served += int64(len(partition.RecordBatches))
	}
	return served, nil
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
		"cpu seconds per gib", "cpu ratio", "cached percent", "read per served"}}
	for _, source := range replaySources {
		rate := func(reads firstReads) float64 { return reads[source].mibPerSecond }
		cpu := func(reads firstReads) float64 { return reads[source].cpuSecondsPerGiB }
		read := func(reads firstReads) float64 { return reads[source].readPerServed }
		first := contenders[0].Results
		for _, c := range contenders {
			if _, measured := c.Last()[source]; !measured {
				continue
			}
			clusterCells := make([]any, 4)
			if b.clusters[c] != nil {
				clusterCells = []any{rounded(c.Median(cpu), 3),
					rounded(measure.MedianOf(first, cpu)/c.Median(cpu), 2),
					rounded(100*max(1-c.Median(read), 0), 0), rounded(c.Median(read), 2)}
			}
			rows.Add(append([]any{c.Name, source, rounded(c.Median(rate), 1),
				rounded(measure.MedianOf(first, rate)/c.Median(rate), 2)}, clusterCells...)...)
		}
	}
	return rows
}
