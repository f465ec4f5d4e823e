package quotas

import (
	"encoding/json"
	"fmt"
	"math"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"

	"odradek/cmd/odradek/internal/clierr"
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
	}
}

// entityOf returns the entity selected by entityFlags.
func entityOf(command *cobra.Command, required bool) (entity kadm.ClientQuotaEntity, err error) {
	for _, f := range entityFlags {
		name := command.Flag(f.name).Value.String()
		switch {
		case !command.Flag(f.name).Changed:
		case name == "":
			return nil, clierr.Usagef("--%s must not be empty: specify a name, or '*' for the default",
				f.name)
		case f.kind == quota.IP && len(entity) > 0:
			return nil, clierr.Usagef("--ip cannot be combined with --user or --client")
		case name == defaultEntity:
			entity = append(entity, kadm.ClientQuotaEntityComponent{Type: f.kind})
		default:
			entity = append(entity, kadm.ClientQuotaEntityComponent{Type: f.kind, Name: &name})
		}
	}
	if required && len(entity) == 0 {
		return nil, clierr.Usagef("specify a quota entity: --user, --client or --ip")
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

// entityText formats an entity, for example "user alice, client *".
func entityText(entity kadm.ClientQuotaEntity) string {
	var parts []string
	for _, f := range entityFlags {
		if name := entityName(entity, f.kind); name != nil {
			parts = append(parts, fmt.Sprint(f.name, " ", name))
		}
	}
	return strings.Join(parts, ", ")
}

// quotaFlag defines the flag and value format of one quota type.
type quotaFlag struct {
	name string
	kind quota.Kind
	// units is sorted by descending size; suffix follows the unit.
	units         []quotaUnit
	suffix, usage string
}

type quotaUnit struct {
	name string
	size float64
}

var byteUnits = []quotaUnit{{"GiB", 1 << 30}, {"GB", 1e9}, {"MiB", 1 << 20}, {"MB", 1e6},
	{"KiB", 1 << 10}, {"kB", 1e3}, {"KB", 1e3}, {"B", 1}}

var quotaFlags = []quotaFlag{
	{"produce", quota.Produce, byteUnits, "/s", "producer byte `RATE`, such as 10MB/s or 512KiB/s"},
	{"fetch", quota.Fetch, byteUnits, "/s", "consumer byte `RATE`, such as 10MB/s or 512KiB/s"},
	{"request-time", quota.RequestTime, nil, "%", "request time as a `SHARE` of one core, such as " +
		"50%"},
	{"mutations", quota.Mutations, nil, "/s", "partition creation and deletion `RATE`, such as 5/s"},
	{"connections", quota.Connections, nil, "/s", "connection creation `RATE`, such as 20/s"},
}

// parse parses a quota value. The unit and suffix are optional.
func (f quotaFlag) parse(text string) (float64, error) {
	number, size := strings.TrimSuffix(text, f.suffix), 1.0
	for _, unit := range f.units {
		if rest, ok := strings.CutSuffix(number, unit.name); ok {
			number, size = rest, unit.size
			break
		}
	}
	value, err := strconv.ParseFloat(strings.TrimSpace(number), 64)
	if f.units != nil {
		value = math.Round(value * size)
	}
	if err != nil || !(value > 0) || math.IsInf(value, 0) {
		_, sample, _ := strings.Cut(f.usage, ", such as ")
		return 0, clierr.Usagef("--%s must be a positive value, such as %s, not %q", f.name, sample, text)
	}
	return value, nil
}

// format formats a value in the largest unit that divides it evenly.
func (f quotaFlag) format(value float64) string {
	for _, unit := range f.units {
		if math.Mod(value, unit.size) == 0 {
			return string(decimal(value/unit.size)) + unit.name + f.suffix
		}
	}
	return string(decimal(value)) + f.suffix
}

// valueIn returns the entity's value for this quota, or 0 if it is unset.
func (f quotaFlag) valueIn(q kadm.DescribedClientQuota) float64 {
	for _, v := range q.Values {
		if v.Key == f.kind.String() {
			return v.Value
		}
	}
	return 0
}

// decimal formats a number without an exponent.
func decimal(value float64) json.Number {
	return json.Number(strconv.FormatFloat(min(value, math.MaxFloat64), 'f', -1, 64))
}

// ParseByteRate parses a rate such as 10MB/s. Errors name the given flag.
func ParseByteRate(flag, text string) (float64, error) {
	f := quotaFlags[0]
	f.name = flag
	return f.parse(text)
}
