package simtest

import (
	"cmp"
	"errors"
	"fmt"
	"testing"

	"odradek/sim/apprun"
	"odradek/sim/apprun/bridge"
)

// Run calls test once for each seed, with a new cluster. At the first seed that does not pass, it
// ends t with the cause, a command that reruns the seed, and the path of an HTML timeline.
//
// A seed passes if test returns nil in time, no method of the cluster has failed, each application
// has connected, each requested fault has taken effect, and nothing has panicked or failed t. A
// test that calls Start or StartFaults also fails if no seed has had a fault, unless Faults is
// "none". The timeline is in the temporary directory, or with the test's artifacts under
// `go test -artifacts`.
func Run(t *testing.T, c Config, test func(*Cluster) error) {
	t.Helper()
	s := &search{t: t, test: test, record: true}
	found, err := s.run(c)
	if err != nil {
		t.Fatalf("simtest: %v", err)
	}
	if found != nil {
		t.Fatal(s.report(found))
	}
}

// Find is like [Run] for a test that is expected to fail. It returns the first failure, or nil if
// all seeds pass, and writes no file.
//
// A run that proves nothing still ends t: for example, if the application does not start or makes
// no progress, or if a fault is invalid. So does a bug in the simulated brokers.
func Find(t *testing.T, c Config, test func(*Cluster) error) *Failure {
	t.Helper()
	s := &search{t: t, test: test}
	found, err := s.run(c)
	if err != nil {
		t.Fatalf("simtest: %v", err)
	}
	if found == nil {
		return nil
	}
	if found.Verdict != apprun.Fail || s.failedT() {
		t.Fatal(s.report(found))
	}
	if found.replay != "" {
		t.Log(found.replay)
	}
	return &Failure{Seed: found.Report.Seed, Rule: ruleOf(found.Err), Err: found.Err,
		Script: scriptText(found.Script)}
}

// Failure describes a run in which the application or its test is at fault.
type Failure struct {
	Seed uint64
	// Rule is "at-least-once", "exactly-once", "order-per-key", "read-committed",
	// "commits-reach-the-end" or "check" for a violation that [Cluster.Check] has found, "no-panic"
	// for a panic, and "test" for any other error of the test function.
	Rule string
	// Err is the cause. For a violation, its text has the story of one record.
	Err error
	// Script has the run's random or scripted faults, as a value for [Config].Script. With the seeded
	// runtime, Script and Err are those of the shrunk run.
	Script []string
}

// search is a call of Run or Find.
type search struct {
	t    *testing.T
	test func(*Cluster) error
	// record keeps the data for a timeline.
	record bool

	config       Config
	failedBefore bool
}

// outcome is a run that has ended.
type outcome struct {
	*apprun.Result
	warnings      []string
	expectsFaults bool
	// replay describes the replay and the shrinking of a failure, if they were attempted.
	replay string
}

// run returns the first run that does not pass, or nil.
func (s *search) run(c Config) (*outcome, error) {
	s.t.Helper()
	c, configErr := c.withDefaults()
	first, last, seedsErr := c.seeds()
	faults, faultsErr := c.faults()
	if err := cmp.Or(configErr, seedsErr, faultsErr); err != nil {
		return nil, err
	}
	if s.test == nil {
		return nil, errors.New("the test function is nil")
	}
	s.config = c
	s.failedBefore = s.t.Failed()
	defer emptyPools()

	expectsFaults := c.Faults != ""
	fired := 0
	for seed := first; ; seed++ {
		o, err := s.runSeed(seed, faults)
		if err == nil && o.NeedsControl() && !s.failedT() {
			err = s.runControl(o)
		}
		if err != nil {
			return nil, fmt.Errorf("seed %d: %w\nrerun: %s", seed, err, rerunCommand(s.t, seed))
		}
		s.log(o, seed == first)
		if o.Verdict == apprun.Fail && isSeeded() && !s.failedT() {
			return s.minimize(o, faults), nil
		}
		if o.Verdict != apprun.Pass {
			return o, nil
		}
		expectsFaults = expectsFaults || o.expectsFaults
		fired += o.Faults
		if seed == last {
			break
		}
	}
	if expectsFaults && faults.Classes != 0 && fired == 0 {
		return nil, errors.New("no fault took effect in any seed; call Cluster.StartFaults, and keep " +
			`the clients working for 10s or more, or set Config.Faults to "none"`)
	}
	return nil, nil
}

// runControl repeats a run without faults, to tell a loss from a filter.
func (s *search) runControl(o *outcome) error {
	control, err := s.runOnce(o.Report.Seed, apprun.Config{Control: true})
	if err == nil {
		o.Compare(control.Result)
	}
	return err
}

// runSeed runs the test once. It returns an error if the run could not start or end.
func (s *search) runSeed(seed uint64, faults apprun.NemesisConfig) (*outcome, error) {
	return s.runOnce(seed, apprun.Config{Faults: faults})
}

func (s *search) runOnce(seed uint64, config apprun.Config) (*outcome, error) {
	config.Cluster = bridge.Config{Seed: seed, Nodes: s.config.Nodes, Settings: s.config.Settings,
		Record: s.record}
	var o *outcome
	err := runBubble(s.t, seed, s.config.Watchdog, func(progress func()) (err error) {
		o, err = execute(config, s.config.TimeLimit, s.test, progress)
		return err
	})
	if err != nil {
		return nil, err
	}
	exited := errors.Is(o.Err, errGoexit)
	if s.failedT() && (o.Verdict == apprun.Pass || exited) {
		o.Verdict = apprun.Fail
		o.Err = errors.New("the test was marked as failed during this run; see the messages above")
	} else if s.t.Skipped() && exited {
		s.t.SkipNow()
	}
	return o, nil
}

// failedT reports whether the code under test has called t.Error or t.Fatal.
func (s *search) failedT() bool { return s.t.Failed() && !s.failedBefore }

func (s *search) log(o *outcome, first bool) {
	s.t.Helper()
	if first {
		for _, warning := range o.warnings {
			s.t.Log("warning: " + warning)
		}
	}
	if testing.Verbose() || o.Warning != "" {
		s.t.Logf("%s; hash %.16s", o.Summary(), o.Report.Hash)
	}
}
