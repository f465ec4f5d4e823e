package scenarios

import (
	"github.com/spf13/cobra"

	"odradek/cmd/internal/cli"
)

const playHelp = `Run a scenario, and print its story. A scenario is a text file that describes a
cluster, its clients, what happens to them and what you expect. The production broker runs it in the
simulator, with no other faults. The same file and seed always give the same run. FILE may be - for
standard input.

  nodes 3
  topic orders replicas=3
  producer alice acks=1
  isolate leader:orders-0
  produce alice orders a
  wait leader orders-0 != broker-1
  expect lost == 1

docs/lab/scenarios.md introduces the language, and docs/reference/scenarios.md lists all of it.

The whole file is validated before it runs. The story's times are simulated, and count from the
first boot. In a log, [epoch 0] precedes the records of a leader epoch, and x@7 gives a record's
offset after a gap.

--set replaces a param, nodes, latency, an option of the clients or topics (acks=1, or alice.acks=1
for one), or a topic or broker setting. It is an error if nothing in the file takes it.

--json prints one object: scenario, seed, overrides, outcome (passed, failed, invalid, bug or
interrupted), error, hash, simulated_ns, expectations, missed, notes, measures and story. A measure
that is unknown is null. A latency counts the records that never succeeded as failed, and those that
are still on their way as censored. stall_unfinished marks the stall times as lower bounds.

The exit status is 0 for a pass; 1 if an expectation fails, a wait times out or a fault never takes
effect; 2 for an invalid file, an exceeded limit or an impossible step; 4 for a bug in Odradek; and
130 after Ctrl-C.`

// PlayCommand returns `odradek sim play`, or its equivalent in another program.
func PlayCommand(c *cli.Console, program Program) *cobra.Command {
	p := &play{console: c, program: program}
	command := &cobra.Command{
		Use:   "play FILE [flags]",
		Short: "Run a scenario file and print its story",
		Long:  playHelp,
		Example: cli.Examples(
			program.Command+" play examples/scenarios/lost-write.scenario",
			program.Command+" play lost-write.scenario --set acks=all",
			program.Command+" play lost-write.scenario --html run.html --history run.jsonl",
		),
		Args: cli.Args(1, 1, "a scenario file"),
		RunE: func(command *cobra.Command, args []string) error {
			if command.Flags().Changed("seed") && p.seed == 0 {
				return cli.Usagef("--seed must be at least 1")
			}
			return p.run(command.Context(), args[0])
		},
	}
	flags := command.Flags()
	flags.Uint64Var(&p.seed, "seed", 0, "seed for jitter and timers (default: the file's, or 1)")
	flags.StringArrayVar(&p.overrides, "set", nil,
		"replace a value of the file, as `NAME=VALUE` (repeatable)")
	flags.StringVar(&p.html, "html", "", "write an HTML timeline of the run to this file")
	flags.StringVar(&p.history, "history", "", "write the clients' history to this file as JSON Lines")
	p.asJSON = cli.JSONFlag(command)
	return command
}
