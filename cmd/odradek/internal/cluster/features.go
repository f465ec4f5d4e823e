package cluster

import (
	"context"
	"maps"
	"slices"

	"github.com/spf13/cobra"

	"odradek/client/admin"
	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/connection"
)

// FeaturesCommand returns `odradek features`.
func FeaturesCommand(c *cli.Console) *cobra.Command {
	command := &cobra.Command{
		Use:   "features",
		Short: "Show and change the cluster's feature levels",
		Example: cli.Examples(
			"odradek features describe",
			"odradek features upgrade kraft.version=1",
		),
	}
	k := connection.Register(c, command)
	return cli.Group(command, featuresDescribeCommand(k), upgradeCommand(k), downgradeCommand(k))
}

func featuresDescribeCommand(k *connection.Connector) *cobra.Command {
	command := &cobra.Command{
		Use:     "describe [flags]",
		Aliases: []string{"list"},
		Short:   "Show the finalized and supported feature levels",
		Long: `Show the finalized level of each feature, and the range that the bootstrap broker supports.
Level 0 means disabled.

Piped output is tab-separated: feature, level, minimum, maximum, Kafka release of the level.`,
		Example: cli.Examples("odradek features describe", "odradek features describe --json"),
		Args:    cli.Args(0, 0, "nothing"),
	}
	asJSON := cli.JSONFlag(command)
	command.RunE = func(command *cobra.Command, _ []string) error {
		client, err := k.FirstResponding(command.Context())
		if err != nil {
			return err
		}
		defer client.Close()
		ctx, cancel := context.WithTimeout(command.Context(), k.Timeout)
		defer cancel()
		features, err := admin.DescribeFeatures(ctx, client.SeedBrokers()[0])
		if err != nil {
			return err
		}
		rows := &cli.Table{Columns: []string{"feature", "level", "min", "max", "release"},
			Empty: "the cluster has no feature levels"}
		for _, name := range slices.Sorted(maps.Keys(features)) {
			f := features[name]
			rows.Add(name, f.Level, f.Min, f.Max, admin.LevelName(name, f.Level))
		}
		return k.Console.Print(rows, *asJSON)
	}
	return command
}
