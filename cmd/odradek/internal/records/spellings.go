package records

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"odradek/cmd/internal/cli"
)

// produce and consume accept the flags of Kafka's console tools and of rpk. The help only names
// these flags. Plain aliases are in package spellings.

// toolTopic makes a command take one topic, either as its argument or with --topic.
func toolTopic(command *cobra.Command, topic *string, description string) {
	flagged := command.Flags().StringArrayP("topic", "t", nil, description)
	command.Flags().Lookup("topic").Hidden = true
	command.Args = func(command *cobra.Command, args []string) error {
		args = slices.Concat(*flagged, args)
		if err := cli.Args(1, 1, description)(command, args); err != nil {
			return err
		}
		*topic = args[0]
		return nil
	}
}

// toolProperties holds the NAME=VALUE pairs of --property.
type toolProperties []string

// Register adds --property and its newer name.
func (p *toolProperties) Register(flags *pflag.FlagSet, newName string) {
	for _, name := range []string{"property", newName} {
		flags.Func(name, "a property of Kafka's console tool", func(pair string) error {
			*p = append(*p, pair)
			return nil
		})
		flags.Lookup(name).Hidden = true
	}
}

// Parse stores each property in its target, a *string or *bool, and rejects one without a target.
func (p toolProperties) Parse(targets map[string]any) (err error) {
	for _, pair := range p {
		name, value, _ := strings.Cut(pair, "=")
		switch target := targets[name].(type) {
		case *string:
			*target = value
		case *bool:
			if *target, err = strconv.ParseBool(value); err != nil {
				return cli.Usagef("--property %s must be true or false, not %q", name, value)
			}
		default:
			return cli.Usagef("--property %q is not supported; supported properties: %s", name,
				strings.Join(slices.Sorted(maps.Keys(targets)), ", "))
		}
	}
	return nil
}
