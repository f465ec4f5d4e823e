package clusterbench

import (
	"cmp"
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"odradek/cmd/odradek/internal/clierr"
	"odradek/cmd/odradek/internal/cmdline"
	"odradek/cmd/odradek/internal/console"
	"odradek/internal/base/wait"
	"odradek/jepsen/live"
)

// resumeTime lets a cluster that was paused handle its expired timeouts before it is measured.
const resumeTime = 3 * time.Second

// bulkBench holds the flags of bench bulk.
type bulkBench struct {
	against           string
	rounds, producers int
	length, warmUp    time.Duration
	// topics counts the topics created so far.
	topics int
}

func bulkCommand(c *console.Console) *cobra.Command {
	b := &bulkBench{}
	command := &cobra.Command{
		Use:   "bulk [flags]",
		Short: "Measure replicated produce throughput",
		Long: `Start three nodes and produce 1 KiB records as fast as possible to 12 partitions with three
replicas (franz-go, acks=all). Each round also measures how fast the disk writes and flushes three
copies. Results are medians, and each ratio is the first row's throughput divided by that row's.

--against alternates with a cluster of another broker, which is paused between its turns. PROGRAM
receives the arguments of odradek serve and must exec the broker; --set and --profile do not apply
to it. For Apache Kafka, set CLASSPATH to its jars and use jepsen/live/apache-kafka.sh.`,
		Example: cmdline.Examples("odradek bench bulk --dir /mnt/data",
			"odradek bench bulk --against jepsen/live/apache-kafka.sh"),
	}
	flags := command.Flags()
	flags.StringVar(&b.against, "against", "", "compare with a cluster of this `PROGRAM`")
	flags.IntVar(&b.rounds, "rounds", 3, "measure `N` times")
	flags.IntVar(&b.producers, "producers", 1, "run `N` producers")
	flags.DurationVar(&b.length, "time", 5*time.Second, "measure for this `TIME` in each round")
	flags.DurationVar(&b.warmUp, "warm-up", 2*time.Minute,
		"first load the --against cluster for this `TIME`")
	return newCommand(c, command, b)
}

func (b *bulkBench) check() error {
	if b.rounds < 1 || b.producers < 1 || b.length <= 0 || b.warmUp < 0 {
		return clierr.Usagef("--rounds, --producers and --time must be positive, and --warm-up " +
			"must not be negative")
	}
	if b.against != "" {
		return checkProgram("--against", b.against)
	}
	return nil
}

// contender is a cluster or the disk, with its results so far.
type contender struct {
	name string
	// cluster is nil for the disk.
	cluster *cluster
	// paused is set for a cluster that is stopped between its turns.
	paused       bool
	rates, cores []float64
	shrankISR    bool
}

func (b *bulkBench) measure(ctx context.Context, r *run) (_ *console.Table, err error) {
	first := &contender{name: filepath.Base(r.binary)}
	contenders := []*contender{first, {name: "disk"}}
	if b.against != "" {
		other, err := b.startOther(ctx, r)
		if err != nil {
			return nil, err
		}
		contenders = append(contenders, other)
	}
	if first.cluster, err = r.start(ctx, 0, promptDeletion); err != nil {
		return nil, err
	}
	for round := range b.rounds {
		for _, c := range contenders {
			result, err := b.turn(ctx, r, c)
			if err != nil {
				return nil, fmt.Errorf("%s: %w", c.name, err)
			}
			r.progress("round %d of %d: %s: %.1f MiB/s", round+1, b.rounds, c.name, result.mibPerSecond)
			c.rates, c.cores = append(c.rates, result.mibPerSecond), append(c.cores, result.cores)
			c.shrankISR = c.shrankISR || !result.fullISR
		}
	}
	rows := &console.Table{Columns: []string{"measured", "mib per second", "slowest", "fastest",
		"ratio", "cores", "peak memory", "full isr"}}
	for _, c := range contenders {
		var cores, peak, fullISR any
		if c.cluster != nil {
			cores, fullISR = rounded(median(c.cores), 2), !c.shrankISR
			if _, peak, err = c.cluster.memory(); err != nil {
				return rows, err
			}
		}
		rows.Add(c.name, rounded(median(c.rates), 1), rounded(slices.Min(c.rates), 1),
			rounded(slices.Max(c.rates), 1), rounded(median(first.rates)/median(c.rates), 2),
			cores, peak, fullISR)
	}
	return rows, nil
}

// startOther starts, warms up and pauses the cluster of --against.
func (b *bulkBench) startOther(ctx context.Context, r *run) (*contender, error) {
	c, err := r.startProgram(ctx, b.against, 0, []string{promptDeletion})
	if err != nil {
		return nil, err
	}
	for loaded := time.Duration(0); loaded < b.warmUp; loaded += rampUp(b.length) + b.length {
		result, err := b.saturate(ctx, c)
		if err != nil {
			return nil, err
		}
		r.progress("warming up: %.1f MiB/s", result.mibPerSecond)
	}
	other := &contender{name: filepath.Base(b.against), cluster: c, paused: true}
	return other, c.eachNode((*live.Process).Freeze)
}

// turn measures a contender once.
func (b *bulkBench) turn(ctx context.Context, r *run, c *contender) (result throughput, err error) {
	if c.cluster == nil {
		result.mibPerSecond, err = flushRate(ctx, r.dir, b.length/2)
		return result, err
	}
	if !c.paused {
		return b.saturate(ctx, c.cluster)
	}
	if err := c.cluster.eachNode((*live.Process).Thaw); err != nil || !wait.Sleep(ctx, resumeTime) {
		return result, cmp.Or(err, ctx.Err())
	}
	if err := c.cluster.awaitBrokers(ctx); err != nil {
		return result, err
	}
	if result, err = b.saturate(ctx, c.cluster); err != nil {
		return result, err
	}
	return result, c.cluster.eachNode((*live.Process).Freeze)
}

func (b *bulkBench) saturate(ctx context.Context, c *cluster) (throughput, error) {
	b.topics++
	load := saturation{topic: topic{fmt.Sprint("bulk-", b.topics), activePartitions},
		producers: b.producers, length: b.length}
	return load.measure(ctx, c)
}

func median(values []float64) float64 {
	sorted := slices.Sorted(slices.Values(values))
	return (sorted[(len(sorted)-1)/2] + sorted[len(sorted)/2]) / 2
}
