package cluster

import (
	"context"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/client/admin"
	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/connection"
	"odradek/cmd/odradek/internal/selection"
)

func leadersDescribeCommand(k *connection.Connector) *cobra.Command {
	command := &cobra.Command{
		Use:   "describe [--topic TOPIC[:PARTITIONS]] [flags]",
		Short: "Show the leader, ISR and eligible leader replicas of partitions",
		Long: `Show the leader of each partition, and the replicas that can replace it without data loss:
the ISR and the eligible leader replicas (ELR).

Piped output is tab-separated: topic, partition, leader, epoch, replicas, ISR, ELR, last known
ELR.`,
		Example: cli.Examples("odradek leaders describe --topic orders"),
		Args:    cli.Args(0, 0, "nothing"),
	}
	topics, asJSON := selection.TopicFlag(command), cli.JSONFlag(command)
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
			rows := &cli.Table{Empty: "no partitions", Columns: []string{
				"topic", "partition", "leader", "epoch", "replicas", "isr", "elr", "last known elr"}}
			// so that JSON has [], not null
			list := func(ids []int32) []int32 { return append([]int32{}, ids...) }
			for _, p := range all {
				rows.Add(p.Topic, p.Partition, cli.NonNegative(int64(p.LeaderID)), p.LeaderEpoch,
					p.Replicas, list(p.ISR), list(p.EligibleLeaderReplicas), list(p.LastKnownELR))
			}
			return k.Console.Print(rows, *asJSON)
		})
	}
	return command
}
