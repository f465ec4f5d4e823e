package topics

import (
	"context"
	"fmt"
	"slices"
	"strconv"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/client/admin"
	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/clierr"
)

const resourceHelp = `RESOURCE is one of:
  topic NAME
  group NAME            a consumer, share or streams group, which need not exist yet
  broker ID
  brokers               the default for all brokers
  broker-logger ID      the log level of a broker
  client-metrics NAME   a client telemetry subscription`

const resourceChoices = "topic NAME, group NAME, broker ID, brokers, broker-logger ID or " +
	"client-metrics NAME"

const brokerHint = "`odradek serve --settings` lists the settings of a broker"

// resourceKinds holds the resource types by name. hint is the remedy for INVALID_CONFIG.
var resourceKinds = map[string]struct {
	code kmsg.ConfigResourceType
	hint string
}{
	"topic":         {code: kmsg.ConfigResourceTypeTopic},
	"broker":        {kmsg.ConfigResourceTypeBroker, brokerHint},
	"brokers":       {kmsg.ConfigResourceTypeBroker, brokerHint},
	"broker-logger": {kmsg.ConfigResourceTypeBrokerLogger, "set root to DEBUG, INFO, WARN or ERROR"},
	"group": {kmsg.ConfigResourceTypeGroupConfig,
		"`odradek configs describe group NAME --all` lists the settings of a group"},
	"client-metrics": {kmsg.ConfigResourceTypeClientMetrics,
		"a subscription has the settings metrics, interval.ms and match"},
}

// resource identifies a config resource.
type resource struct {
	kind, name string
	broker     *int32 // set if name is a broker ID
}

// parseResource parses the resource at the start of args and returns the remaining arguments.
func parseResource(args []string) (r resource, rest []string, err error) {
	if len(args) == 0 {
		return r, nil, cli.Usagef("specify a resource: %s", resourceChoices)
	}
	r.kind = args[0]
	switch _, known := resourceKinds[r.kind]; {
	case !known:
		return r, nil, cli.Usagef("unknown resource type %q: use %s", r.kind, resourceChoices)
	case r.kind == "brokers":
		return r, args[1:], nil
	case len(args) == 1 && r.kind == "broker":
		return r, nil, cli.Usagef("missing broker ID: use broker ID, or brokers for the " +
			"cluster-wide default")
	case len(args) == 1 && r.kind == "broker-logger":
		return r, nil, cli.Usagef("missing broker ID: use broker-logger ID")
	case len(args) == 1:
		return r, nil, cli.Usagef("missing %s name: use %[1]s NAME", r.kind)
	case r.kind != "broker" && r.kind != "broker-logger":
		return resource{kind: r.kind, name: args[1]}, args[2:], nil
	}
	id, err := strconv.ParseInt(args[1], 10, 32)
	if err != nil || id < 0 {
		return r, nil,
			cli.Usagef("invalid broker ID %q: use a number listed by `odradek cluster describe`", args[1])
	}
	return resource{r.kind, fmt.Sprint(id), new(int32(id))}, args[2:], nil
}

func (r resource) String() string {
	if r.kind == "brokers" {
		return "all brokers"
	}
	return r.kind + " " + r.name
}

// checkBroker fails if the resource belongs to a broker that is not running.
func (r resource) checkBroker(ctx context.Context, client *kgo.Client) error {
	if r.broker == nil {
		return nil
	}
	id := *r.broker
	metadata, err := kadm.NewClient(client).BrokerMetadata(ctx)
	if err != nil {
		return clierr.Wrap("list brokers", err)
	}
	if !slices.Contains(metadata.Brokers.NodeIDs(), id) {
		if slices.Contains(admin.RegisteredBrokers(ctx, client).NodeIDs(), id) {
			return &cli.Error{Message: fmt.Sprintf("broker %d is registered, but down or fenced", id),
				Hint: "`odradek cluster health` shows the state of each broker"}
		}
		return &cli.Error{Message: fmt.Sprintf("broker %d does not exist", id),
			Hint: "`odradek cluster describe` shows the brokers"}
	}
	return nil
}
