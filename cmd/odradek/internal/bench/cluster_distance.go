package bench

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"odradek/cmd/internal/cli"
	"odradek/core/base/units"
)

// distanceBench holds the flags of bench distance.
type distanceBench struct {
	roundTrip, length time.Duration
	acks              []string
	producers         []int
}

func distanceCommand(c *cli.Console) *cobra.Command {
	b := &distanceBench{}
	command := &cobra.Command{
		Use:   "distance [flags]",
		Short: "Measure one partition's throughput between distant nodes",
		Long: `Start three nodes whose connections to each other pass through delaying relays, and produce
1 KiB records to one partition as fast as possible. The producers' connections are not delayed.
The result is the rate at which the high watermark advances, and is valid only with a full ISR.

With acks=all, each producer is limited to five batches of 1 MB per round trip. With acks=1, the
producers stay at most 256 MiB ahead of the high watermark. The relays need no privileges, but do
not reproduce packet loss or the limits of TCP windows. --producers 1,4 shows whether the client or
the cluster is the limit.`,
		Example: cli.Examples("odradek bench distance",
			"odradek bench distance --round-trip 20ms --acks all --producers 1,4"),
	}
	flags := command.Flags()
	flags.DurationVar(&b.roundTrip, "round-trip", 80*time.Millisecond,
		"round-trip `TIME` between nodes")
	flags.DurationVar(&b.length, "time", 8*time.Second, "run each measurement for this `TIME`")
	flags.StringSliceVar(&b.acks, "acks", []string{"all", "1"}, "measure with these `VALUES` of acks")
	flags.IntSliceVar(&b.producers, "producers", []int{1}, "measure with these `COUNTS` of producers")
	return newClusterCommand(c, command, b)
}

func (b *distanceBench) check() error {
	if len(b.producers) == 0 || slices.Min(b.producers) < 1 || b.length <= 0 || b.roundTrip < 0 {
		return cli.Usagef("--producers and --time must be positive, and --round-trip must not " +
			"be negative")
	}
	invalid := func(acks string) bool { return acks != "all" && acks != "1" }
	if len(b.acks) == 0 || slices.ContainsFunc(b.acks, invalid) {
		return cli.Usagef("--acks must be all, 1 or all,1")
	}
	return nil
}

func (b *distanceBench) measure(ctx context.Context, r *clusterRun) (*cli.Table, error) {
	c, err := r.start(ctx, b.roundTrip, promptDeletion)
	if err != nil {
		return nil, err
	}
	rows := &cli.Table{Columns: []string{"round trip ms", "acks", "producers", "mib per second",
		"cores", "peak memory", "full isr"}}
	for _, acks := range b.acks {
		for _, producers := range b.producers {
			r.progress("measuring acks=%s with %s", acks, units.Plural(int64(producers), "producer"))
			load := saturation{topic: topic{fmt.Sprint("distance-", len(rows.Rows)+1), 1},
				producers: producers, leaderOnly: acks == "1", length: b.length}
			result, err := load.measure(ctx, c)
			if err != nil {
				return rows, err
			}
			_, peak, err := c.memory()
			if err != nil {
				return rows, err
			}
			rows.Add(b.roundTrip.Milliseconds(), acks, producers, rounded(result.mibPerSecond, 1),
				rounded(result.cores, 2), peak, result.fullISR)
		}
	}
	return rows, nil
}
