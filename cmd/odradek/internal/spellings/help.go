package spellings

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// Help returns the text of `odradek help aliases` for a command tree.
func Help(root *cobra.Command) string {
	var out strings.Builder
	out.WriteString(`Names from Kafka's tools and rpk are accepted where they mean the same. Output and
defaults remain Odradek's. Any other known spelling fails, and prints the equivalent command.
Flags may come before or after the command, and "topics help" is the same as "help topics".
`)
	row := func(name, meaning string) { fmt.Fprintf(&out, "  %-24s %s\n", name, meaning) }

	out.WriteString("\nOther names of commands:\n")
	for _, at := range slices.Sorted(maps.Keys(commandAliases)) {
		row(strings.Replace(at, "*", "COMMAND", 1), strings.Join(commandAliases[at], ", "))
	}
	out.WriteString("\nCommands of rpk, and what they run:\n")
	for _, at := range slices.Sorted(maps.Keys(moved)) {
		row(at, moved[at])
	}
	out.WriteString("\nFlags, and what they mean:\n")
	for _, a := range flagAliases {
		meaning := "--" + a.flag
		if a.only != nil {
			meaning += ", in " + strings.Join(a.only, ", ")
		}
		if a.except != nil {
			meaning += ", except in " + strings.Join(a.except, ", ")
		}
		row("--"+a.alias, meaning)
	}
	for _, at := range ownSpellings {
		command, _, _ := root.Find(strings.Fields(at))
		fmt.Fprintf(&out, "\nFurther flags of %s:\n", at)
		command.Flags().VisitAll(func(f *pflag.Flag) {
			if f.Hidden {
				_, usage := pflag.UnquoteUsage(f)
				row("--"+f.Name, usage)
			}
		})
	}
	out.WriteString(`
produce takes the properties parse.key, key.separator and null.marker. consume takes print.key and
the like, key.separator and line.separator, and prints null as nothing. It also takes --offset
oldest or newest, --format json, and defaults for group.id, isolation.level and auto.offset.reset
from --consumer.config.

rpk's -k and -f mean something else here, so write "produce --key" and "consume --format".
"topic produce" and "topic consume" reject the flags that rpk reads differently.`)
	return out.String()
}
