package clusterbench

import (
	"cmp"
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"odradek/cmd/internal/measure"
	"odradek/cmd/odradek/internal/clierr"
	"odradek/cmd/odradek/internal/cmdline"
	"odradek/cmd/odradek/internal/console"
	"odradek/internal/base/wait"
	"odradek/jepsen/live"
)

// resumeTime is the wait between resuming a paused cluster and measuring it. The cluster needs it
// to handle the timeouts that expired during the pause.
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

// contender is one subject of the comparison: a cluster, or the disk alone.
type contender = measure.Contender[throughput]

func (b *bulkBench) measure(ctx context.Context, r *run) (_ *console.Table, err error) {
	first, disk := &contender{Name: filepath.Base(r.binary)}, &contender{Name: "disk"}
	contenders, clusters := []*contender{first, disk}, map[*contender]*cluster{}
	first.Turn = func(ctx context.Context) (throughput, error) {
		return b.saturate(ctx, clusters[first])
	}
	disk.Turn = func(ctx context.Context) (throughput, error) {
		rate, err := flushRate(ctx, r.dir, b.length/2)
		return throughput{mibPerSecond: rate}, err
	}
	if b.against != "" {
		c, err := b.startOther(ctx, r)
		if err != nil {
			return nil, err
		}
		other := &contender{Name: filepath.Base(b.against),
			Turn: func(ctx context.Context) (throughput, error) { return b.saturatePaused(ctx, c) }}
		contenders, clusters[other] = append(contenders, other), c
	}
	if clusters[first], err = r.start(ctx, 0, promptDeletion); err != nil {
		return nil, err
	}
	for round := range b.rounds {
		label := fmt.Sprintf("round %d of %d", round+1, b.rounds)
		if err := measure.Round(ctx, r.progress, label, contenders...); err != nil {
			return nil, err
		}
	}
	return bulkTable(contenders, clusters)
}

// bulkTable compares each contender with the first. The disk contender has no entry in clusters.
func bulkTable(contenders []*contender, clusters map[*contender]*cluster) (*console.Table, error) {
	rows := &console.Table{Columns: []string{"measured", "mib per second", "slowest", "fastest",
		"ratio", "cores", "peak memory", "full isr"}}
	var baseline float64
	for i, c := range contenders {
		var rates, cores []float64
		fullISR := true
		for _, result := range c.Results {
			rates, cores = append(rates, result.mibPerSecond), append(cores, result.cores)
			fullISR = fullISR && result.fullISR
		}
		if i == 0 {
			baseline = median(rates)
		}
		clusterCells := make([]any, 3)
		if clusters[c] != nil {
			_, peak, err := clusters[c].memory()
			if err != nil {
				return rows, err
			}
			clusterCells = []any{rounded(median(cores), 2), peak, fullISR}
		}
		rows.Add(append([]any{c.Name, rounded(median(rates), 1), rounded(slices.Min(rates), 1),
			rounded(slices.Max(rates), 1), rounded(baseline/median(rates), 2)}, clusterCells...)...)
	}
	return rows, nil
}

// startOther starts, warms up and pauses the cluster of --against.
func (b *bulkBench) startOther(ctx context.Context, r *run) (*cluster, error) {
	c, err := r.startProgram(ctx, b.against, 0, []string{promptDeletion})
	if err != nil {
		return nil, err
	}
	for loaded := time.Duration(0); loaded < b.warmUp; loaded += rampUp(b.length) + b.length {
		result, err := b.saturate(ctx, c)
		if err != nil {
			return nil, err
		}
		r.progress("warming up: %v", result)
	}
	return c, c.eachNode((*live.Process).Freeze)
}

// saturatePaused resumes a cluster, measures it once and pauses it again.
func (b *bulkBench) saturatePaused(ctx context.Context, c *cluster) (result throughput, err error) {
	if err := c.eachNode((*live.Process).Thaw); err != nil || !wait.Sleep(ctx, resumeTime) {
		return result, cmp.Or(err, ctx.Err())
	}
	if err := c.awaitBrokers(ctx); err != nil {
		return result, err
	}
	if result, err = b.saturate(ctx, c); err != nil {
		return result, err
	}
	return result, c.eachNode((*live.Process).Freeze)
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
