package suite

import (
	"context"
	"errors"
	"fmt"
	"time"
)

// CaseTimeout is the default limit for one case, so that a hung client causes a failure.
const CaseTimeout = 2 * time.Minute

// PollInterval is how often a case checks a condition that it waits for.
const PollInterval = 100 * time.Millisecond

// ErrSkip is wrapped by the error of a case that cannot run in this environment.
var ErrSkip = errors.New("skipped")

// ErrExternal skips a case that would stop or reconfigure a broker that the suite did not start.
var ErrExternal = fmt.Errorf("%w: cannot stop an external broker", ErrSkip)

// errNoJavaTools skips a case that needs Kafka's tools.
var errNoJavaTools = fmt.Errorf("%w: Kafka's tools are unavailable", ErrSkip)

// Case is a named test.
type Case struct {
	Name string
	Run  Func
	// NeedsKafka is set if the case uses Suite.Java. It is skipped without Kafka's jars.
	NeedsKafka bool
	// Timeout, if it exceeds the suite's, replaces it.
	Timeout time.Duration
}

// Func runs a case. It returns nil if the case passes.
type Func = func(context.Context, *Suite) error

// Run runs the cases that Only and OnlyKafka select, and prints a summary. It fails unless at least
// one case passed and none failed.
func (s *Suite) Run(ctx context.Context, cases []Case) error {
	for _, c := range cases {
		if ctx.Err() != nil {
			return errors.New("interrupted")
		}
		s.runCase(ctx, c)
	}
	fmt.Fprintf(s.Out, "%d passed, %d failed, %d skipped\n", s.passed, s.failed, s.skipped)
	for _, reason := range s.Missing {
		fmt.Fprintf(s.Out, "skipped: %s\n", reason)
	}
	if s.failed > 0 {
		return fmt.Errorf("%d cases failed", s.failed)
	}
	if s.OnlyKafka && s.skipped > 0 {
		return fmt.Errorf("%d cases were skipped, which -kafka does not allow", s.skipped)
	}
	if s.passed == 0 {
		return fmt.Errorf("no case ran: check the pattern %q", s.Only)
	}
	return nil
}

// runCase runs a case if it is selected, and prints its result.
func (s *Suite) runCase(ctx context.Context, c Case) {
	if !s.Only.MatchString(c.Name) || (s.OnlyKafka && !c.NeedsKafka) {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, max(s.Timeout, c.Timeout))
	defer cancel()
	begin := time.Now()
	err := errNoJavaTools
	if !c.NeedsKafka || s.Java != nil {
		err = c.Run(ctx, s)
	}
	took := time.Since(begin).Round(time.Millisecond)
	switch {
	case err == nil:
		s.passed++
		fmt.Fprintf(s.Out, "pass  %s (%v)\n", c.Name, took)
	case errors.Is(err, ErrSkip):
		s.skipped++
		fmt.Fprintf(s.Out, "skip  %s: %v\n", c.Name, err)
	default:
		s.failed++
		fmt.Fprintf(s.Out, "FAIL  %s (%v): %v\n", c.Name, took, err)
	}
}
