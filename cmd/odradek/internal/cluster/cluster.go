package cluster

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/client/admin"
	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/clierr"
	"odradek/cmd/odradek/internal/connection"
	"odradek/core/base/units"
)

// Command returns `odradek cluster`.
func Command(c *cli.Console) *cobra.Command {
	command := &cobra.Command{
		Use:   "cluster",
		Short: "Check cluster health, reassign partitions, or start a local cluster",
		Long: "Check cluster health, reassign partitions, remove nodes, or start a local " +
			"cluster.\nWithout a subcommand, this runs `odradek cluster health`.",
		Example: cli.Examples(
			"odradek cluster",
			"odradek cluster describe",
			"odradek cluster api-versions",
		),
	}
	command.Annotations = map[string]string{connection.StrictTimeout: "true"} // as for health
	k := connection.Register(c, command)
	cli.Group(command, describeCommand(k), healthCommand(k), waitCommand(k),
		versionsCommand(k), balanceCommand(k), drainCommand(k), healingCommand(k),
		removeCommand(k), recoverCommand(k), startCommand(c))
	unknown := command.RunE
	command.RunE = func(command *cobra.Command, args []string) error {
		if len(args) > 0 {
			return unknown(command, args)
		}
		return runHealth(k, command, false)
	}
	return command
}

func describeCommand(k *connection.Connector) *cobra.Command {
	command := &cobra.Command{
		Use:   "describe [flags]",
		Short: "Show the cluster ID, controller and brokers",
		Long: `Show the cluster ID and the brokers, and mark the leader of the controller quorum. No
broker is marked if the leader is a dedicated controller or is unknown. Finding it needs Describe on
the cluster.

Piped output is tab-separated: ID, host, port, rack, controller (true or false).`,
		Example: cli.Examples(
			"odradek cluster describe",
			"odradek cluster describe --bootstrap broker1:9092,broker2:9092 --json",
		),
		Args: cli.Args(0, 0, "nothing"),
	}
	asJSON := cli.JSONFlag(command)
	command.RunE = func(command *cobra.Command, _ []string) error {
		return k.WithClients(command, func(ctx context.Context, client *kgo.Client,
			adm *kadm.Client) error {
			metadata, err := adm.BrokerMetadata(ctx)
			if err != nil {
				return clierr.Wrap("fetch cluster metadata", err)
			}
			ctx, cancel := context.WithTimeout(ctx, probeTimeout)
			defer cancel()
			active := admin.ActiveController(ctx, admin.AnyBroker(client), metadata.Controller)
			rows := &cli.Table{Columns: []string{"id", "host", "port", "rack", "controller"}}
			for _, b := range metadata.Brokers {
				var rack any
				if b.Rack != nil {
					rack = *b.Rack
				}
				rows.Add(b.NodeID, b.Host, b.Port, rack, b.NodeID == active)
			}
			if k.Console.OutTerminal && !*asJSON {
				fmt.Fprintf(k.Console.Out, "cluster %s, %s\n\n", metadata.Cluster,
					units.Plural(int64(len(metadata.Brokers)), "broker"))
			}
			return k.Console.Print(rows, *asJSON)
		})
	}
	return command
}

func versionsCommand(k *connection.Connector) *cobra.Command {
	command := &cobra.Command{
		Use:   "api-versions [flags]",
		Short: "Show the API versions that each broker supports",
		Long: `Show the API versions that each broker supports.

Piped output is tab-separated: broker, key, API, minimum version, maximum version.`,
		Example: cli.Examples(
			"odradek cluster api-versions",
			"odradek cluster api-versions --json | grep Fetch",
		),
		Args: cli.Args(0, 0, "nothing"),
	}
	asJSON := cli.JSONFlag(command)
	command.RunE = func(command *cobra.Command, _ []string) error {
		return k.WithAdmin(command, func(ctx context.Context, adm *kadm.Client) error {
			brokers, err := adm.ApiVersions(ctx)
			if err != nil {
				return clierr.Wrap("fetch API versions", err)
			}
			rows := &cli.Table{Columns: []string{"broker", "key", "api", "min", "max"}}
			for _, b := range brokers.Sorted() {
				if b.Err != nil {
					return clierr.Wrap(fmt.Sprintf("fetch the API versions of broker %d", b.NodeID), b.Err)
				}
				b.EachKeySorted(func(key, lowest, highest int16) {
					rows.Add(b.NodeID, key, kmsg.NameForKey(key), lowest, highest)
				})
			}
			return k.Console.Print(rows, *asJSON)
		})
	}
	return command
}
