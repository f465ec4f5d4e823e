package main

import (
	"github.com/spf13/cobra"

	"odradek/cmd/internal/cli"
	"odradek/cmd/internal/scenarios"
	"odradek/cmd/internal/serve"
	"odradek/cmd/odradek/internal/bench"
	"odradek/cmd/odradek/internal/cluster"
	"odradek/cmd/odradek/internal/connect"
	"odradek/cmd/odradek/internal/connection"
	"odradek/cmd/odradek/internal/groups"
	"odradek/cmd/odradek/internal/jepsen"
	"odradek/cmd/odradek/internal/learn"
	"odradek/cmd/odradek/internal/migrate"
	"odradek/cmd/odradek/internal/records"
	"odradek/cmd/odradek/internal/schemas"
	"odradek/cmd/odradek/internal/security"
	"odradek/cmd/odradek/internal/servers"
	"odradek/cmd/odradek/internal/sim"
	"odradek/cmd/odradek/internal/simserve"
	"odradek/cmd/odradek/internal/spellings"
	"odradek/cmd/odradek/internal/storage"
	"odradek/cmd/odradek/internal/topics"
	"odradek/node/version"
)

// The groups of commands in the root's help.
const (
	groupBroker  = "broker"
	groupRecords = "records"
	groupInside  = "inside"
)

// Make the help list commands in registration order. This is done in init because cobra's sorting
// switch is global.
func init() { cobra.EnableCommandSorting = false }

// newRoot builds the command tree.
func newRoot(c *cli.Console) *cobra.Command {
	root := &cobra.Command{
		Use:   "odradek",
		Short: "A durable, Kafka-compatible log broker",
		Long: `Odradek is a durable, Kafka-compatible log broker, with tools that work
against any Kafka-compatible broker.

"odradek help connection" lists the flags that select a cluster and authenticate to it.
"odradek help previews" explains --dry-run, --yes and --force.
"odradek help aliases" lists the spellings of Kafka's tools and of rpk that also work.`,
		Example: cli.Examples(
			"odradek serve                                 # start a broker with data in ./odradek-data",
			"odradek topics create orders --partitions 3   # create a topic",
			"odradek produce orders --file orders.log      # each line of the file becomes a record",
			"odradek consume orders                        # read it back, then wait for more",
			"odradek consume orders --offset -10 | sort    # the last 10 records of each partition",
		),
		Version:       version.Current(),
		SilenceErrors: true,
		SilenceUsage:  true,
	}
	root.AddGroup(
		&cobra.Group{ID: groupBroker, Title: "Run"},
		&cobra.Group{ID: groupRecords, Title: "Topics and records"},
		&cobra.Group{ID: groupInside, Title: "Operations and testing"},
	)
	addCommands(root, c)
	cli.AcceptUnits(root)
	root.SetOut(c.Out)
	root.SetErr(c.Err)
	root.SetIn(c.In)
	spellings.Apply(root)
	addHelpTopics(root)
	root.SetFlagErrorFunc(spellings.FlagError)
	root.SetHelpFunc(cli.ShowHelp)
	root.SetHelpCommand(&cobra.Command{Hidden: true})
	root.CompletionOptions.HiddenDefaultCmd = true
	return root
}

// addCommands registers the commands.
func addCommands(root *cobra.Command, c *cli.Console) {
	cli.Group(root,
		inGroup(groupBroker, serve.Command(c, servers.NodeServers(c))),
		inGroup(groupBroker, serve.InitCommand(c)),
		inGroup(groupBroker, cluster.KubernetesCommand(c)),
		inGroup(groupBroker, servers.ConsoleCommand(c)),
		inGroup(groupBroker, servers.RegistryCommand(c)),
		inGroup(groupBroker, connection.ProfilesCommand(c)),
		inGroup(groupBroker, security.Command(c)),
		inGroup(groupBroker, security.UsersCommand(c)),
		inGroup(groupBroker, security.TokensCommand(c)),
		inGroup(groupBroker, security.ACLsCommand(c)),
		inGroup(groupRecords, topics.Command(c)),
		inGroup(groupRecords, records.ProduceCommand(c)),
		inGroup(groupRecords, records.ConsumeCommand(c)),
		inGroup(groupRecords, schemas.Command(c)),
		inGroup(groupRecords, topics.OffsetsCommand(c)),
		inGroup(groupRecords, groups.Command(c)),
		inGroup(groupRecords, groups.QueuesCommand(c)),
		inGroup(groupRecords, groups.StreamsCommand(c)),
		inGroup(groupRecords, connect.Command(c)),
		inGroup(groupRecords, records.TransactionsCommand(c)),
		inGroup(groupRecords, topics.ConfigsCommand(c)),
		inGroup(groupRecords, security.QuotasCommand(c)),
		inGroup(groupRecords, topics.DeleteRecordsCommand(c)),
		inGroup(groupInside, cluster.Command(c)),
		inGroup(groupInside, cluster.ReassignmentsCommand(c)),
		inGroup(groupInside, cluster.LeadersCommand(c)),
		inGroup(groupInside, cluster.VotersCommand(c)),
		inGroup(groupInside, cluster.FeaturesCommand(c)),
		inGroup(groupInside, migrate.Command(c)),
		inGroup(groupInside, storage.LogDirsCommand(c)),
		inGroup(groupInside, storage.RemoteCommand(c)),
		inGroup(groupInside, storage.DumpCommand(c)),
		inGroup(groupInside, learn.Command(c)),
		inGroup(groupInside, simCommand(c)),
		inGroup(groupInside, jepsen.Command(c)),
		inGroup(groupInside, bench.Command(c)),
		inGroup(groupInside, versionCommand(c)),
	)
}

// simCommand returns `odradek sim`, with the subcommands that package sim must not import.
func simCommand(c *cli.Console) *cobra.Command {
	program := scenarios.Program{Command: "odradek sim"}
	return sim.Command(c,
		scenarios.PlayCommand(c, program), scenarios.SweepCommand(c, program), simserve.ServeCommand(c))
}

func inGroup(id string, command *cobra.Command) *cobra.Command {
	command.GroupID = id
	return command
}
