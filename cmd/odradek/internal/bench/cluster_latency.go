package bench

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"odradek/cmd/internal/cli"
	"odradek/core/base/units"
	"odradek/jepsen/measure"
	"odradek/netio/wait"
)

// The phases of bench latency, in the order of measurement.
const quiet, afterBulk = "quiet", "after bulk"

var latencyPhases = []string{quiet, afterBulk}

// latencyBench holds the flags of bench latency.
type latencyBench struct {
	comparison[phaseLatencies]
	rate               int
	length, bulkLength time.Duration
}

// latency is the result of one phase, in microseconds.
type latency struct {
	p50, p99, max, cpuPerRequest float64
	// rate is the requests per second that the client managed to send.
	rate float64
	// fullISR is set if all replicas were in the ISR at the end of the phase.
	fullISR bool
}

// newLatency summarizes sorted latencies, which must not be empty, and the CPU time that they cost.
func newLatency(sorted []time.Duration, cpu time.Duration) latency {
	quantile := func(q float64) float64 { return float64(units.QuantileMicros(sorted, q)) }
	return latency{p50: quantile(.5), p99: quantile(.99), max: quantile(1),
		cpuPerRequest: float64(cpu.Microseconds()) / float64(len(sorted))}
}

// phaseLatencies is the result of a turn, by phase.
type phaseLatencies map[string]latency

func (phases phaseLatencies) String() string {
	var parts []string
	for _, phase := range latencyPhases {
		if l, ok := phases[phase]; ok {
			parts = append(parts, fmt.Sprintf("%s p50 %.2f ms, p99 %.2f ms", phase, l.p50/1e3, l.p99/1e3))
		}
	}
	return strings.Join(parts, "; ")
}

func latencyCommand(c *cli.Console) *cobra.Command {
	b := &latencyBench{}
	command := &cobra.Command{
		Use:   "latency [flags]",
		Short: "Measure the latency and CPU cost of small produce requests",
		Long: `Start three nodes and send single-record requests at a fixed rate on 8 connections to one
partition with three replicas (acks=all). Each round measures a quiet cluster, and then the time
directly after bulk writes to another topic. It also measures how long the disk takes to write and
flush 4 KiB, with one writer per node at the same rate. Results are medians, except for the maximum,
and each ratio is the row's p99 divided by the disk's. A row is valid only if it reaches --rate.

` + againstHelp,
		Example: cli.Examples("odradek bench latency --dir /mnt/data",
			"odradek bench latency --nodes 1 --against jepsen/live/apache-kafka.sh"),
	}
	b.addFlags(command)
	b.addNodesFlag(command)
	flags := command.Flags()
	flags.IntVar(&b.rate, "rate", 1000, "send `RATE` requests per second")
	flags.DurationVar(&b.length, "time", 5*time.Second, "measure each phase for this `TIME`")
	flags.DurationVar(&b.bulkLength, "bulk-time", 3*time.Second,
		"saturate the cluster for this `TIME` before the second phase")
	return newClusterCommand(c, command, b)
}

func (b *latencyBench) check() error {
	switch {
	case b.rate < 1 || b.rate > rateMax:
		return cli.Usagef("--rate must be between 1 and %d", rateMax)
	case b.length < time.Second/time.Duration(b.rate) || b.bulkLength <= 0:
		return cli.Usagef("--time must allow at least one request, and --bulk-time must be positive")
	}
	return b.comparison.check()
}

func (b *latencyBench) measure(ctx context.Context, r *clusterRun) (*cli.Table, error) {
	b.loadPerTurn = rampUp(b.length) + 2*b.length + rampUp(b.bulkLength) + b.bulkLength
	contenders, err := b.start(ctx, r, b.turn)
	if err != nil {
		return nil, err
	}
	disk := &measure.Contender[phaseLatencies]{Name: "disk"}
	disk.Turn = func(ctx context.Context) (phaseLatencies, error) {
		sorted, err := flushLatencies(ctx, r.dir, r.nodes, b.rate, b.length)
		if err != nil {
			return nil, err
		}
		return phaseLatencies{quiet: newLatency(sorted, 0)}, nil
	}
	contenders = append(contenders, disk)
	if err := b.alternate(ctx, r, contenders); err != nil {
		return nil, err
	}
	return b.table(contenders, disk), nil
}

func (b *latencyBench) turn(ctx context.Context, c *localCluster,
	turn int) (phaseLatencies, error) {
	steady := topic{fmt.Sprint("steady-", turn), 1}
	if err := c.create(ctx, steady); err != nil {
		return nil, err
	}
	if _, err := b.send(ctx, c, steady, rampUp(b.length)); err != nil {
		return nil, err
	}
	before, err := b.phase(ctx, c, steady, fmt.Sprint("quiet-", turn))
	if err != nil {
		return nil, err
	}
	bulk := topic{fmt.Sprint("bulk-", turn), activePartitions}
	if err := b.writeBulk(ctx, c, bulk); err != nil {
		return nil, err
	}
	after, err := b.phase(ctx, c, steady, fmt.Sprint("after-bulk-", turn))
	if err != nil {
		return nil, err
	}
	return phaseLatencies{quiet: before, afterBulk: after},
		cmp.Or(c.discard(ctx, bulk), c.discard(ctx, steady))
}

// writeBulk saturates a new topic. It returns when the high watermarks have stopped advancing, so
// that the next phase competes with writeback, but not with the last requests of this load.
func (b *latencyBench) writeBulk(ctx context.Context, c *localCluster, t topic) error {
	if err := c.create(ctx, t); err != nil {
		return err
	}
	load := saturation{topic: t, producers: 1, length: b.bulkLength}
	if _, err := load.load(ctx, c); err != nil {
		return err
	}
	previous := int64(-1)
	return c.await(ctx, "wait for the end of the bulk writes", func(ctx context.Context) error {
		records, err := c.committed(ctx, t)
		if err == nil && records != previous {
			previous, err = records, errors.New("the high watermarks are still advancing")
		}
		return err
	})
}

// phase measures the steady load once.
func (b *latencyBench) phase(ctx context.Context, c *localCluster, t topic,
	profile string) (latency, error) {
	var sorted []time.Duration
	var cpu time.Duration
	err := c.profiled(ctx, profile, func() (err error) {
		cpu, err = c.cpuDuring(func() (err error) {
			sorted, err = b.send(ctx, c, t, b.length)
			return err
		})
		return err
	})
	if err != nil || len(sorted) == 0 {
		return latency{}, cmp.Or(err, errors.New("no request was sent; increase --time"))
	}
	result := newLatency(sorted, cpu)
	result.rate, result.fullISR = float64(len(sorted))/b.length.Seconds(), c.checkISR(ctx, t) == nil
	return result, nil
}

// send runs the steady load for a length of time, and returns the sorted latencies.
func (b *latencyBench) send(ctx context.Context, c *localCluster, t topic,
	length time.Duration) ([]time.Duration, error) {
	partitions, err := c.partitions(ctx, t)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, length+c.run.timeout)
	defer cancel()
	load := startSteady(ctx, dial, partitions, b.rate)
	wait.Sleep(ctx, length)
	sorted, err := load.Stop()
	if err != nil {
		return nil, c.stepError(ctx, "write to "+t.name, err)
	}
	return sorted, nil
}

// table compares each phase of each contender with the disk.
func (b *latencyBench) table(contenders []*measure.Contender[phaseLatencies],
	disk *measure.Contender[phaseLatencies]) *cli.Table {
	rows := &cli.Table{Columns: []string{"measured", "phase", "p50 us", "p99 us", "max us",
		"p99 ratio", "cpu us per request", "requests per second", "full isr"}}
	diskP99 := disk.Median(func(l phaseLatencies) float64 { return l[quiet].p99 })
	for _, c := range contenders {
		for _, phase := range latencyPhases {
			if _, measured := c.Last()[phase]; !measured {
				continue
			}
			var p50, p99, cpu, rates []float64
			slowest, fullISR := 0.0, true
			for _, result := range c.Results {
				l := result[phase]
				p50, p99, cpu = append(p50, l.p50), append(p99, l.p99), append(cpu, l.cpuPerRequest)
				rates, slowest, fullISR = append(rates, l.rate), max(slowest, l.max), fullISR && l.fullISR
			}
			var cpuCell, rateCell, isrCell any
			if c != disk {
				cpuCell, rateCell, isrCell = int64(measure.Median(cpu)), int64(slices.Min(rates)), fullISR
			}
			rows.Add(c.Name, phase, int64(measure.Median(p50)), int64(measure.Median(p99)), int64(slowest),
				rounded(measure.Median(p99)/diskP99, 2), cpuCell, rateCell, isrCell)
		}
	}
	return rows
}
