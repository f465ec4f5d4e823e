package bench

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/cmd/odradek/internal/clierr"
	"odradek/cmd/odradek/internal/cmdline"
	"odradek/cmd/odradek/internal/connection"
	"odradek/cmd/odradek/internal/console"
	"odradek/cmd/odradek/internal/quotas"
	"odradek/internal/units"
)

// greedyClientID is the client id that `odradek bench quota` gives a quota.
const greedyClientID = "odradek-bench-greedy"

// quotaBench is what `odradek bench quota` was asked for.
type quotaBench struct {
	// greedy is the client under the quota, and has the flags that both benches know.
	greedy       recordsBench
	rate, rounds int
	// limit is its quota in bytes a second, as limitText says it.
	limit     float64
	limitText string
	// beside are the leaders of the other client's partitions.
	beside []string
}

// quotaPhase is what the greedy client does for a while in each round, and what was measured then.
type quotaPhase struct {
	name string
	// load is what each of its connections does until the context ends.
	load func(context.Context, *recordsPart, *benchCount) error
	// bytes is what it got done in took.
	bytes int64
	took  time.Duration
	// p50s and p99s are those of the other client's acknowledgements, in microseconds by round.
	p50s, p99s []int64
}

func benchQuotaCommand(c *console.Console) *cobra.Command {
	b := &quotaBench{
		greedy: recordsBench{console: c, batch: 16 << 10, record: 1024, inFlight: 5}}
	command := &cobra.Command{
		Use:   "quota [flags]",
		Short: "Show what a client under a quota gets, and what it costs another one",
		Long: `Show what a client under a quota gets, and what it costs another one. The other one writes
small records at a steady rate (acks=all). In each round it is alone, then beside a greedy client
that writes all it can, then beside one that reads all it can. The greedy client ignores throttle
times, and uses up its saved quota before anything is measured.

Shown are the greedy client's rate and how long the other one's acknowledgements take, as the median
of the rounds. The topics and the quota of the client id ` + greedyClientID + ` are removed at the
end. A quota holds for each broker by itself.`,
		Example: cmdline.Examples(
			"odradek bench quota",
			"odradek bench quota --limit 50MB/s --batch 1MiB --json",
		),
		Args: cmdline.Args(0, 0, ""),
	}
	flags := command.Flags()
	flags.StringVar(&b.limitText, "limit", "10MB/s", "the greedy client's `RATE`, both ways")
	flags.Var(&b.greedy.batch, "batch", "it writes batches of up to this `SIZE`")
	flags.IntVar(&b.greedy.connections, "connections", 4, "it has `N` connections")
	flags.IntVar(&b.rate, "rate", 1000, "the other client writes `N` records a second")
	flags.IntVar(&b.rounds, "rounds", 5, "measure `N` rounds")
	flags.DurationVar(&b.greedy.time, "time", 4*time.Second, "measure each phase for this `TIME`")
	asJSON := console.JSONFlag(command)
	b.greedy.connection = connection.Register(c, command)
	command.RunE = runBench(c, b.check, b.run, asJSON)
	return command
}

func (b *quotaBench) check() (err error) {
	b.limit, err = quotas.ParseByteRate("limit", b.limitText)
	switch g := &b.greedy; {
	case err != nil:
		return err
	case b.rate < 1 || b.rounds < 1 || g.connections < 1 || g.time <= 0:
		return clierr.Usagef("all numbers of `odradek bench quota` are more than nothing")
	case g.batch > benchBatchBytesMax:
		return clierr.Usagef("--batch is at most %d", benchBatchBytesMax)
	}
	return nil
}

func (b *quotaBench) run(ctx context.Context) (*console.Table, error) {
	k := b.greedy.connection
	return withBenchTopics(ctx, k, []string{recordsTopic, besideTopic},
		func(client *kgo.Client) (rows *console.Table, err error) {
			adm := kadm.NewClient(client)
			b.beside, err = makeBenchTopic(ctx, adm, besideTopic, steadyConnections, k.Timeout)
			if err != nil {
				return nil, err
			}
			if err := b.greedy.makeParts(ctx, adm, greedyClientID); err != nil {
				return nil, err
			}
			if err := b.alterQuota(ctx, adm, false); err != nil {
				return nil, err
			}
			rows, err = b.measure(ctx)
			return rows, cmp.Or(err, b.alterQuota(ctx, adm, true))
		})
}

// alterQuota sets or removes the quota, also after an interrupt.
func (b *quotaBench) alterQuota(ctx context.Context, adm *kadm.Client, remove bool) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), b.greedy.connection.Timeout)
	defer cancel()
	name, done := greedyClientID, "held to "+b.limitText
	if remove {
		done = "quota removed"
	}
	return quotas.Alter(ctx, b.greedy.console, adm,
		kadm.ClientQuotaEntity{{Type: "client-id", Name: &name}},
		[]kadm.AlterClientQuotaOp{
			{Key: "producer_byte_rate", Value: b.limit, Remove: remove},
			{Key: "consumer_byte_rate", Value: b.limit, Remove: remove}}, done)
}

func (b *quotaBench) measure(ctx context.Context) (*console.Table, error) {
	phases := []*quotaPhase{
		{name: "absent", load: func(context.Context, *recordsPart, *benchCount) error { return nil }},
		{name: "writes", load: func(ctx context.Context, p *recordsPart, done *benchCount) error {
			return p.write(ctx, b.greedy.inFlight, math.MaxInt64, done)
		}},
		{name: "reads", load: func(ctx context.Context, p *recordsPart, done *benchCount) error {
			return p.read(ctx, math.MaxInt64, done)
		}},
	}
	bar := console.NewProgress(b.greedy.console)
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
	rows := &console.Table{Columns: []string{"greedy client", "bytes per second", "others p50 us",
		"others p99 us"}}
	for _, p := range phases {
		slices.Sort(p.p50s)
		slices.Sort(p.p99s)
		rows.Add(p.name, int64(float64(p.bytes)/p.took.Seconds()), p.p50s[b.rounds/2],
			p.p99s[b.rounds/2])
	}
	return rows, nil
}

// measurePhase adds one round to a phase.
func (b *quotaBench) measurePhase(ctx context.Context, p *quotaPhase) error {
	var connections sync.WaitGroup
	defer connections.Wait()
	ctx, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	var done benchCount
	for _, part := range b.greedy.parts {
		connections.Go(func() { // ends with the context
			if err := p.load(ctx, part, &done); err != nil {
				stop(clierr.Wrap("be the greedy client", err))
			}
		})
	}
	wait := func(span time.Duration) {
		select {
		case <-ctx.Done():
		case <-time.After(span):
		}
	}
	wait(b.greedy.time / 2) // what was saved of the quota is used at once
	before, begin := done.bytes.Load(), time.Now()
	other := startSteady(ctx, b.greedy.connection.Dial, besideTopic, b.beside, b.rate)
	wait(b.greedy.time)
	p.bytes += done.bytes.Load() - before
	p.took += time.Since(begin)
	acknowledged, err := other.end()
	if err := cmp.Or(context.Cause(ctx), err); err != nil {
		return err
	}
	if len(acknowledged) == 0 {
		return clierr.Usagef("--time is too short for one record")
	}
	p.p50s = append(p.p50s, units.QuantileMicros(acknowledged, .5))
	p.p99s = append(p.p99s, units.QuantileMicros(acknowledged, .99))
	return nil
}
