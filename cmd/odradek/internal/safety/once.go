package safety

import (
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"odradek/cmd/internal/cli"
)

// Once makes flags that select the object of a change reject a second, different value. By default
// the last value wins, so the command would succeed without changing the other objects.
func Once(command *cobra.Command, names ...string) {
	for _, name := range names {
		flag := command.Flags().Lookup(name)
		flag.Value = onceValue{flag.Value, flag}
	}
}

type onceValue struct {
	pflag.Value
	flag *pflag.Flag
}

// Set implements pflag.Value.
func (v onceValue) Set(text string) error {
	if v.flag.Changed && text != v.String() {
		return cli.Usagef("--%s takes one value; run the command once for each", v.flag.Name)
	}
	return v.Value.Set(text)
}
