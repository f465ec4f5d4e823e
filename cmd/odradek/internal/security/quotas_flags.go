package security

import (
	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"

	"odradek/client/admin"
	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/safety"
	"odradek/core/quota"
)

// defaultEntity is the command-line name of the default user, client ID or IP address.
const defaultEntity = "*"

// entityFlags are the flags that select a quota entity.
var entityFlags = []struct{ name, kind, usage string }{
	{"user", quota.User, "the user's `NAME`, or '*' for the default"},
	{"client", quota.ClientID, "the client `ID`, or '*' for the default"},
	{"ip", quota.IP, "the IP `ADDRESS`, or '*' for the default"},
}

func addEntityFlags(command *cobra.Command) {
	for _, f := range entityFlags {
		command.Flags().String(f.name, "", f.usage)
		safety.Once(command, f.name)
	}
}

// entityOf returns the entity selected by entityFlags.
func entityOf(command *cobra.Command, required bool) (entity kadm.ClientQuotaEntity, err error) {
	for _, f := range entityFlags {
		name := command.Flag(f.name).Value.String()
		switch {
		case !command.Flag(f.name).Changed:
		case name == "":
			return nil, cli.Usagef("--%s must not be empty: specify a name, or '*' for the default",
				f.name)
		case f.kind == quota.IP && len(entity) > 0:
			return nil, cli.Usagef("--ip cannot be combined with --user or --client")
		case name == defaultEntity:
			entity = append(entity, kadm.ClientQuotaEntityComponent{Type: f.kind})
		default:
			entity = append(entity, kadm.ClientQuotaEntityComponent{Type: f.kind, Name: &name})
		}
	}
	if required && len(entity) == 0 {
		return nil, cli.Usagef("specify a quota entity: --user, --client or --ip")
	}
	return entity, nil
}

// entityName returns the name of the entity's component of the given kind, or nil.
func entityName(entity kadm.ClientQuotaEntity, kind string) any {
	for _, part := range entity {
		switch {
		case part.Type != kind:
		case part.Name == nil:
			return defaultEntity
		default:
			return *part.Name
		}
	}
	return nil
}

// quotaFlag defines the flag of one quota type.
type quotaFlag struct {
	name  string
	kind  quota.Kind
	usage string
}

var quotaFlags = []quotaFlag{
	{"produce", quota.Produce, "producer byte `RATE`, such as 10MB/s or 512KiB/s"},
	{"fetch", quota.Fetch, "consumer byte `RATE`, such as 10MB/s or 512KiB/s"},
	{"request-time", quota.RequestTime, "request time as a `SHARE` of one core, such as 50%"},
	{"mutations", quota.Mutations, "partition creation and deletion `RATE`, such as 5/s"},
	{"connections", quota.Connections, "connection creation `RATE`, such as 20/s"},
}

// parse parses a quota value. The unit and suffix are optional.
func (f quotaFlag) parse(text string) (float64, error) {
	value, err := admin.ParseQuota(f.kind, text)
	if err != nil {
		return 0, cli.Usagef("--%s: %v", f.name, err)
	}
	return value, nil
}

// ParseByteRate parses a rate such as 10MB/s. Errors name the given flag.
func ParseByteRate(flag, text string) (float64, error) {
	f := quotaFlags[0]
	f.name = flag
	return f.parse(text)
}
