package cluster

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/client/admin"
	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/connection"
	"odradek/cmd/odradek/internal/safety"
)

const updateOutputHelp = "\n\nPiped output is tab-separated: feature, previous level, new level."

func upgradeCommand(k *connection.Connector) *cobra.Command {
	return (&featureUpdate{Connector: k}).register(&cobra.Command{
		Use:   "upgrade FEATURE=LEVEL... [flags]",
		Short: "Raise feature levels",
		Long: `Raise feature levels, after confirmation. Every registered node must support them.
metadata.version also accepts a Kafka release, such as 4.1 or 4.1-IV1.

An upgrade can prevent a downgrade of Odradek or Apache Kafka.` + updateOutputHelp,
		Example: cli.Examples(
			"odradek features upgrade metadata.version=4.3 --dry-run",
			"odradek features upgrade share.version=1 streams.version=1 --yes",
		),
	})
}

func downgradeCommand(k *connection.Connector) *cobra.Command {
	return (&featureUpdate{Connector: k, downgrade: true}).register(&cobra.Command{
		Use:   "downgrade FEATURE=LEVEL... [flags]",
		Short: "Lower feature levels or disable features",
		Long: `Lower feature levels, after confirmation. Level 0 disables a feature. The controller
rejects a downgrade that could lose metadata.` + updateOutputHelp,
		Example: cli.Examples("odradek features downgrade share.version=0"),
	})
}

type featureUpdate struct {
	*connection.Connector
	downgrade bool
	asJSON    *bool
	levels    map[string]int16
}

func (o *featureUpdate) register(command *cobra.Command) *cobra.Command {
	command.Args = cli.Args(1, -1, "FEATURE=LEVEL")
	o.asJSON = cli.JSONFlag(command)
	guard := safety.New(command, o.Console)
	command.RunE = func(command *cobra.Command, args []string) error {
		o.levels = map[string]int16{}
		for _, arg := range args {
			name, text, _ := strings.Cut(arg, "=")
			level, ok := admin.ParseLevel(name, text)
			if !ok {
				return cli.Usagef("invalid feature level %q; examples: kraft.version=1, "+
					"metadata.version=4.3", arg)
			}
			if _, twice := o.levels[name]; twice {
				return cli.Usagef("%s is given twice", name)
			}
			o.levels[name] = level
		}
		return o.WithChange(command, guard, o.prepare)
	}
	return command
}

func (o *featureUpdate) prepare(ctx context.Context,
	client *kgo.Client) (c connection.Change, err error) {
	features, err := admin.DescribeFeatures(ctx, client)
	if err != nil {
		return c, err
	}
	rows := &cli.Table{Columns: []string{"feature", "from", "to"}}
	for _, name := range slices.Sorted(maps.Keys(o.levels)) {
		if err := o.check(name, features); err != nil {
			return c, err
		}
		if rows.Add(name, features[name].Level, o.levels[name]); features[name].Level != o.levels[name] {
			c.Effects = append(c.Effects, fmt.Sprintf("change %s from level %d to %d", name,
				features[name].Level, o.levels[name]))
			c.Risks = append(c.Risks, o.risk(name))
		} else if o.levels[name] == 0 && !o.downgrade {
			delete(o.levels, name) // already at level 0; Kafka would reject an upgrade to 0
		}
	}
	request := admin.FeatureUpdate{Levels: o.levels, Downgrade: o.downgrade, ValidateOnly: true}
	if err := request.Apply(ctx, client); err != nil {
		return c, err
	}
	c.Basis = features
	c.Preview = func() error { return o.Console.Print(rows, *o.asJSON) }
	c.Apply = func(ctx context.Context) error {
		request.ValidateOnly = false
		if err := request.Apply(ctx, client); err != nil {
			return err
		}
		return o.Console.Print(rows, *o.asJSON)
	}
	return c, nil
}

func (o *featureUpdate) check(name string, features map[string]admin.Feature) error {
	switch f, known := features[name]; {
	case !known:
		return &cli.Error{Message: fmt.Sprintf("the broker does not support the feature %q", name),
			Hint: "it supports " + strings.Join(slices.Sorted(maps.Keys(features)), ", ")}
	case o.downgrade && o.levels[name] > f.Level:
		return cli.Usagef("%s is at level %d: use `odradek features upgrade`", name, f.Level)
	case !o.downgrade && o.levels[name] < f.Level:
		return cli.Usagef("%s is at level %d: use `odradek features downgrade`", name, f.Level)
	}
	return nil
}

func (o *featureUpdate) risk(name string) string {
	if o.downgrade && name == "share.version" && o.levels[name] == 1 {
		return "Apache Kafka brokers will discard failed jobs instead of writing dead letters"
	}
	if o.downgrade {
		return fmt.Sprintf("clients that need %s above %d will fail", name, o.levels[name])
	}
	return fmt.Sprintf("%s=%d may be irreversible, and locks out versions that do not support it",
		name, o.levels[name])
}
