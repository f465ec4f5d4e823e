package topics

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/client/admin"
	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/clierr"
	"odradek/cmd/odradek/internal/connection"
	"odradek/cmd/odradek/internal/selection"
	"odradek/core/base/units"
	"odradek/core/kafka"
)

func describeCommand(k *connection.Connector) *cobra.Command {
	command := &cobra.Command{
		Use:   "describe TOPIC... [flags]",
		Short: "Show partitions, replicas, offsets, sizes and settings",
		Long: `Show a topic's partitions, replicas, offsets, sizes and settings.

The size is that on the leader's disk. For a tiered topic, the table and --json add the first
offset on that disk, the size in remote storage, and the total, which counts each record once.

Piped output is tab-separated: topic, partition, leader, leader epoch, replicas, in-sync replicas
(ISR), earliest offset, latest offset, bytes.`,
		Example: cli.Examples(
			"odradek topics describe orders",
			"odradek topics describe orders --json",
		),
	}
	all := command.Flags().BoolP("all", "a", false, "describe all topics, including internal topics")
	asJSON := cli.JSONFlag(command)
	command.RunE = func(command *cobra.Command, names []string) error {
		if *all == (len(names) > 0) {
			return cli.Usagef("specify either topic names or --all: %s", command.UseLine())
		}
		return k.WithClients(command, func(ctx context.Context, cl *kgo.Client, adm *kadm.Client) error {
			_, details, err := selection.Topics(ctx, adm, names...)
			if err != nil {
				return err
			}
			var additions admin.Additions
			if k.Console.OutTerminal && !*asJSON {
				additions = admin.ReadAdditions(ctx, admin.AnyBroker(cl), details...)
			}
			for i, d := range details {
				rows := describePartitions(ctx, k.Console, cl, d)
				if !k.Console.OutTerminal && !*asJSON {
					rows.Drop(tieredColumns...) // scripts rely on fixed piped columns
				}
				if k.Console.OutTerminal && !*asJSON {
					if i > 0 {
						fmt.Fprintln(k.Console.Out)
					}
					settings := overriddenSettings(ctx, adm, d.Topic)
					fmt.Fprintf(k.Console.Out, "%s\n\n", topicHeader(d, additions, settings))
				}
				if err := k.Console.Print(rows, *asJSON); err != nil {
					return err
				}
			}
			return nil
		})
	}
	return command
}

// topicHeader returns the text printed above the partition table on a terminal.
func topicHeader(d kadm.TopicDetail, additions admin.Additions, settings []string) string {
	head := fmt.Sprintf("%s: %s, %s each, id %s", d.Topic,
		units.Plural(int64(len(d.Partitions)), "partition"),
		units.Plural(int64(additions.ReplicationFactor(d)), "replica"), kafka.TopicID(d.ID))
	if len(settings) > 0 {
		head += "\n" + strings.Join(settings, "\n")
	}
	return head
}

// overriddenSettings returns the topic-level overrides as NAME=VALUE.
func overriddenSettings(ctx context.Context, adm *kadm.Client, topic string) []string {
	described, err := adm.DescribeTopicConfigs(ctx, topic)
	if err != nil {
		return nil
	}
	var out []string
	for _, resource := range described {
		for _, config := range resource.Configs {
			if config.Source == kmsg.ConfigSourceDynamicTopicConfig {
				out = append(out, "  "+cli.Escape(config.Key+"="+config.MaybeValue()))
			}
		}
	}
	return out
}

var tieredColumns = []string{"remote size", "total size", "local start"}

// describePartitions builds the partition table. Unavailable offsets and sizes are omitted, so that
// the command still works when a partition has no leader.
func describePartitions(
	ctx context.Context, c *cli.Console, client *kgo.Client, d kadm.TopicDetail,
) *cli.Table {
	adm := kadm.NewClient(client)
	earliest, _ := adm.ListStartOffsets(ctx, d.Topic)
	latest, err := adm.ListEndOffsets(ctx, d.Topic)
	set := kadm.TopicsSet{}
	set.Add(d.Topic, d.Partitions.Numbers()...)
	dirs, _ := admin.DescribeLogDirs(ctx, client, set)
	var localStarts kadm.ListedOffsets
	if dirs.HasTiers() {
		localStarts, _ = adm.ListLocalLogStartOffsets(ctx, d.Topic)
	}
	rows := &cli.Table{Columns: []string{
		"topic", "partition", "leader", "epoch", "replicas", "in sync", "earliest", "latest", "size",
	}}
	rows.Columns = append(rows.Columns, tieredColumns...)
	for _, p := range d.Partitions.Sorted() {
		if admin.ListedOffset(latest, d.Topic, p.Partition) < 0 {
			cause := cmp.Or(latest[d.Topic][p.Partition].Err, p.Err, err, admin.ErrMissingResult)
			fmt.Fprintf(c.Err, "warning: the end offset of %s partition %d is unknown: %s\n", d.Topic,
				p.Partition, clierr.Message(cause))
		}
		local, remote, total := leaderSizes(dirs, p)
		rows.Add(d.Topic, p.Partition, p.Leader, p.LeaderEpoch, p.Replicas, p.ISR,
			cli.NonNegative(admin.ListedOffset(earliest, d.Topic, p.Partition)),
			cli.NonNegative(admin.ListedOffset(latest, d.Topic, p.Partition)), local,
			remote, total, cli.NonNegative(admin.ListedOffset(localStarts, d.Topic, p.Partition)))
	}
	if !dirs.HasTiers() {
		rows.Drop(tieredColumns...)
	}
	return rows
}

// leaderSizes returns the sizes that the leader reports. Each is nil if it is unknown.
func leaderSizes(dirs *admin.LogDirs, p kadm.PartitionDetail) (local, remote, total any) {
	for _, dir := range dirs.DescribedAllLogDirs[p.Leader] {
		if found, ok := dir.Topics.Lookup(p.Topic, p.Partition); ok && !found.IsFuture {
			if tiers := dirs.Tiers(found); tiers != nil && tiers.Remote >= 0 {
				remote, total = units.ByteSize(tiers.Remote), units.ByteSize(tiers.Total)
			}
			return units.ByteSize(found.Size), remote, total
		}
	}
	return nil, nil, nil
}
