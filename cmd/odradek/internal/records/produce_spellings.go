package records

import (
	"cmp"

	"github.com/spf13/cobra"

	"odradek/cmd/internal/cli"
)

// registerSpellings adds the flags of kafka-console-producer.sh and rpk.
func (o *produce) registerSpellings(command *cobra.Command) {
	toolTopic(command, &o.topic, "the topic to write to")
	o.properties.Register(command.Flags(), "reader-property")
}

// applyProperties translates --property to the command's own options.
func (o *produce) applyProperties() error {
	parseKey, separator := false, ""
	err := o.properties.Parse(map[string]any{
		"parse.key": &parseKey, "key.separator": &separator, "null.marker": &o.null})
	if parseKey {
		o.separator = cmp.Or(separator, o.separator, `\t`)
	} else if err == nil && separator != "" {
		return cli.Usagef("--property key.separator requires --property parse.key=true")
	}
	return err
}
