package topics

import (
	"context"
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
)

// ConfigsCommand returns `odradek configs`.
func ConfigsCommand(c *cli.Console) *cobra.Command {
	command := &cobra.Command{
		Use:   "configs",
		Short: "Show and change settings of topics, groups and brokers",
		Example: cli.Examples(
			"odradek configs describe topic orders",
			"odradek configs describe broker 1 --all",
			"odradek configs alter topic orders retention.ms=3600000",
		),
	}
	k := connection.Register(c, command)
	return cli.Group(command, configsDescribeCommand(k), configsAlterCommand(k))
}

func configsDescribeCommand(k *connection.Connector) *cobra.Command {
	var all bool
	command := &cobra.Command{
		Use:   "describe RESOURCE [FILTER] [flags]",
		Short: "Show the settings of a topic, group, broker or other resource",
		Long: `Show the overridden settings of a resource, and the source of each.
With --all or a name filter, settings with default values are included.

` + resourceHelp + `

Piped output is tab-separated: name, value, source.`,
		Example: cli.Examples(
			"odradek configs describe topic orders",
			"odradek configs describe topic orders retention   # names containing retention",
			"odradek configs describe broker 1 --all",
		),
	}
	asJSON := cli.JSONFlag(command)
	command.Flags().BoolVarP(&all, "all", "a", false, "include settings with default values")
	command.RunE = func(command *cobra.Command, args []string) error {
		target, rest, err := parseResource(args)
		if err != nil {
			return err
		}
		if len(rest) > 1 {
			return cli.Usagef("unexpected argument %q", rest[1])
		}
		part := strings.Join(rest, "")
		return k.WithClients(command,
			func(ctx context.Context, client *kgo.Client, adm *kadm.Client) error {
				configs, err := describeResource(ctx, client, adm, target)
				if err != nil {
					return err
				}
				rows := &cli.Table{
					Columns: []string{"name", "value", "source"},
					Empty:   "no overridden settings; --all shows the defaults",
				}
				for _, config := range configs {
					own := config.Source != kmsg.ConfigSourceDefaultConfig
					if (own || all || part != "") && strings.Contains(config.Key, part) {
						rows.Add(config.Key, settingValue(config), sourceName(config.Source))
					}
				}
				return k.Console.Print(rows, *asJSON)
			})
	}
	return command
}

func settingValue(config kadm.Config) any {
	if config.Sensitive {
		return "(hidden)"
	}
	if config.Value == nil {
		return nil
	}
	return *config.Value
}

// sourceName returns the value of the source column. Scripts depend on these strings.
func sourceName(source kmsg.ConfigSource) string {
	switch source {
	case kmsg.ConfigSourceDynamicTopicConfig:
		return "topic"
	case kmsg.ConfigSourceDynamicBrokerConfig:
		return "broker, changed while running"
	case kmsg.ConfigSourceDynamicDefaultBrokerConfig:
		return "all brokers, changed while running"
	case kmsg.ConfigSourceStaticBrokerConfig:
		return "broker, at its start"
	case kmsg.ConfigSourceDynamicBrokerLoggerConfig:
		return "broker, until it restarts"
	case kmsg.ConfigSourceGroupConfig:
		return "group"
	case kmsg.ConfigSourceClientMetricsConfig:
		return "client-metrics"
	case kmsg.ConfigSourceDefaultConfig:
		return "default"
	}
	return strings.ToLower(source.String())
}

func describeResource(
	ctx context.Context, client *kgo.Client, adm *kadm.Client, target resource,
) ([]kadm.Config, error) {
	if err := target.checkBroker(ctx, client); err != nil {
		return nil, err
	}
	if target.kind == "topic" {
		if _, _, err := selection.Topics(ctx, adm, target.name); err != nil {
			return nil, err
		}
	}
	responses, err := admin.DescribeConfigs(ctx, client, resourceKinds[target.kind].code, target.name)
	if err != nil {
		return nil, clierr.Wrap("describe the settings of "+target.String(), err)
	}
	var configs []kadm.Config
	for _, response := range responses {
		if response.Err != nil {
			return nil, clierr.WrapResponse("describe the settings of "+target.String(), response.Err,
				response.ErrMessage)
		}
		configs = append(configs, response.Configs...)
	}
	return configs, nil
}
