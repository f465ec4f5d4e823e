package bench

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"sync"
	"time"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/clierr"
	"odradek/cmd/odradek/internal/connection"
	"odradek/cmd/odradek/internal/security"
	"odradek/core/base/units"
	"odradek/jepsen/measure"
	"odradek/netio/wait"
)

// greedyClientID is the client ID for which `odradek bench quota` sets a quota.
const greedyClientID = "odradek-bench-greedy"

// quotaBench implements `odradek bench quota`.
type quotaBench struct {
	// greedy is the client that exceeds its quota. It also holds the flags shared with `bench
	// records`.
	greedy       recordsBench
	rate, rounds int
	// limit is the quota in bytes per second, parsed from limitText.
	limit     float64
	limitText string
	// latencyLeaders are the leader addresses of the partitions of latencyTopic.
	latencyLeaders []string
}

// quotaPhase is one workload of the greedy client and its measurements over all rounds.
type quotaPhase struct {
	name string
	// load runs on each connection until the context is done.
	load func(context.Context, *recordsWorker, *counters) error
	// bytes is the amount that the greedy client transferred during elapsed.
	bytes   int64
	elapsed time.Duration
	// p50s and p99s are the unthrottled client's produce latencies per round, in microseconds.
	p50s, p99s []int64
}

// quotaCommand measures quotas. With the defaults, the greedy client reached over 99% of its quota.
// The other client's p99 latency rose from 0.7 to 0.9 ms next to the producer, which shares its
// flushes.
func quotaCommand(c *cli.Console) *cobra.Command {
	b := &quotaBench{
		greedy: recordsBench{console: c, batch: 16 << 10, record: 1024, inFlight: 5}}
	command := &cobra.Command{
		Use:   "quota [flags]",
		Short: "Measure quota enforcement and its effect on other clients",
		Long: `Measure quota enforcement and its effect on other clients. One client produces small
records at a steady rate (acks=all). In each round it runs alone, then with a greedy producer, then
with a greedy consumer. The greedy client has a quota, ignores throttle times, and exhausts its
burst allowance before the measurement starts.

The result shows the greedy client's throughput, and the other client's latency as the median of the
rounds. The topics and the quota for client ID ` + greedyClientID + ` are deleted afterwards.
Quotas apply per broker.`,
		Example: cli.Examples(
			"odradek bench quota",
			"odradek bench quota --limit 50MB/s --batch 1MiB --json",
		),
		Args: cli.Args(0, 0, ""),
	}
	flags := command.Flags()
	flags.StringVar(&b.limitText, "limit", "10MB/s", "quota `RATE` for both produce and fetch")
	flags.Var(&b.greedy.batch, "batch", "maximum batch `SIZE` of the greedy client")
	flags.IntVar(&b.greedy.connections, "connections", 4, "give the greedy client `N` connections")
	flags.IntVar(&b.rate, "rate", 1000, "measure latency with `RATE` records per second")
	flags.IntVar(&b.rounds, "rounds", 5, "measure `N` rounds")
	flags.DurationVar(&b.greedy.time, "time", 4*time.Second, "measure each phase for this `TIME`")
	asJSON := cli.JSONFlag(command)
	b.greedy.connection = connection.Register(c, command)
	command.RunE = runBench(c, b.check, b.run, asJSON)
	return command
}

func (b *quotaBench) check() (err error) {
	b.limit, err = security.ParseByteRate("limit", b.limitText)
	switch g := &b.greedy; {
	case err != nil:
		return err
	case b.rate < 1 || b.rounds < 1 || g.connections < 1 || g.time <= 0:
		return cli.Usagef("--rate, --rounds, --connections and --time must be positive")
	case g.batch > batchBytesMax:
		return cli.Usagef("--batch must be at most %d", batchBytesMax)
	}
	return nil
}

func (b *quotaBench) run(ctx context.Context) (*cli.Table, error) {
	k := b.greedy.connection
	return withTopics(ctx, k, []string{recordsTopic, latencyTopic},
		func(client *kgo.Client) (rows *cli.Table, err error) {
			adm := kadm.NewClient(client)
			b.latencyLeaders, err = createTopic(ctx, adm, latencyTopic, steadyConnections, k.Timeout)
			if err != nil {
				return nil, err
			}
			if err := b.greedy.createWorkers(ctx, adm, greedyClientID); err != nil {
				return nil, err
			}
			if err := b.alterQuota(ctx, adm, false); err != nil {
				return nil, err
			}
			rows, err = b.measure(ctx)
			return rows, cmp.Or(err, b.alterQuota(ctx, adm, true))
		})
}

// alterQuota sets or removes the quota, even after an interrupt.
func (b *quotaBench) alterQuota(ctx context.Context, adm *kadm.Client, remove bool) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), b.greedy.connection.Timeout)
	defer cancel()
	name, done := greedyClientID, "quota set to "+b.limitText
	if remove {
		done = "quota removed"
	}
	return security.AlterQuotas(ctx, b.greedy.console, adm,
		kadm.ClientQuotaEntity{{Type: "client-id", Name: &name}},
		[]kadm.AlterClientQuotaOp{
			{Key: "producer_byte_rate", Value: b.limit, Remove: remove},
			{Key: "consumer_byte_rate", Value: b.limit, Remove: remove}}, done)
}

func (b *quotaBench) measure(ctx context.Context) (*cli.Table, error) {
	phases := []*quotaPhase{
		{name: "absent", load: func(context.Context, *recordsWorker, *counters) error { return nil }},
		{name: "writes", load: func(ctx context.Context, p *recordsWorker, done *counters) error {
			return p.write(ctx, b.greedy.inFlight, math.MaxInt64, done)
		}},
		{name: "reads", load: func(ctx context.Context, p *recordsWorker, done *counters) error {
			return p.read(ctx, math.MaxInt64, done)
		}},
	}
	bar := cli.NewProgress(b.greedy.console)
	defer bar.Clear()
	for round := range b.rounds {
		for _, p := range phases {
			bar.Show(func() string {
				return fmt.Sprintf("round %d of %d, greedy client %s", round+1, b.rounds, p.name)
			})
			if err := b.measurePhase(ctx, p); err != nil {
				return nil, err
			}
		}
	}
	rows := &cli.Table{Columns: []string{"greedy client", "bytes per second", "others p50 us",
		"others p99 us"}}
	for _, p := range phases {
		rows.Add(p.name, int64(float64(p.bytes)/p.elapsed.Seconds()),
			measure.UpperMedian(p.p50s), measure.UpperMedian(p.p99s))
	}
	return rows, nil
}

// measurePhase runs p's workload for one round and adds the measurements to p.
func (b *quotaBench) measurePhase(ctx context.Context, p *quotaPhase) error {
	var connections sync.WaitGroup
	defer connections.Wait()
	ctx, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	var done counters
	for _, worker := range b.greedy.workers {
		connections.Go(func() { // exits when ctx is done
			if err := p.load(ctx, worker, &done); err != nil {
				stop(clierr.Wrap("run the greedy client", err))
			}
		})
	}
	// Let the greedy client use up its quota's burst allowance before measuring.
	wait.Sleep(ctx, b.greedy.time/2)
	before, begin := done.bytes.Load(), time.Now()
	other := startSteady(ctx, b.greedy.connection.Dial,
		rawPartitions(latencyTopic, b.latencyLeaders), b.rate)
	wait.Sleep(ctx, b.greedy.time)
	p.bytes += done.bytes.Load() - before
	p.elapsed += time.Since(begin)
	latencies, err := other.Stop()
	if err := cmp.Or(context.Cause(ctx), err); err != nil {
		return err
	}
	if len(latencies) == 0 {
		return cli.Usagef("--time is too short for one record")
	}
	p.p50s = append(p.p50s, units.QuantileMicros(latencies, .5))
	p.p99s = append(p.p99s, units.QuantileMicros(latencies, .99))
	return nil
}
