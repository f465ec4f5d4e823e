package leaders

import (
	"context"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/cmd/odradek/internal/cli/cmdline"
	"odradek/cmd/odradek/internal/cli/connection"
	"odradek/cmd/odradek/internal/cli/console"
	"odradek/cmd/odradek/internal/cli/selection"
	"odradek/internal/admin"
)

func describeCommand(k *connection.Connector) *cobra.Command {
	command := &cobra.Command{
		Use:   "describe [--topic TOPIC[:PARTITIONS]] [flags]",
		Short: "Show the leader, ISR and eligible leader replicas of partitions",
		Long: `Show the leader of each partition, and the replicas that can replace it without data loss:
the ISR and the eligible leader replicas (ELR).

Piped output is tab-separated: topic, partition, leader, epoch, replicas, ISR, ELR, last known
ELR.`,
		Example: cmdline.Examples("odradek leaders describe --topic orders"),
		Args:    cmdline.Args(0, 0, "nothing"),
	}
	topics, asJSON := selection.TopicFlag(command), console.JSONFlag(command)
	command.RunE = func(command *cobra.Command, _ []string) error {
		selected, err := selection.ParseTopicFlags(*topics)
		if err != nil {
			return err
		}
		return k.WithClients(command, func(ctx context.Context, c *kgo.Client, adm *kadm.Client) error {
			if _, err := selection.Expand(ctx, adm, selected); err != nil {
				return err
			}
			all, err := admin.DescribeLeaders(ctx, c, selected)
			if err != nil {
				return err
			}
			rows := &console.Table{Empty: "no partitions", Columns: []string{
				"topic", "partition", "leader", "epoch", "replicas", "isr", "elr", "last known elr"}}
			// so that JSON has [], not null
			list := func(ids []int32) []int32 { return append([]int32{}, ids...) }
			for _, p := range all {
				rows.Add(p.Topic, p.Partition, console.NonNegative(int64(p.LeaderID)), p.LeaderEpoch,
					p.Replicas, list(p.ISR), list(p.EligibleLeaderReplicas), list(p.LastKnownELR))
			}
			return k.Console.Print(rows, *asJSON)
		})
	}
	return command
}
