package safety

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"os"
	"os/signal"
	"slices"
	"strings"
	"syscall"

	"github.com/spf13/cobra"

	"odradek/client/admin/impact"
	"odradek/cmd/internal/cli"
)

// annotation marks a command that has a Guard.
const annotation = "guarded"

// ErrOutdated means that what the user confirmed no longer describes the change.
var ErrOutdated = fmt.Errorf("the cluster's state has changed: %w", impact.ErrOutdated)

// Guard holds the safety flags of a command and decides whether a change is applied.
type Guard struct {
	console                     *cli.Console
	dryRun, yes, force, execute bool
	needsExecute, prompted      bool
}

// Impact describes a validated change. If it is empty, the change is harmless and needs no
// confirmation.
type Impact struct {
	// Effects say what is destroyed. Each completes "this will", as in "delete topic orders (3
	// partitions, 1,200 records)". They need confirmation only on a terminal.
	Effects []string
	// Warnings are further consequences. Like Effects, they need confirmation only on a terminal.
	Warnings []string
	// Risks are warnings that scripts must also accept, with --yes.
	Risks []string
	// Objections say why the change is almost certainly a mistake. Only --force overrides them.
	Objections []string
	// Target is named in the prompt, as in "the cluster at kafka1:9092".
	Target string
}

func (i Impact) warnings() []string { return slices.Concat(i.Objections, i.Warnings, i.Risks) }

// From converts the result of a check that the web console shares.
func From(i impact.Impact) Impact { return Impact{Effects: i.Effects, Objections: i.Objections} }

// New adds --dry-run and --yes to a command.
func New(command *cobra.Command, c *cli.Console, options ...Option) *Guard {
	g := &Guard{console: c}
	flags := command.Flags()
	flags.BoolVar(&g.dryRun, "dry-run", false, "validate and show the change without applying it")
	flags.BoolVarP(&g.yes, "yes", "y", false, "apply the change without asking for confirmation")
	for _, option := range options {
		option(g, command)
	}
	if command.Annotations == nil {
		command.Annotations = map[string]string{}
	}
	command.Annotations[annotation] = "true"
	return g
}

// Option adds a flag that only some commands have.
type Option func(*Guard, *cobra.Command)

// Force adds --force, for a command whose Impact can have Objections.
func Force(usage string) Option {
	return func(g *Guard, command *cobra.Command) {
		command.Flags().BoolVar(&g.force, "force", false, usage)
	}
}

// Execute adds --execute, for a command that is a dry run unless it has that flag or --yes, like
// its counterpart among Kafka's tools.
func Execute(g *Guard, command *cobra.Command) {
	g.needsExecute = true
	command.Flags().BoolVar(&g.execute, "execute", false,
		"apply the change; without this or --yes, it is only shown")
}

// Guarded reports whether New was called for the command.
func Guarded(command *cobra.Command) bool { return command.Annotations[annotation] != "" }

// DryRun reports whether the flags rule out applying the change.
func (g *Guard) DryRun() bool { return g.dryRun || g.needsExecute && !g.execute && !g.yes }

// MayPrompt reports whether Approve asks before a change that is not harmless.
func (g *Guard) MayPrompt() bool {
	return !g.DryRun() && !g.yes && g.console.Interactive()
}

// Context returns the context in which to prepare the change; see impact.Unattended.
func (g *Guard) Context(ctx context.Context) context.Context {
	if g.DryRun() || g.MayPrompt() {
		return ctx
	}
	return impact.Unattended(ctx)
}

// Prompted reports whether Approve waited at a prompt, during which the cluster may have changed.
func (g *Guard) Prompted() bool { return g.prompted }

// CheckExclusive rejects --execute together with --dry-run.
func (g *Guard) CheckExclusive() error {
	if g.execute && g.dryRun {
		return cli.Usagef("--execute and --dry-run are mutually exclusive")
	}
	return nil
}

// Approve shows the impact on stderr and reports whether to apply the change. It returns false and
// no error only for a dry run. It may wait for the user, so ctx should have no deadline.
func (g *Guard) Approve(ctx context.Context, impact Impact) (bool, error) {
	if len(impact.Objections) > 0 && !g.force {
		return false, &cli.Error{
			Message: strings.Join(impact.Objections, "; ") + "; nothing was changed",
			Hint:    "if this is intended, pass --force"}
	}
	harmless := len(impact.Effects)+len(impact.warnings()) == 0
	if terminal := g.console.Terminal; terminal != nil && !g.console.ErrTerminal && g.MayPrompt() {
		g.show(terminal, impact)
		// Stderr gets its copy after the answer, because tee would write it across the prompt.
		defer g.show(g.console.Err, impact)
	} else {
		g.show(g.console.Err, impact)
	}
	switch {
	case g.DryRun():
		return false, nil
	case g.yes || harmless:
		return true, nil
	case g.MayPrompt():
		g.prompted = true
		err := g.console.Confirm(ctx, "Apply to "+cmp.Or(impact.Target, "the cluster")+"?")
		return err == nil, err
	case len(impact.Risks) > 0:
		return false, &cli.Error{Message: "confirmation required; nothing was changed",
			Hint: "pass --yes to continue"}
	}
	return true, nil
}

func (g *Guard) show(out io.Writer, impact Impact) {
	// A reader that exits early, as in `2>&1 | head -1`, must not kill the process before the change.
	brokenPipe := make(chan os.Signal, 1)
	signal.Notify(brokenPipe, syscall.SIGPIPE)
	defer signal.Stop(brokenPipe)
	list := func(prefix string, lines []string) {
		for _, line := range lines {
			fmt.Fprintln(out, prefix, cli.Escape(line))
		}
	}
	verb := "this will"
	if g.DryRun() {
		verb = "this would"
	}
	list(verb, impact.Effects)
	list("warning:", impact.warnings())
	if g.dryRun {
		fmt.Fprintln(out, "dry run: nothing was changed")
	} else if g.DryRun() {
		fmt.Fprintln(out, "dry run: nothing was changed; pass --execute to apply")
	}
}
