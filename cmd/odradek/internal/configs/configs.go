package configs

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/cmd/odradek/internal/clierr"
	"odradek/cmd/odradek/internal/cmdline"
	"odradek/cmd/odradek/internal/connection"
	"odradek/cmd/odradek/internal/console"
	"odradek/cmd/odradek/internal/selection"
	"odradek/core/order"
	"odradek/internal/admin"
)

// Command returns `odradek configs`.
func Command(c *console.Console) *cobra.Command {
	command := &cobra.Command{
		Use:   "configs",
		Short: "Show and change settings of topics and brokers",
		Example: cmdline.Examples(
			"odradek configs describe topic orders",
			"odradek configs describe broker 1 --all",
			"odradek configs alter topic orders retention.ms=3600000",
		),
	}
	k := connection.Register(c, command)
	return cmdline.Group(command, describeCommand(k), alterCommand(k))
}

// resource identifies a config resource.
type resource struct {
	kind    string // topic, broker, brokers or broker-logger
	topic   string
	brokers []int32 // empty for the cluster-wide default
}

// parseResource parses the resource at the start of args and returns the remaining arguments.
func parseResource(args []string) (resource, []string, error) {
	switch {
	case len(args) == 0:
		return resource{}, nil,
			clierr.Usagef("specify a resource: topic NAME, broker ID, or brokers")
	case args[0] == "brokers":
		return resource{kind: "brokers"}, args[1:], nil
	case args[0] != "topic" && args[0] != "broker" && args[0] != loggerKind:
		return resource{}, nil, clierr.Usagef("unknown resource type %q: use topic NAME, broker ID, or "+
			"brokers",
			args[0])
	case len(args) == 1 && args[0] == "broker":
		return resource{}, nil, clierr.Usagef("missing broker ID: use broker ID, or brokers for the " +
			"cluster-wide default")
	case len(args) == 1 && args[0] == loggerKind:
		return resource{}, nil, clierr.Usagef("missing broker ID: use broker-logger ID")
	case len(args) == 1:
		return resource{}, nil, clierr.Usagef("missing topic name: use topic NAME")
	case args[0] == "topic":
		return resource{kind: "topic", topic: args[1]}, args[2:], nil
	}
	id, err := strconv.ParseInt(args[1], 10, 32)
	if err != nil || id < 0 {
		return resource{}, nil,
			clierr.Usagef("invalid broker ID %q: use a number listed by `odradek cluster describe`", args[1])
	}
	return resource{kind: args[0], brokers: []int32{int32(id)}}, args[2:], nil
}

func (r resource) String() string {
	switch r.kind {
	case "topic":
		return "topic " + r.topic
	case "broker", loggerKind:
		return r.kind + " " + strconv.Itoa(int(r.brokers[0]))
	}
	return "all brokers"
}

func describeCommand(k *connection.Connector) *cobra.Command {
	var all bool
	command := &cobra.Command{
		Use:   "describe (topic NAME | broker ID | brokers | broker-logger ID) [FILTER] [flags]",
		Short: "Show the settings of a topic, a broker or all brokers",
		Long: `Show the overridden settings of a topic, a broker or all brokers, and the source of each.
With --all or a name filter, settings with default values are included.

Piped output is tab-separated: name, value, source.`,
		Example: cmdline.Examples(
			"odradek configs describe topic orders",
			"odradek configs describe topic orders retention   # names containing retention",
			"odradek configs describe broker 1 --all",
		),
	}
	asJSON := console.JSONFlag(command)
	command.Flags().BoolVarP(&all, "all", "a", false, "include settings with default values")
	command.RunE = func(command *cobra.Command, args []string) error {
		target, rest, err := parseResource(args)
		if err != nil {
			return err
		}
		if len(rest) > 1 {
			return clierr.Usagef("unexpected argument %q", rest[1])
		}
		part := strings.Join(rest, "")
		return k.WithClients(command,
			func(ctx context.Context, client *kgo.Client, adm *kadm.Client) error {
				configs, err := describeResource(ctx, client, adm, target)
				if err != nil {
					return err
				}
				rows := &console.Table{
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
	case kmsg.ConfigSourceDefaultConfig:
		return "default"
	}
	return strings.ToLower(source.String())
}

func describeResource(
	ctx context.Context, client *kgo.Client, adm *kadm.Client, target resource,
) ([]kadm.Config, error) {
	if len(target.brokers) > 0 {
		if err := brokerExists(ctx, client, target.brokers[0]); err != nil {
			return nil, err
		}
	}
	var responses kadm.ResourceConfigs
	var err error
	if target.kind == "topic" {
		if _, _, err := selection.Topics(ctx, adm, target.topic); err != nil {
			return nil, err
		}
		responses, err = adm.DescribeTopicConfigs(ctx, target.topic)
	} else if target.kind == loggerKind {
		responses, err = describeLogger(ctx, client, target.brokers[0])
	} else {
		responses, err = adm.DescribeBrokerConfigs(ctx, target.brokers...)
	}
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
	order.Sort(configs, func(a, b kadm.Config) int { return strings.Compare(a.Key, b.Key) })
	return configs, nil
}

func brokerExists(ctx context.Context, client *kgo.Client, id int32) error {
	metadata, err := kadm.NewClient(client).BrokerMetadata(ctx)
	if err != nil {
		return clierr.Wrap("list brokers", err)
	}
	if !slices.Contains(metadata.Brokers.NodeIDs(), id) {
		if slices.Contains(admin.RegisteredBrokers(ctx, client).NodeIDs(), id) {
			return &clierr.Error{Message: fmt.Sprintf("broker %d is registered, but down or fenced", id),
				Hint: "`odradek cluster health` shows the state of each broker"}
		}
		return &clierr.Error{Message: fmt.Sprintf("broker %d does not exist", id),
			Hint: "`odradek cluster describe` shows the brokers"}
	}
	return nil
}
