package cluster

import (
	"slices"

	"github.com/spf13/cobra"

	"odradek/client/admin/selfheal"
	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/connection"
	"odradek/cmd/odradek/internal/safety"
	"odradek/core/kafka"
)

func excludeCommand(k *connection.Connector) *cobra.Command {
	command := &cobra.Command{
		Use:   "exclude (--broker ID | --topic TOPIC) [flags]",
		Short: "Keep new replicas off a broker, or keep a topic in place",
		Long: `An excluded broker keeps its replicas and receives no others. New topics use it only if the
other brokers are too few. "odradek cluster drain" excludes its broker only until the next
"odradek cluster balance".

Neither the controller nor "odradek cluster balance" moves an excluded topic, even to replace a lost
replica. A prefix that ends in * also covers future topics.`,
		Example: cli.Examples(
			"odradek cluster healing exclude --broker 3",
			"odradek cluster healing exclude --topic 'logs-*'",
		),
	}
	return selecting(k, command, (*selfheal.Healer).ExcludeBrokers, (*selfheal.Healer).ExcludeTopics)
}

func includeCommand(k *connection.Connector) *cobra.Command {
	command := &cobra.Command{
		Use:   "include (--broker ID | --topic TOPIC) [flags]",
		Short: "Undo the exclusion of a broker or topic",
		Long: `Undo an exclusion, including that of a drained broker. "odradek cluster healing" lists the
exclusions.`,
		Example: cli.Examples(
			"odradek cluster healing include --broker 3",
			"odradek cluster healing include --topic 'logs-*'",
		),
	}
	return selecting(k, command, (*selfheal.Healer).IncludeBrokers, (*selfheal.Healer).IncludeTopics)
}

// selecting completes a command that changes either brokers or topics.
func selecting(k *connection.Connector, command *cobra.Command,
	onBrokers healerOperation[[]kafka.BrokerID], onTopics healerOperation[[]string]) *cobra.Command {
	flags := command.Flags()
	brokers := flags.StringSlice("broker", nil, "the node `ID` of a broker; repeatable")
	topics := flags.StringSlice("topic", nil, "a `TOPIC`, or a prefix followed by *; repeatable")
	guard := safety.New(command, k.Console)
	command.Args = cli.Args(0, 0, "nothing")
	command.RunE = func(command *cobra.Command, _ []string) error {
		ids, err := cli.ParseNodeIDs(*brokers)
		switch {
		case err != nil:
			return err
		case (len(ids) == 0) == (len(*topics) == 0):
			return cli.Usagef("specify either --broker or --topic")
		case len(ids) > 0:
			slices.Sort(ids)
			return runHealingChange(k, command, guard, withArgument(onBrokers, slices.Compact(ids)))
		}
		slices.Sort(*topics)
		return runHealingChange(k, command, guard, withArgument(onTopics, slices.Compact(*topics)))
	}
	return command
}

func unpinCommand(k *connection.Connector) *cobra.Command {
	command := &cobra.Command{
		Use:   "unpin [TOPIC...] [flags]",
		Short: "Let the controller move partitions that you have placed",
		Long: `A partition is pinned when you choose its replicas or directories, or cancel one of the
controller's moves. Unpin the partitions of the given topics, or of all topics.
"odradek cluster balance" and "odradek cluster drain" pin nothing.`,
		Example: cli.Examples("odradek cluster healing unpin orders"),
		Args:    cli.Args(0, -1, "topics"),
	}
	guard := safety.New(command, k.Console)
	command.RunE = func(command *cobra.Command, topics []string) error {
		return runHealingChange(k, command, guard, withArgument((*selfheal.Healer).Unpin, topics))
	}
	return command
}
