package cluster

import (
	"context"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/client/admin"
	"odradek/client/admin/selfheal"
	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/connection"
	"odradek/core/base/units"
	"odradek/core/protocol/healing"
)

// The text form lists only the first planned and ended moves.
const (
	plannedMax = 20
	recentMax  = 5
)

func healingStatusCommand(k *connection.Connector) *cobra.Command {
	command := &cobra.Command{
		Use:   "status [flags]",
		Short: "Show the controller's moves, plan and obstacles",
		Long: `Show the mode, unavailable brokers and directories, each move with its reason and progress,
each broker before and after the plan, and each obstacle with its remedy.

The reasons, in order of priority:
  replication  the replica's broker is down, or its directory has failed or is stalled; or a
               topic with the default replication factor has fewer replicas than the brokers allow
  racks        the partition can be in more racks
  disk         a directory is above cluster.healing.disk.high.percent
  return       a broker or directory whose replicas were replaced has been back for the delay
  spread       a topic, or the number of replicas, is uneven among the brokers
  bytes        a broker's size is more than 10% from the mean
  leaders      the leaders are uneven, or would be after one broker fails; no data is copied

A directory that failed before the controller received a report of it is named by its ID.
"odradek log-dirs" shows its path and error.

The text is for people, also when piped. For scripts, --json prints one object, with more of the
planned and recent moves. Obstacles do not affect the exit status.`,
		Example: cli.Examples(
			"odradek cluster healing status",
			"odradek cluster healing status --json | jq -r .state",
		),
		Args: cli.Args(0, 0, "nothing"),
	}
	asJSON := cli.JSONFlag(command)
	command.RunE = func(command *cobra.Command, _ []string) error {
		return runHealingStatus(k, command, *asJSON)
	}
	return command
}

func runHealingStatus(k *connection.Connector, command *cobra.Command, asJSON bool) error {
	return k.WithClients(command, func(ctx context.Context, client *kgo.Client, _ *kadm.Client) error {
		healer, err := openHealer(ctx, client)
		if err != nil {
			return err
		}
		if asJSON {
			return printHealingJSON(k.Console.Out, healer.Status)
		}
		text := healingReport(healer.Status)
		if complete := k.Console.CompleteHints; complete != nil {
			text = complete(text) // the commands in remedies must address the same cluster
		}
		_, err = io.WriteString(k.Console.Out, text)
		return err
	})
}

// printHealingJSON prints empty lists as [], over which scripts can iterate, unlike null.
func printHealingJSON(out io.Writer, s *healing.Status) error {
	allocate(&s.ExcludedBrokers, &s.DrainedBrokers)
	allocate(&s.ExcludedTopics, &s.Pinned)
	allocate(&s.Absences)
	allocate(&s.Running, &s.Planned, &s.Recent)
	allocate(&s.Obstacles)
	allocate(&s.Brokers)
	for i := range s.Obstacles {
		allocate(&s.Obstacles[i].Partitions)
	}
	encoded, err := cli.EncodeJSON(s)
	if err == nil {
		_, err = fmt.Fprintln(out, encoded)
	}
	return err
}

func allocate[T any](lists ...*[]T) {
	for _, list := range lists {
		if *list == nil {
			*list = []T{}
		}
	}
}

// healingHeadline describes the healer in one line.
func healingHeadline(s *healing.Status) string {
	return cli.Escape(fmt.Sprintf("%s in mode %s; %s", s.State, s.Mode, selfheal.DescribeState(s)))
}

// healingSummary describes the healer's state, the absences and the moves in flight.
func healingSummary(s *healing.Status) string {
	var out strings.Builder
	fmt.Fprintf(&out, "Self-healing: %s.\n", healingHeadline(s))
	for _, a := range s.Absences {
		fmt.Fprintln(&out, " ", cli.Escape(selfheal.DescribeAbsence(a)))
	}
	writeTable(&out, "In flight", moveTable(s.Running, "outcome"))
	return out.String()
}

func healingReport(s *healing.Status) string {
	var out strings.Builder
	out.WriteString(healingSummary(s))
	planned := s.Planned[:min(len(s.Planned), plannedMax)]
	writeTable(&out, "Planned", moveTable(planned, "copied", "outcome"))
	if more := s.PlannedCount - len(planned); more > 0 {
		fmt.Fprintf(&out, "and %d more\n", more)
	}
	if s.PlannedCount > 0 {
		writeTable(&out, "Brokers before and after the plan", healingBrokerTable(s.Brokers, true))
	}
	writeTable(&out, "Last ended", moveTable(s.Recent[:min(len(s.Recent), recentMax)], "copied"))
	for _, o := range s.Obstacles {
		fmt.Fprintf(&out, "\nObstacle: %s\n  %s\n", cli.Escape(admin.DescribeObstacle(o)),
			cli.Escape(o.Remedy))
	}
	out.WriteString("\n")
	writeSettings(&out, s)
	return out.String()
}

func writeTable(out io.Writer, title string, rows *cli.Table) {
	if len(rows.Rows) > 0 {
		fmt.Fprintf(out, "\n%s:\n%s", title, rows.Aligned())
	}
}

func writeSettings(out io.Writer, s *healing.Status) {
	line := func(name, value string) {
		if value != "" {
			fmt.Fprintf(out, "%-18s%s\n", name+":", cli.Escape(value))
		}
	}
	line("Mode", fmt.Sprintf("%s (%s)", s.Mode, selfheal.DescribeMode(s.Mode)))
	if s.ConfiguredMode != s.Mode {
		line("Configured mode", s.ConfiguredMode+", once every node is upgraded")
	}
	line("Delay", selfheal.Time(s.DelayMs))
	line("Rate", units.ByteSize(s.BytesPerSecond).String()+"/s per broker")
	line("Drained brokers", selfheal.Brokers(s.DrainedBrokers))
	line("Excluded brokers", selfheal.Brokers(s.ExcludedBrokers))
	line("Excluded topics", strings.Join(s.ExcludedTopics, ", "))
	line("Pinned", admin.AbbreviateSample(s.Pinned, s.PinnedCount))
}
