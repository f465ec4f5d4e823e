package spellings

import (
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"odradek/cmd/internal/cli"
)

// delegation introduces a command for another user, which gets no flag but the address.
const delegation = "an administrator to run "

var suggestion = regexp.MustCompile("(" + delegation + ")?`odradek [^`\n]+`")

// connectionFlag is a connection flag that the user gave, in its canonical spelling.
type connectionFlag struct {
	*pflag.Flag
	words []string
}

// KeepConnection returns a function that adds the connection flags in args to each `odradek ...`
// in a message, so that the suggested command reaches the same server as command. The function is
// safe for concurrent use.
func KeepConnection(command *cobra.Command, args []string) func(message string) string {
	given := connectionFlags(command, args)
	address := slices.DeleteFunc(slices.Clone(given),
		func(f connectionFlag) bool { return !strings.HasPrefix(f.Name, "bootstrap") })
	var mutex sync.Mutex // cobra fills caches when it looks up a flag
	return func(message string) string {
		if len(given) == 0 || strings.HasPrefix(message, "{") { // shell quoting could break a JSON log
			return message
		}
		mutex.Lock()
		defer mutex.Unlock()
		return suggestion.ReplaceAllStringFunc(message, func(match string) string {
			lead, line, _ := strings.Cut(strings.TrimSuffix(match, "`"), "`")
			flags := given
			if lead == delegation {
				flags = address
			}
			return lead + "`" + addFlags(command.Root(), line, flags) + "`"
		})
	}
}

func connectionFlags(command *cobra.Command, args []string) (found []connectionFlag) {
	for _, given := range flagsIn(command, args) {
		flags := definitions(command, strings.TrimLeft(given.name, "-"))
		i := slices.IndexFunc(flags, func(f *pflag.Flag) bool { return cli.ServerOf(f) != "" })
		// In rpk's `user create`, --mechanism describes the new user.
		if i < 0 || path(command) == "users" && given.name == "--mechanism" {
			continue
		}
		words := []string{"--" + flags[i].Name}
		if flags[i].NoOptDefVal == "" {
			words = append(words, given.value)
		} else if given.value != "" {
			words[0] += "=" + given.value
		}
		found = append(found, connectionFlag{flags[i], words})
	}
	return found
}

// addFlags adds the flags that a command line lacks and that have the same meaning in it.
func addFlags(command *cobra.Command, line string, given []connectionFlag) string {
	own, _, _ := strings.Cut(line, " -- ")
	program, words := line[len(own):], strings.Fields(own)[1:]
	for len(words) > 0 && child(command, words[0]) != nil {
		command, words = child(command, words[0]), words[1:]
	}
	for _, flag := range given {
		server := cli.ServerOf(lookup(command, flag.Name))
		// Every profile has a cluster, but only some have a worker.
		applies := server == cli.ServerOf(flag.Flag) ||
			flag.Name == "profile" && server == cli.ClusterServer
		if applies && !slices.Contains(words, "--"+flag.Name) && !slices.Contains(words, "--help") {
			own += " " + cli.Quote(flag.words...)
		}
	}
	return own + program
}
