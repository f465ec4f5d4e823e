package bench

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"odradek/cmd/internal/cli"
	"odradek/jepsen/measure"
)

// bulkBench holds the flags of bench bulk.
type bulkBench struct {
	comparison[throughput]
	producers, connections int
	prebuilt               prebuiltLoad
	length                 time.Duration
}

func bulkCommand(c *cli.Console) *cobra.Command {
	b := &bulkBench{prebuilt: defaultPrebuilt}
	command := &cobra.Command{
		Use:   "bulk [flags]",
		Short: "Measure replicated produce throughput",
		Long: `Start three nodes and produce 1 KiB records as fast as possible to 12 partitions with three
replicas (franz-go, acks=all). Each round also measures how fast the disk writes and flushes three
copies, through the page cache and with direct I/O. Results are medians, and each ratio is the first
row's throughput divided by that row's.

--connections replaces franz-go by the load of odradek bench records: each connection sends prebuilt
batches to its own partition. With a small --batch, that measures requests per second.

` + againstHelp,
		Example: cli.Examples("odradek bench bulk --dir /mnt/data",
			"odradek bench bulk --against jepsen/live/apache-kafka.sh",
			"odradek bench bulk --connections 6 --nodes 1",
			"odradek bench bulk --connections 64 --in-flight 8 --batch 170 --record 100"),
	}
	b.addFlags(command)
	b.addNodesFlag(command)
	flags := command.Flags()
	flags.IntVar(&b.producers, "producers", 1, "run `N` producers")
	flags.IntVar(&b.connections, "connections", 0,
		"send prebuilt batches on `N` connections instead of running producers")
	flags.IntVar(&b.prebuilt.inFlight, "in-flight", b.prebuilt.inFlight,
		"with --connections, keep `N` requests in flight on each")
	flags.Var(&b.prebuilt.batchBytes, "batch", "with --connections, the maximum batch `SIZE`")
	flags.Var(&b.prebuilt.valueBytes, "record", "with --connections, the `SIZE` of a record's value")
	flags.DurationVar(&b.length, "time", 5*time.Second, "measure for this `TIME` in each round")
	return newClusterCommand(c, command, b)
}

func (b *bulkBench) check() error {
	switch {
	case b.producers < 1 || b.length <= 0 || b.connections < 0:
		return cli.Usagef("--producers and --time must be positive, and --connections must not " +
			"be negative")
	case b.connections > 0 && b.producers > 1:
		return cli.Usagef("--connections and --producers cannot be combined")
	case b.connections == 0 && b.prebuilt != defaultPrebuilt:
		return cli.Usagef("--in-flight, --batch and --record require --connections")
	case b.prebuilt.inFlight < 1 || b.prebuilt.valueBytes < 1:
		return cli.Usagef("--in-flight and --record must be positive")
	case b.prebuilt.batchBytes < b.prebuilt.valueBytes, b.prebuilt.batchBytes > batchBytesMax:
		return cli.Usagef("--batch must be between --record and %d", batchBytesMax)
	}
	return b.comparison.check()
}

func (b *bulkBench) measure(ctx context.Context, r *clusterRun) (*cli.Table, error) {
	b.loadPerTurn = rampUp(b.length) + b.length
	contenders, err := b.start(ctx, r, b.saturate)
	if err != nil {
		return nil, err
	}
	contenders = slices.Insert(contenders, 1, b.disk(r, "disk", bufferedWrites))
	if supportsDirectIO(r.dir) {
		contenders = append(contenders, b.disk(r, "disk direct", directWrites))
	}
	if err := b.alternate(ctx, r, contenders); err != nil {
		return nil, err
	}
	return b.table(contenders)
}

func (b *bulkBench) saturate(ctx context.Context, c *localCluster, turn int) (throughput, error) {
	load := saturation{topic: topic{fmt.Sprint("bulk-", turn), activePartitions},
		producers: b.producers, length: b.length}
	if b.connections > 0 {
		load.prebuilt, load.topic.partitions = &b.prebuilt, b.connections
	}
	return load.measure(ctx, c)
}

func (b *bulkBench) disk(r *clusterRun, name string,
	mode writeMode) *measure.Contender[throughput] {
	turn := func(ctx context.Context) (throughput, error) {
		rate, err := flushRate(ctx, r.dir, r.nodes, mode, b.length/2)
		return throughput{mibPerSecond: rate}, err
	}
	return &measure.Contender[throughput]{Name: name, Turn: turn}
}

// table compares each contender with the first.
func (b *bulkBench) table(contenders []*measure.Contender[throughput]) (*cli.Table, error) {
	rows := &cli.Table{Columns: []string{"measured", "mib per second", "slowest", "fastest",
		"ratio", "cores", "peak memory", "full isr", "cpu seconds per gib", "requests per second"}}
	var baseline float64
	for i, c := range contenders {
		var rates, cores []float64
		fullISR := true
		for _, result := range c.Results {
			rates, cores = append(rates, result.mibPerSecond), append(cores, result.cores)
			fullISR = fullISR && result.fullISR
		}
		rate := measure.Median(rates)
		if i == 0 {
			baseline = rate
		}
		clusterCells := make([]any, 5)
		if b.clusters[c] != nil {
			_, peak, err := b.clusters[c].memory()
			if err != nil {
				return rows, err
			}
			var requests any
			if b.connections > 0 {
				requests = rounded(c.Median(func(t throughput) float64 { return t.requestsPerSecond }), 0)
			}
			clusterCells = []any{rounded(measure.Median(cores), 2), peak, fullISR,
				rounded(c.Median(throughput.cpuSecondsPerGiB), 2), requests}
		}
		rows.Add(append([]any{c.Name, rounded(rate, 1), rounded(slices.Min(rates), 1),
			rounded(slices.Max(rates), 1), rounded(baseline/rate, 2)}, clusterCells...)...)
	}
	return rows, nil
}
