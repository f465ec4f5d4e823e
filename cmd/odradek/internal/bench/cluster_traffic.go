package bench

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"odradek/cmd/internal/cli"
	"odradek/cmd/internal/gctune"
	"odradek/diskio"
	"odradek/jepsen/live"
)

const (
	// coldWarmUps multiplies the warm-up of a cluster's first row, in which a JVM also compiles the
	// code that all rows share.
	coldWarmUps = 3
	// standaloneResumeTime replaces resumeTime for a single node, which has no election to hold.
	standaloneResumeTime = time.Second
	// longSessions is a broker flag that keeps a pause from fencing the nodes. That would move the
	// leaders of topics that outlive the pause.
	longSessions = "--broker.session.timeout.ms=3600000"
	// trafficGCPercent replaces gctune.BenchGCPercent, with which the events would cause a heap of
	// several GiB.
	trafficGCPercent = 100
	// filesPerPartition is the open file limit that a row needs per partition. Odradek keeps at most
	// half of its limit open, and lends at most half of those files to fetch responses.
	filesPerPartition = 4
)

// trafficBench holds the flags of bench traffic. It uses only the flags of its comparison, because
// each row has its own warm-up and its own first cluster.
type trafficBench struct {
	comparison[trafficTurn]
	names          []string
	length, settle time.Duration

	rows        []trafficRow
	run         *clusterRun
	events      *events
	credentials *credentials
	table       *cli.Table
	// idleCores is the CPU usage of the first broker without topics. It is 0 until it is measured.
	idleCores float64
	// fileLimit is the open file limit that all nodes inherit.
	fileLimit uint64
}

func trafficCommand(c *cli.Console) *cobra.Command {
	b := &trafficBench{}
	command := &cobra.Command{
		Use:   "traffic [ROW...] [flags]",
		Short: "Measure the CPU cost of compression, TLS and many partitions",
		Long: `Start a node and send it small keyed JSON records as fast as possible, with the client
settings of odradek produce. Each row reports the broker's CPU seconds per GiB of uncompressed keys
and values, and the limit: what the codec and the cipher alone need for the same batches. Results
are medians, and each ratio is this broker's CPU time divided by the row's.

The rows need about 10 GiB of disk space:

  lz4, snappy, zstd, gzip          produce to 6 partitions
  zstd-header, gzip-header         the same with compressed.batch.validation=header
  tls-produce, tls-consume         produce to or read 6 partitions over TLS, uncompressed
  lz4-tls                          produce lz4 to 6 partitions and tail them, over TLS
  wide                             produce lz4 to 1,000 partitions, in batches of about 1 KB
  tail-100, tail-1000, tail-10000  produce lz4 to that many partitions and tail them

tail-10000 and the header rows, which Apache Kafka cannot run, run only if they are named. With
--nodes 3, the TLS rows also replicate over TLS. All nodes get the highest open file limit that this
process may set, and a row needs 4 files per partition.

` + againstHelp,
		Example: cli.Examples("odradek bench traffic --dir /mnt/data",
			"odradek bench traffic zstd wide --rounds 1 --profile profiles",
			"odradek bench traffic lz4-tls --nodes 3 --against jepsen/live/apache-kafka.sh"),
	}
	b.addProgramFlags(command)
	flags := command.Flags()
	flags.IntVar(&b.rounds, "rounds", 3, "measure each row `N` times")
	flags.DurationVar(&b.warmUp, "warm-up", 15*time.Second,
		"load the --against cluster for this `TIME` before each row, and 3 times as long at first")
	flags.IntVar(&b.nodes, "nodes", 1, "run `N` nodes, 1 or 3, each with a replica of every partition")
	flags.DurationVar(&b.length, "time", 5*time.Second, "apply the load for this `TIME` in each turn")
	flags.DurationVar(&b.settle, "settle", time.Second,
		"also count the CPU time of this `TIME` after each turn's load")
	newClusterCommand(c, command, b)
	command.Args = func(_ *cobra.Command, names []string) error {
		b.names = names
		return nil
	}
	return command
}

func (b *trafficBench) check() (err error) {
	if b.length <= 0 || b.settle < 0 {
		return cli.Usagef("--time must be positive, and --settle must not be negative")
	}
	if b.rows, err = selectRows(b.names); err != nil {
		return err
	}
	return b.comparison.check()
}

func (b *trafficBench) measure(ctx context.Context, r *clusterRun) (_ *cli.Table, err error) {
	gctune.SetGCPercent(trafficGCPercent)
	b.run, b.table = r, &cli.Table{Columns: slices.Clone(trafficColumns)}
	r.nodes, r.withTLS = b.nodes, true
	if b.credentials, err = newCredentials(r.dir); err != nil {
		return nil, err
	}
	if b.fileLimit, err = diskio.RaiseDescriptorLimit(); err != nil {
		return nil, err
	}
	b.events = newEvents(eventCount)
	for _, group := range groupRows(b.rows, b.nodes) {
		if err := b.measureGroup(ctx, group); err != nil {
			return b.table, err
		}
	}
	return b.table, nil
}

// measureGroup measures rows that share one --against cluster, so that it stays warm.
func (b *trafficBench) measureGroup(ctx context.Context, rows []trafficRow) (err error) {
	var against, baseline *trafficSide
	for _, row := range rows {
		if b.fileLimit < row.filesNeeded() {
			b.run.progress("%s: the open file limit cannot be raised above %d, but this row needs %d; "+
				"raise the hard limit (ulimit -Hn)", row.name, b.fileLimit, row.filesNeeded())
		}
		var others []*trafficSide
		if b.against != "" {
			if against, err = b.prepareAgainst(ctx, row, against); err != nil {
				return fmt.Errorf("%s: %w", b.againstName(b.run), err)
			}
			others = append(others, against)
		}
		if b.baseline != "" {
			if baseline, err = b.prepareBaseline(ctx, row); err != nil {
				return fmt.Errorf("%s: %w", baselineName, err)
			}
			others = append(others, baseline)
		}
		if err := b.measureRow(ctx, row, others); err != nil {
			return err
		}
		if err := b.remove(baseline); err != nil {
			return err
		}
	}
	return b.remove(against)
}

// remove closes the cluster of a side, and does nothing for nil.
func (b *trafficBench) remove(side *trafficSide) error {
	if side == nil {
		return nil
	}
	return b.run.remove(side.load.cluster)
}

// arguments returns the arguments of the nodes for a row.
func (b *trafficBench) arguments(row trafficRow) []string {
	arguments := append(slices.Clone(b.credentials.arguments), promptDeletion)
	if row.replicatesOverTLS(b.nodes) {
		arguments = append(arguments, "--inter.broker.listener.name=SSL")
	}
	return arguments
}

// newSide creates the topic of a row on a cluster.
func (b *trafficBench) newSide(ctx context.Context, name string, c *localCluster,
	row trafficRow) (*trafficSide, error) {
	b.run.progress("%s: creating %d partitions on %s", row.name, row.partitions, name)
	load := &trafficLoad{row: row, cluster: c, events: b.events, credentials: b.credentials}
	return &trafficSide{name: name, load: load}, load.prepare(ctx, b.length)
}

// prepareAgainst warms the --against cluster up for a row, and pauses it. previous is its side of
// the previous row, or nil if it has not been started.
func (b *trafficBench) prepareAgainst(ctx context.Context, row trafficRow,
	previous *trafficSide) (_ *trafficSide, err error) {
	var c *localCluster
	warmUp := b.warmUp
	if previous == nil {
		warmUp *= coldWarmUps
		c, err = b.run.startProgram(ctx, b.against, 0, append(b.arguments(row), longSessions))
	} else {
		c = previous.load.cluster
		if err = b.resume(ctx, previous); err == nil {
			err = c.discard(ctx, previous.load.row.topic())
		}
	}
	if err != nil {
		return nil, err
	}
	side, err := b.newSide(ctx, b.againstName(b.run), c, row)
	if err != nil {
		return nil, err
	}
	if err := side.warmUp(ctx, max(warmUp, rampUp(b.length)), b.length); err != nil {
		return nil, err
	}
	return side, pauseCluster(c)
}

// prepareBaseline starts a new cluster of --baseline, prepares it like that of --binary, and pauses
// it.
func (b *trafficBench) prepareBaseline(ctx context.Context, row trafficRow) (*trafficSide, error) {
	c, err := b.run.startProgram(ctx, b.baseline, 0, append(b.arguments(row), longSessions))
	if err != nil {
		return nil, err
	}
	side, err := b.newSide(ctx, baselineName, c, row)
	if err != nil {
		return nil, err
	}
	if err := side.warmUp(ctx, rampUp(b.length), rampUp(b.length)); err != nil {
		return nil, err
	}
	return side, pauseCluster(c)
}

// pauseCluster stops a cluster, and waits for the disk so that its writeback does not slow the
// other.
func pauseCluster(c *localCluster) error {
	defer syscall.Sync()
	return c.eachNode((*live.Process).Freeze)
}

func (b *trafficBench) resume(ctx context.Context, side *trafficSide) error {
	length := resumeTime
	if b.nodes == 1 {
		length = standaloneResumeTime
	}
	if err := side.load.cluster.resume(ctx, length); err != nil {
		return err
	}
	return side.load.cluster.awaitFullISR(ctx, side.load.row.topic())
}

// measureRow adds a row to the table. It starts a new cluster of --binary, which therefore has no
// work left from other rows. The clusters of others are paused.
func (b *trafficBench) measureRow(ctx context.Context, row trafficRow,
	others []*trafficSide) error {
	c, err := b.run.start(ctx, 0, b.arguments(row)...)
	if err != nil {
		return err
	}
	if len(others) > 0 && b.idleCores == 0 {
		if b.idleCores, err = c.idleCores(ctx); err != nil {
			return err
		}
	}
	first, err := b.newSide(ctx, filepath.Base(b.run.binary), c, row)
	if err != nil {
		return err
	}
	if err := first.warmUp(ctx, rampUp(b.length), rampUp(b.length)); err != nil {
		return err
	}
	for range b.rounds {
		if err := b.round(ctx, first, others); err != nil {
			return err
		}
	}
	// The shutdown of a larger cluster also moves leaders, and that of a profiled node writes files.
	if err := first.conclude(ctx, b.nodes == 1 && b.run.profileDir == ""); err != nil {
		return err
	}
	if err := b.run.remove(c); err != nil {
		return err
	}
	for _, other := range others {
		if err := b.concludeOther(ctx, other); err != nil {
			return err
		}
	}
	for _, side := range append([]*trafficSide{first}, others...) {
		b.table.Add(side.cells(first, b.fileLimit)...)
	}
	return nil
}

// concludeOther resumes a paused cluster for conclude, because it may have writes to finish.
func (b *trafficBench) concludeOther(ctx context.Context, other *trafficSide) error {
	if err := b.resume(ctx, other); err != nil {
		return err
	}
	if err := other.conclude(ctx, false); err != nil {
		return err
	}
	return pauseCluster(other.load.cluster)
}

// round gives each broker one turn. The first broker is not paused. Its turn is also charged with
// the CPU time above idle that it uses during the others', such as for checkpoints of idle logs.
func (b *trafficBench) round(ctx context.Context, first *trafficSide, others []*trafficSide) error {
	if err := first.measure(ctx, b.length, b.settle); err != nil {
		return err
	}
	round := len(first.turns) - 1
	label := fmt.Sprintf("%s: round %d of %d", first.load.row.name, round+1, b.rounds)
	b.run.progress("%s: %s: %v", label, first.name, first.turns[round])
	if len(others) == 0 {
		return nil
	}
	began := time.Now()
	used, err := first.load.cluster.cpuDuring(func() error {
		for _, other := range others {
			if err := b.resume(ctx, other); err != nil {
				return err
			}
			if err := other.measure(ctx, b.length, b.settle); err != nil {
				return err
			}
			if err := pauseCluster(other.load.cluster); err != nil {
				return err
			}
			b.run.progress("%s: %s: %v", label, other.name, other.turns[round])
		}
		return nil
	})
	if err != nil {
		return err
	}
	idle := time.Duration(b.idleCores * float64(time.Since(began)))
	background := max(used-idle, 0)
	first.turns[round].cpu += background
	first.turns[round].background = background
	b.run.progress("%s: meanwhile, %s added %.2f CPU s/GiB", label, first.name,
		first.turns[round].backgroundPerGiB())
	return nil
}
