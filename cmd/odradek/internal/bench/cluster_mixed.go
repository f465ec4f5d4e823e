package bench

import (
	"context"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"odradek/cmd/internal/cli"
	"odradek/core/base/units"
	"odradek/jepsen/measure"
)

const (
	// backlogPartitions is a multiple of nodeCount, so that every node serves a part of the replay.
	backlogPartitions = 6
	// backlogBytesMin gives each partition at least 1 MiB, which is one fetch.
	backlogBytesMin = backlogPartitions << 20
	// samplesMin is the least number of latencies that has a p99.
	samplesMin = 100
	// promptJoin is a broker flag that lets a new group start at once, which shortens the gap when a
	// replay is restarted.
	promptJoin = "--group.initial.rebalance.delay.ms=0"
)

// mixedBench holds the flags of bench mixed.
type mixedBench struct {
	comparison[mixedPhases]
	rate, samples int
	length        time.Duration
	backlogBytes  units.ByteSize
	// replayRate is in bytes per second, or 0 for no limit.
	replayRate units.ByteSize
	// backlogs holds each cluster's backlog, which its first turn writes.
	backlogs map[*localCluster]*backlog
}

// mixedPhases is the result of a turn.
type mixedPhases struct{ withoutReplay, withReplay mixedResult }

func (m mixedPhases) String() string {
	return fmt.Sprintf("p99 %.0f ms, and %.0f ms with a replay at %.0f MiB/s",
		m.withoutReplay.endToEnd.p99, m.withReplay.endToEnd.p99, m.withReplay.replayRate)
}

func mixedCommand(c *cli.Console) *cobra.Command {
	b := &mixedBench{backlogBytes: 4 << 30, backlogs: map[*localCluster]*backlog{}}
	command := &cobra.Command{
		Use:   "mixed [flags]",
		Short: "Measure how a replay affects latency, with Kafka's tools",
		Long: `Start three nodes and run Apache Kafka's tools with their default client settings:
kafka-producer-perf-test sends 1 KiB records at a fixed rate, kafka-consumer-perf-test follows them,
and kafka-e2e-latency measures a topic of its own. Each round measures this load alone, and then
while another group replays a backlog from the disk. Results are medians, and each ratio is the
end-to-end p99 with the replay divided by that without.

--replay-rate replays with franz-go at a fixed rate instead, so that all brokers get the same load.

This command needs java, and CLASSPATH set to the jars of Apache Kafka 4.3. Raise --time if the
tail's rate is below the producer's, and --backlog if the replay percent is below 100.

` + againstHelp,
		Example: cli.Examples("odradek bench mixed --dir /mnt/data",
			"odradek bench mixed --rounds 1 --against jepsen/live/apache-kafka.sh"),
	}
	b.addFlags(command)
	flags := command.Flags()
	flags.IntVar(&b.rate, "rate", 10_000, "produce `RATE` records per second")
	flags.DurationVar(&b.length, "time", 20*time.Second, "produce for this `TIME` in each phase")
	flags.IntVar(&b.samples, "samples", 2000, "measure `N` end-to-end latencies in each phase")
	flags.Var(&b.backlogBytes, "backlog", "`SIZE` of the data to replay")
	flags.Var(&b.replayRate, "replay-rate", "replay this `SIZE` per second, or 0 for no limit")
	return newClusterCommand(c, command, b)
}

func (b *mixedBench) check() error {
	switch {
	case b.rate < 1 || b.records(b.length) < samplesMin:
		return cli.Usagef("--rate and --time must allow at least %d records", samplesMin)
	case b.samples < samplesMin:
		return cli.Usagef("--samples must be at least %d", samplesMin)
	case b.backlogBytes < backlogBytesMin:
		return cli.Usagef("--backlog must be at least %v", units.ByteSize(backlogBytesMin))
	}
	if err := b.comparison.check(); err != nil {
		return err
	}
	return checkJavaTools()
}

// records returns how many records the producer sends in a length of time.
func (b *mixedBench) records(length time.Duration) int64 {
	return int64(float64(b.rate) * length.Seconds())
}

func (b *mixedBench) measure(ctx context.Context, r *clusterRun) (*cli.Table, error) {
	if err := checkEviction(ctx, r.dir); err != nil {
		return nil, err
	}
	b.loadPerTurn = 2 * (rampUp(b.length) + b.length)
	contenders, err := b.start(ctx, r, b.turn, promptJoin)
	if err != nil {
		return nil, err
	}
	if err := b.alternate(ctx, r, contenders); err != nil {
		return nil, err
	}
	return mixedTable(contenders), nil
}

func (b *mixedBench) turn(ctx context.Context, c *localCluster,
	turn int) (m mixedPhases, err error) {
	old := topic{"backlog", backlogPartitions}
	if b.backlogs[c] == nil {
		if b.backlogs[c], err = c.writeBacklog(ctx, old, b.backlogBytes, javaBatchBytes); err != nil {
			return m, err
		}
	}
	if err := c.awaitFullISR(ctx, old); err != nil { // it may be offline after a pause
		return m, err
	}
	c.run.progress("measuring without a replay")
	load := &mixedLoad{mixedBench: b, cluster: c, name: fmt.Sprint("without-replay-", turn)}
	if m.withoutReplay, err = load.measure(ctx); err != nil {
		return m, err
	}
	c.run.progress("measuring with a replay")
	load = &mixedLoad{mixedBench: b, cluster: c, name: fmt.Sprint("with-replay-", turn),
		backlog: b.backlogs[c]}
	m.withReplay, err = load.measure(ctx)
	return m, err
}

// mixedTable has a row for each phase of each contender.
func mixedTable(contenders []*measure.Contender[mixedPhases]) *cli.Table {
	rows := &cli.Table{Columns: []string{"measured", "replay", "mean ms", "p50 ms", "p99 ms",
		"producer p99 ms", "tail mib per second", "replay mib per second", "replay percent",
		"p99 ratio"}}
	p99 := func(r mixedResult) float64 { return r.endToEnd.p99 }
	for _, c := range contenders {
		var without, with []mixedResult
		for _, m := range c.Results {
			without, with = append(without, m.withoutReplay), append(with, m.withReplay)
		}
		add := func(replay bool, results []mixedResult, replayCells ...any) {
			rows.Add(append([]any{c.Name, replay,
				rounded(measure.MedianOf(results, func(r mixedResult) float64 { return r.endToEnd.mean }), 2),
				measure.MedianOf(results, func(r mixedResult) float64 { return r.endToEnd.p50 }),
				measure.MedianOf(results, p99),
				measure.MedianOf(results, func(r mixedResult) float64 { return r.producerP99 }),
				rounded(measure.MedianOf(results, func(r mixedResult) float64 { return r.tailRate }), 1),
			}, replayCells...)...)
		}
		add(false, without, nil, nil, nil)
		add(true, with,
			rounded(measure.MedianOf(with, func(r mixedResult) float64 { return r.replayRate }), 1),
			rounded(100*measure.MedianOf(with, func(r mixedResult) float64 { return r.replayShare }), 0),
			rounded(measure.MedianOf(with, p99)/measure.MedianOf(without, p99), 2))
	}
	return rows
}
