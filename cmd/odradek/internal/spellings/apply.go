package spellings

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// Apply adds the aliases of commands and flags to a complete command tree.
func Apply(command *cobra.Command) {
	aliasFlags(command, path(command))
	for _, sub := range command.Commands() {
		for _, alias := range slices.Concat(commandAliases[path(sub)], commandAliases["* "+sub.Name()]) {
			if child(command, alias) == nil {
				sub.Aliases = append(sub.Aliases, alias)
			}
		}
		Apply(sub)
	}
}

func aliasFlags(command *cobra.Command, at string) {
	names := map[string]string{}
	for _, a := range flagAliases {
		applies := (a.only == nil || slices.Contains(a.only, at)) && !slices.Contains(a.except, at)
		if applies && lookup(command, a.flag) != nil && lookup(command, a.alias) == nil {
			names[a.alias] = a.flag
		}
	}
	if len(names) == 0 {
		return
	}
	own := command.Flags().GetNormalizeFunc()
	command.Flags().SetNormalizeFunc(func(flags *pflag.FlagSet, name string) pflag.NormalizedName {
		if canonical, ok := names[name]; ok {
			name = canonical
		}
		return own(flags, name)
	})
}

// path returns the key in the tables for a command, followed by words.
func path(command *cobra.Command, words ...string) string {
	return strings.Join(append(strings.Fields(command.CommandPath())[1:], words...), " ")
}

// child returns the subcommand with a name or alias, or nil.
func child(command *cobra.Command, name string) *cobra.Command {
	for _, sub := range command.Commands() {
		if sub.Name() == name || sub.HasAlias(name) {
			return sub
		}
	}
	return nil
}

// lookup returns a command's own or inherited flag by its name, alias or shorthand, or nil.
// It avoids Command.Flag, which merges all inherited flags on each call.
func lookup(command *cobra.Command, name string) *pflag.Flag {
	flags, find := command.Flags(), (*pflag.FlagSet).ShorthandLookup
	if len(name) != 1 {
		name = string(flags.GetNormalizeFunc()(flags, name))
		find = (*pflag.FlagSet).Lookup
	}
	flag := find(flags, name)
	for ; flag == nil && command != nil; command = command.Parent() {
		flag = find(command.PersistentFlags(), name)
	}
	return flag
}
