package storage

import (
	"context"
	"slices"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/client/admin"
	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/clierr"
	"odradek/cmd/odradek/internal/connection"
	"odradek/cmd/odradek/internal/selection"
	"odradek/core/base/units"
)

// LogDirsCommand returns `odradek log-dirs`.
func LogDirsCommand(c *cli.Console) *cobra.Command {
	var partitions bool
	command := &cobra.Command{
		Use:   "log-dirs [TOPIC...] [flags]",
		Short: "Show the disk usage of log directories and partitions",
		Long: `Show the used and free space of each broker's log directories. With --partitions or topic
names, show the size of each partition. A replica that is being moved also appears in its target
directory, as a future replica.

Sizes are those on disk. For tiered topics, the table and --json add the size in remote storage,
which is counted at each partition's leader. If a directory is cordoned, they also show which.

Piped output is tab-separated: broker, directory, partitions, bytes, free bytes, total bytes, error.
With --partitions: broker, directory, topic, partition, bytes, lag.`,
		Example: cli.Examples(
			"odradek log-dirs",
			"odradek log-dirs orders               # each partition of a topic",
			"odradek log-dirs --partitions --json",
		),
	}
	asJSON := cli.JSONFlag(command)
	command.Flags().BoolVarP(&partitions, "partitions", "p", false, "show one row per partition")
	k := connection.Register(c, command)
	command.Args = cobra.ArbitraryArgs
	command.AddCommand(moveCommand(k))
	command.RunE = func(command *cobra.Command, topics []string) error {
		return k.WithClients(command, func(ctx context.Context, cl *kgo.Client, adm *kadm.Client) error {
			var set kadm.TopicsSet // nil selects all topics
			if len(topics) > 0 {
				_, details, err := selection.Topics(ctx, adm, topics...)
				if err != nil {
					return err
				}
				set = kadm.TopicsSet{}
				for _, d := range details {
					set.Add(d.Topic, d.Partitions.Numbers()...)
				}
			}
			dirs, err := admin.DescribeLogDirs(ctx, cl, set)
			if err != nil {
				return clierr.Wrap("describe log directories", err)
			}
			rows := directorySizes(dirs)
			if partitions || len(topics) > 0 {
				rows = partitionSizes(dirs)
			}
			if !*asJSON && !c.OutTerminal {
				rows.Drop("incoming", "future", "remote size", "cordoned") // scripts rely on fixed columns
			} else if !dirs.HasTiers() {
				rows.Drop("remote size")
			}
			cordoned := func(d kadm.DescribedLogDir) bool { return d.IsCordoned }
			if !slices.ContainsFunc(dirs.Sorted(), cordoned) {
				rows.Drop("cordoned")
			}
			return c.Print(rows, *asJSON)
		})
	}
	return command
}

func directorySizes(dirs *admin.LogDirs) *cli.Table {
	rows := &cli.Table{
		Columns: []string{"broker", "directory", "partitions", "incoming", "size", "remote size",
			"free", "total", "cordoned", "error"},
		Empty: "no log directories",
	}
	for _, dir := range dirs.Sorted() {
		held, incoming, remote, failed := 0, 0, int64(0), any(nil)
		dir.Topics.Each(func(p kadm.DescribedLogDirPartition) {
			if held++; p.IsFuture {
				incoming++
			}
			if tiers := dirs.Tiers(p); tiers != nil && remote >= 0 {
				if remote += tiers.Remote; tiers.Remote < 0 {
					remote = -1
				}
			}
		})
		if dir.Err != nil {
			failed = clierr.Message(dir.Err)
		}
		rows.Add(dir.Broker, dir.Dir, held, incoming, units.ByteSize(dir.Size()), maybeSize(remote),
			maybeSize(dir.UsableBytes), maybeSize(dir.TotalBytes), dir.IsCordoned, failed)
	}
	return rows
}

func maybeSize(n int64) any {
	if n < 0 {
		return nil
	}
	return units.ByteSize(n)
}

func partitionSizes(dirs *admin.LogDirs) *cli.Table {
	rows := &cli.Table{
		Columns: []string{"broker", "directory", "topic", "partition", "size", "remote size", "lag",
			"future"},
		Empty: "no partitions",
	}
	for _, dir := range dirs.Sorted() {
		for _, p := range dir.Topics.Sorted() {
			var remote any
			if tiers := dirs.Tiers(p); tiers != nil {
				remote = maybeSize(tiers.Remote)
			}
			rows.Add(p.Broker, p.Dir, p.Topic, p.Partition, units.ByteSize(p.Size), remote, p.OffsetLag,
				p.IsFuture)
		}
	}
	return rows
}
