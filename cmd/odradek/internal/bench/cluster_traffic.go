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
  tls-produce, tls-consume         produce to or read 6 partitions over TLS, uncompressed
  lz4-tls                          produce lz4 to 6 partitions and tail them, over TLS
  wide                             produce lz4 to 1,000 partitions, in batches of about 1 KB
  tail-100, tail-1000, tail-10000  produce lz4 to that many partitions and tail them

By default, all rows but tail-10000 run. With --nodes 3, the TLS rows also replicate over TLS.

` + againstHelp,
		Example: cli.Examples("odradek bench traffic --dir /mnt/data",
			"odradek bench traffic zstd wide --rounds 1 --profile profiles",
			"odradek bench traffic lz4-tls --nodes 3 --against jepsen/live/apache-kafka.sh"),
	}
	flags := command.Flags()
	flags.StringVar(&b.against, "against", "", "compare with a cluster of this `PROGRAM`")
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
	var other *trafficSide
	for _, row := range rows {
		if b.against != "" {
			if other, err = b.prepareOther(ctx, row, other); err != nil {
				return fmt.Errorf("%s: %w", b.againstName(b.run), err)
			}
		}
		if err := b.measureRow(ctx, row, other); err != nil {
			return err
		}
	}
	if other == nil {
		return nil
	}
	return b.run.remove(other.load.cluster)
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

// prepareOther warms the --against cluster up for a row, and pauses it. previous is its side of the
// previous row, or nil if it has not been started.
func (b *trafficBench) prepareOther(ctx context.Context, row trafficRow,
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
// work left from other rows. other is nil without --against.
func (b *trafficBench) measureRow(ctx context.Context, row trafficRow, other *trafficSide) error {
	c, err := b.run.start(ctx, 0, b.arguments(row)...)
	if err != nil {
		return err
	}
	if other != nil && b.idleCores == 0 {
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
		if err := b.round(ctx, first, other); err != nil {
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
	if other == nil {
		b.table.Add(first.cells(first)...)
		return nil
	}
	if err := b.concludeOther(ctx, other); err != nil {
		return err
	}
	b.table.Add(first.cells(first)...)
	b.table.Add(other.cells(first)...)
	return nil
}

// concludeOther resumes the --against cluster for conclude, because it may have writes to finish.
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
// the CPU time above idle that it uses during the other's, such as for checkpoints of idle logs.
func (b *trafficBench) round(ctx context.Context, first, other *trafficSide) error {
	if err := first.measure(ctx, b.length, b.settle); err != nil {
		return err
	}
	round := len(first.turns) - 1
	label := fmt.Sprintf("%s: round %d of %d", first.load.row.name, round+1, b.rounds)
	b.run.progress("%s: %s: %v", label, first.name, first.turns[round])
	if other == nil {
		return nil
	}
	began := time.Now()
	used, err := first.load.cluster.cpuDuring(func() error {
		if err := b.resume(ctx, other); err != nil {
			return err
		}
		if err := other.measure(ctx, b.length, b.settle); err != nil {
			return err
		}
		return pauseCluster(other.load.cluster)
	})
	if err != nil {
		return err
	}
	idle := time.Duration(b.idleCores * float64(time.Since(began)))
	background := max(used-idle, 0)
	first.turns[round].cpu += background
	first.turns[round].background = background
	b.run.progress("%s: %s: %v; meanwhile, %s added %.2f CPU s/GiB", label, other.name,
		other.turns[round], first.name, perGiB(background.Seconds(), first.turns[round].moved.bytes))
	return nil
}
