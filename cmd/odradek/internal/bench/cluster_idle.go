package bench

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/cmd/internal/cli"
	"odradek/core/base/units"
	"odradek/netio/wait"
)

// rateMax is the upper limit of --rate, because a single goroutine sends all records.
const rateMax = 100_000

// idleBench holds the flags of bench idle.
type idleBench struct {
	counts         []int
	rate           int
	length, settle time.Duration
}

func idleCommand(c *cli.Console) *cobra.Command {
	b := &idleBench{}
	command := &cobra.Command{
		Use:   "idle [flags]",
		Short: "Measure what idle partitions cost a cluster",
		Long: `Start three nodes and measure their CPU usage without traffic, then the acknowledgement
latency of 1 KiB records at a fixed rate on 12 partitions (acks=all). Add idle partitions and
measure again. All partitions have three replicas. Cores are the total of all nodes, and memory is
that of the largest.`,
		Example: cli.Examples("odradek bench idle", "odradek bench idle --partitions 4000,40000"),
	}
	flags := command.Flags()
	flags.IntSliceVar(&b.counts, "partitions", []int{4000},
		"measure with these `COUNTS` of idle partitions, after measuring with none")
	flags.IntVar(&b.rate, "rate", 1000, "produce `RATE` records per second")
	flags.DurationVar(&b.length, "time", 5*time.Second, "run each measurement for this `TIME`")
	flags.DurationVar(&b.settle, "settle", 5*time.Second, "wait this `TIME` after adding partitions")
	return newClusterCommand(c, command, b)
}

func (b *idleBench) check() error {
	if len(b.counts) == 0 || b.counts[0] < 1 || !slices.IsSorted(b.counts) {
		return cli.Usagef("--partitions must be positive and in ascending order")
	}
	if b.rate < 1 || b.rate > rateMax {
		return cli.Usagef("--rate must be between 1 and %d", rateMax)
	}
	if b.length < time.Second/time.Duration(b.rate) || b.settle < 0 {
		return cli.Usagef("--time must allow at least one record, and --settle must not be negative")
	}
	return nil
}

func (b *idleBench) measure(ctx context.Context, r *clusterRun) (*cli.Table, error) {
	c, err := r.start(ctx, 0)
	if err != nil {
		return nil, err
	}
	active := topic{"active", activePartitions}
	if err := c.create(ctx, active); err != nil {
		return nil, err
	}
	rows := &cli.Table{Columns: []string{"idle partitions", "p50 us", "p99 us", "p50 ratio",
		"loaded cores", "idle cores", "memory", "full isr"}}
	var baseline int64
	for _, count := range append([]int{0}, b.counts...) {
		if err := c.growIdle(ctx, count); err != nil {
			return rows, err
		}
		r.progress("measuring with %d idle partitions", count)
		if err := c.awaitFullISR(ctx, active); err != nil || !wait.Sleep(ctx, b.settle) {
			return rows, cmp.Or(err, ctx.Err())
		}
		var idle, loaded float64
		var latencies []time.Duration
		err := c.profiled(ctx, fmt.Sprint("idle-", count), func() (err error) {
			idle, err = c.cores(func() error {
				wait.Sleep(ctx, b.length)
				return ctx.Err()
			})
			return err
		})
		if err != nil {
			return rows, err
		}
		err = c.profiled(ctx, fmt.Sprint("loaded-", count), func() (err error) {
			loaded, err = c.cores(func() (err error) {
				latencies, err = b.produce(ctx, c, active)
				return err
			})
			return err
		})
		if err != nil {
			return rows, err
		}
		memory, _, err := c.memory()
		if err != nil {
			return rows, err
		}
		p50 := units.QuantileMicros(latencies, .5)
		baseline = cmp.Or(baseline, p50)
		rows.Add(count, p50, units.QuantileMicros(latencies, .99),
			rounded(float64(p50)/float64(baseline), 2), rounded(loaded, 3), rounded(idle, 3), memory,
			c.checkISR(ctx, active) == nil)
	}
	return rows, nil
}

// produce sends records at the fixed rate and returns their sorted latencies. A latency counts
// from the time when the record was due, so a stall affects every record that it delays.
func (b *idleBench) produce(ctx context.Context, c *localCluster,
	t topic) ([]time.Duration, error) {
	p, err := c.newProducer(t)
	if err != nil {
		return nil, err
	}
	defer p.Close()
	ctx, cancel := context.WithTimeout(ctx, rampUp(b.length)+b.length+c.run.timeout)
	defer cancel()
	interval := time.Second / time.Duration(b.rate)
	skipped := int(rampUp(b.length) / interval)
	latencies := make([]time.Duration, skipped+int(b.length/interval))
	began := time.Now()
	for i := range latencies {
		due := began.Add(time.Duration(i) * interval)
		if !wait.Sleep(ctx, time.Until(due)) {
			return nil, ctx.Err()
		}
		p.Produce(ctx, &kgo.Record{Value: p.value}, func(record *kgo.Record, err error) {
			latencies[i] = time.Since(due)
			p.onResult(record, err)
		})
	}
	if err := c.flush(ctx, p); err != nil {
		return nil, err
	}
	slices.Sort(latencies[skipped:])
	return latencies[skipped:], nil
}
