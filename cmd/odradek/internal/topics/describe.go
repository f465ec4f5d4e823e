package topics

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/cmd/odradek/internal/clierr"
	"odradek/cmd/odradek/internal/cmdline"
	"odradek/cmd/odradek/internal/connection"
	"odradek/cmd/odradek/internal/console"
	"odradek/cmd/odradek/internal/selection"
	"odradek/core/kafka"
	"odradek/internal/app/admin"
	"odradek/internal/base/units"
)

func describeCommand(k *connection.Connector) *cobra.Command {
	command := &cobra.Command{
		Use:   "describe TOPIC... [flags]",
		Short: "Show partitions, replicas, offsets, sizes and settings",
		Long: `Show a topic's partitions, replicas, offsets, sizes and settings.

Piped output is tab-separated: topic, partition, leader, leader epoch, replicas, in-sync replicas
(ISR), earliest offset, latest offset, bytes.`,
		Example: cmdline.Examples(
			"odradek topics describe orders",
			"odradek topics describe orders --json",
		),
	}
	all := command.Flags().BoolP("all", "a", false, "describe all topics, including internal topics")
	asJSON := console.JSONFlag(command)
	command.RunE = func(command *cobra.Command, names []string) error {
		if *all == (len(names) > 0) {
			return clierr.Usagef("specify either topic names or --all: %s", command.UseLine())
		}
		return k.WithAdmin(command, func(ctx context.Context, adm *kadm.Client) error {
			_, details, err := selection.Topics(ctx, adm, names...)
			if err != nil {
				return err
			}
			for i, d := range details {
				rows := describePartitions(ctx, k.Console, adm, d)
				if k.Console.OutTerminal && !*asJSON {
					if i > 0 {
						fmt.Fprintln(k.Console.Out)
					}
					settings := overriddenSettings(ctx, adm, d.Topic)
					fmt.Fprintf(k.Console.Out, "%s\n\n", topicHeader(d, settings))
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
func topicHeader(d kadm.TopicDetail, settings []string) string {
	head := fmt.Sprintf("%s: %s, %s each, id %s", d.Topic,
		units.Plural(int64(len(d.Partitions)), "partition"),
		units.Plural(int64(d.Partitions.NumReplicas()), "replica"), kafka.TopicID(d.ID))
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
				out = append(out, "  "+console.Escape(config.Key+"="+config.MaybeValue()))
			}
		}
	}
	return out
}

// describePartitions builds the partition table. Unavailable offsets and sizes are omitted, so that
// the command still works when a partition has no leader.
func describePartitions(
	ctx context.Context, c *console.Console, adm *kadm.Client, d kadm.TopicDetail,
) *console.Table {
	earliest, _ := adm.ListStartOffsets(ctx, d.Topic)
	latest, err := adm.ListEndOffsets(ctx, d.Topic)
	set := kadm.TopicsSet{}
	set.Add(d.Topic, d.Partitions.Numbers()...)
	dirs, _ := adm.DescribeAllLogDirs(ctx, set)
	rows := &console.Table{Columns: []string{
		"topic", "partition", "leader", "epoch", "replicas", "in sync", "earliest", "latest", "size",
	}}
	for _, p := range d.Partitions.Sorted() {
		if admin.ListedOffset(latest, d.Topic, p.Partition) < 0 {
			cause := cmp.Or(latest[d.Topic][p.Partition].Err, p.Err, err, admin.ErrMissingResult)
			fmt.Fprintf(c.Err, "warning: the end offset of %s partition %d is unknown: %s\n", d.Topic,
				p.Partition, clierr.Message(cause))
		}
		rows.Add(d.Topic, p.Partition, p.Leader, p.LeaderEpoch, p.Replicas, p.ISR,
			console.NonNegative(admin.ListedOffset(earliest, d.Topic, p.Partition)),
			console.NonNegative(admin.ListedOffset(latest, d.Topic, p.Partition)),
			leaderSize(dirs, p))
	}
	return rows
}

// leaderSize returns the size of the leader replica, or nil if it is unknown.
func leaderSize(dirs kadm.DescribedAllLogDirs, p kadm.PartitionDetail) any {
	for _, dir := range dirs[p.Leader] {
		if found, ok := dir.Topics.Lookup(p.Topic, p.Partition); ok && !found.IsFuture {
			return units.ByteSize(found.Size)
		}
	}
	return nil
}
