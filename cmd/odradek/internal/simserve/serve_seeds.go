package simserve

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"

	"odradek/cmd/internal/cli"
	"odradek/core/base/units"
	"odradek/jepsen/process"
	"odradek/sim/apprun"
)

// Exit statuses in addition to those of package cli.
const (
	exitInconclusive = 3
)

var exitStatuses = map[apprun.Verdict]int{
	apprun.Fail:         cli.ExitFailed,
	apprun.Inconclusive: exitInconclusive,
	apprun.BrokerBug:    cli.ExitBrokerBug,
}

// severities decides between seeds that run at once.
var severities = map[apprun.Verdict]int{apprun.Inconclusive: 1, apprun.Fail: 2, apprun.BrokerBug: 3}

var errOtherSeed = errors.New("another seed did not pass")

// campaign runs the seeds of a setup.
type campaign struct {
	*serveSetup
	console  *cli.Console
	out      *servePrinter
	log      *process.ChildLog
	warnOnce sync.Once
	// stop cancels all seeds.
	stop context.CancelCauseFunc
	// hurry limits all further waits for output that is not being read.
	hurry context.CancelFunc
	// draining is set once no more seeds may start.
	draining atomic.Bool

	mu     sync.Mutex
	passed uint64
	// decisive is the first outcome with the worst verdict or, while all pass, the highest seed's.
	decisive *outcome
	// err is the first error other than a verdict.
	err error
	// junitCases is empty without --junit.
	junitCases []junitCase
}

// runSeeds runs the seeds, and returns the command's error.
func runSeeds(signalled context.Context, con *cli.Console, s *serveSetup) error {
	if !signal.Ignored(syscall.SIGHUP) { // as by nohup
		var release context.CancelFunc
		signalled, release = signal.NotifyContext(signalled, syscall.SIGHUP)
		defer release()
	}
	// A closed stdout must be an error rather than the end of the process. Children would inherit the
	// effect of signal.Ignore.
	brokenPipes := make(chan os.Signal, 1)
	signal.Notify(brokenPipes, syscall.SIGPIPE)
	defer signal.Stop(brokenPipes)

	ctx, stop := context.WithCancelCause(signalled)
	defer stop(nil)
	hurried, hurry := context.WithCancel(signalled)
	c := &campaign{serveSetup: s, console: con, stop: stop, hurry: hurry}
	c.log = &process.ChildLog{To: io.Discard, Fail: c.fail}
	if s.logsToStderr() {
		c.log.To = con.RawErr()
	} else if s.appLog != "" {
		file, err := os.Create(s.appLog)
		if err != nil {
			return cli.Usagef("--app-log: %v", cli.FileError(err))
		}
		defer file.Close()
		c.log.To = file
	}
	c.log.To = c.limitWrites(hurried, c.log.To)
	con.Err = c.limitWrites(hurried, con.Err) // also for the error that this function returns
	c.out = &servePrinter{spool: newSpool(con.Out, stop), asJSON: *s.asJSON, withSeed: s.jobs > 1}
	c.runSeeds(ctx)
	c.report()
	c.reportJUnit()
	err := c.out.close(hurried)
	interrupted := signalled.Err() != nil
	if err != nil && !errors.Is(err, syscall.EPIPE) && hurried.Err() == nil {
		c.fail(err)
	}
	return c.exitError(interrupted, context.Cause(ctx))
}

func (c *campaign) runSeeds(ctx context.Context) {
	var taken atomic.Uint64
	var jobs sync.WaitGroup
	for range c.jobs {
		jobs.Go(func() {
			for ctx.Err() == nil && !c.draining.Load() {
				index := taken.Add(1) - 1
				if index > c.last-c.first {
					return
				}
				if o, err := c.runSeed(ctx, c.first+index); err != nil {
					c.fail(err)
				} else {
					c.record(o)
				}
			}
		})
	}
	jobs.Wait()
}

// fail stops all seeds because of an error other than a verdict.
func (c *campaign) fail(err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.err = cmp.Or(c.err, err)
	c.stop(err)
}

// record prints a pass. Any other verdict is printed after the last events of all seeds.
func (c *campaign) record(o *outcome) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.addJUnitCase(o)
	if c.decisive == nil || o.supersedes(c.decisive) {
		c.decisive.discardHistory()
		c.decisive = o
	} else {
		o.discardHistory()
	}
	switch o.Verdict {
	case apprun.Pass:
		c.passed++
		c.out.result(o)
	case apprun.Inconclusive:
		c.draining.Store(true) // a running seed may still prove a failure
	default:
		c.stop(errOtherSeed)
	}
}

func (o *outcome) supersedes(other *outcome) bool {
	if o.Verdict == apprun.Pass && other.Verdict == apprun.Pass {
		return o.Report.Seed > other.Report.Seed
	}
	return severities[o.Verdict] > severities[other.Verdict]
}

func (c *campaign) allPassed() bool { return c.passed > c.last-c.first }

// report prints the decisive outcome, and writes its history and timeline.
func (c *campaign) report() {
	o := c.decisive
	if o == nil {
		return
	}
	if o.Verdict != apprun.Pass {
		c.out.result(o)
	} else if c.allPassed() && c.passed > 1 {
		c.out.text("All " + units.Plural(int64(c.passed), "seed") + " passed.")
	}
	c.keepHistory(o)
	if c.html == "" {
		return
	}
	if err := cli.WriteOutput(c.html, o.WriteTimeline); err != nil {
		c.fail(fmt.Errorf("write the timeline: %w", err))
		return
	}
	c.out.text(fmt.Sprintf("The timeline of seed %d is in %s.", o.Report.Seed, c.html))
}

// exitError returns nil only if every seed has passed. cause is why the seeds were cancelled.
func (c *campaign) exitError(interrupted bool, cause error) error {
	o := c.decisive
	_, isUsage := errors.AsType[*cli.UsageError](c.err)
	_, hasStatus := errors.AsType[*cli.StatusError](c.err)
	switch {
	case o != nil && o.Verdict != apprun.Pass && !errors.Is(o.Err, cause):
		return &cli.StatusError{Status: exitStatuses[o.Verdict],
			Err: errors.Join(c.err, c.verdictError(o))}
	case isUsage || hasStatus:
		return c.err
	case c.err != nil:
		return &cli.StatusError{Status: exitInconclusive, Err: c.err}
	case c.allPassed():
		return nil
	case interrupted:
		return cli.ErrInterrupted
	}
	return &cli.StatusError{Status: exitInconclusive,
		Err: fmt.Errorf("the test is incomplete: %w", cause)}
}

func (c *campaign) verdictError(o *outcome) error {
	reason, _, _ := strings.Cut(o.Err.Error(), "\n")
	err := &cli.Error{Message: fmt.Sprintf("seed %d: %s: %s", o.Report.Seed, o.Verdict, reason)}
	if c.seeds != "" || o.Faults > 0 {
		err.Hint = "real client timing rules out exact replay, so another run of this seed may " +
			"differ:\n  " + c.commandLine(o.Report.Seed)
	}
	return err
}
