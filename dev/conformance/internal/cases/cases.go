package cases

import (
	"context"
	"fmt"
	"slices"
	"syscall"
	"time"

	"odradek/dev/conformance/internal/migration"
	"odradek/dev/conformance/internal/suite"
)

// Reasons to skip a case.
var (
	errNoKcat  = fmt.Errorf("%w: no kcat", suite.ErrSkip)
	errNoJavac = fmt.Errorf("%w: javac is not installed", suite.ErrSkip)
)

// All returns the cases for the clients that s has found, in the order in which they run.
func All(s *suite.Suite) []suite.Case {
	return slices.Concat(basicCases(s), shareCases(), groupCases(), securityCases(), kerberosCases(),
		hostileCases(), crashCases(), transactionCases(), schemaCases(),
		[]suite.Case{streamsGroupCase()}, logDirCases(), takeoverCases())
}

// The names of the long checks, which are the values of -long.
const (
	ExactlyOnce = "exactly-once"
	Migration   = "migration"
)

// LongChecks lists the names that RunLong accepts.
var LongChecks = []string{ExactlyOnce, Migration}

// LongOptions configures the long checks. The help of the flags says which check uses which field.
type LongOptions struct {
	ClassPath string
	Rounds    int
	Duration  time.Duration
	// AtLeastOnce, if set, names the application that runs without transactions.
	AtLeastOnce string
}

// RunLong runs one of LongChecks. They start their own nodes, and use none of the suite's clients.
func RunLong(ctx context.Context, s *suite.Suite, name string, o LongOptions) error {
	switch name {
	case ExactlyOnce:
		return runExactlyOnce(ctx, s, o)
	case Migration:
		return migration.Run(ctx, migration.Options{Binary: s.Binary, Only: s.Only, Keep: s.Keep,
			ClassPath: o.ClassPath, Rounds: o.Rounds, Out: s.Out})
	}
	return fmt.Errorf("unknown long check %q", name)
}

// openFilesMax returns the open file limit of this process. An Odradek child process has the same
// limit, because the Go runtime raises the soft limit to the hard limit in both.
func openFilesMax() uint64 {
	var limit syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit); err != nil {
		return 0
	}
	return limit.Cur
}
