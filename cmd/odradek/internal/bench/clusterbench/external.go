package clusterbench

import (
	"context"
	"time"

	"github.com/spf13/cobra"

	"odradek/cmd/internal/measure"
	"odradek/cmd/odradek/internal/cli/console"
)

// External is a benchmark of another package, which starts and stops its nodes itself.
type External interface {
	// Check validates the benchmark's own flags.
	Check() error
	// Measure runs the benchmark. The table is printed even if there is an error.
	Measure(context.Context, Setup) (*console.Table, error)
}

// Setup holds the values of the common flags.
type Setup struct {
	Binary string
	// Arguments are the --set overrides as arguments for odradek serve.
	Arguments []string
	// Dir is an empty directory that is deleted after the run.
	Dir string
	// ProfileDir is empty without --profile.
	ProfileDir string
	Timeout    time.Duration
	JSON       bool
	Progress   measure.Progress
}

// NewCommand adds the common flags to command, and makes it run b.
func NewCommand(c *console.Console, command *cobra.Command, b External) *cobra.Command {
	return newCommand(c, command, external{b})
}

type external struct{ External }

func (e external) check() error { return e.Check() }

func (e external) measure(ctx context.Context, r *run) (*console.Table, error) {
	return e.Measure(ctx, Setup{
		Binary:     r.binary,
		Arguments:  r.arguments,
		Dir:        r.dir,
		ProfileDir: r.profileDir,
		Timeout:    r.timeout,
		JSON:       *r.asJSON,
		Progress:   r.progress,
	})
}
