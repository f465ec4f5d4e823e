package apprun

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"odradek/sim/apprun/bridge"
)

const (
	// failedStartsMax is how often an instance may exit before the input starts.
	failedStartsMax = 3
	// assignmentWait is how long the input waits for partitions that no instance fetches yet.
	assignmentWait = 5 * time.Second
	// markerWait lets the markers of the last transactions reach their partitions.
	markerWait = 300 * time.Millisecond
)

// ErrNotConnected is wrapped by the error for an instance that has never sent a request.
var ErrNotConnected = errors.New("has not connected to the address that it was given")

// Check creates a plan's topics, starts an application, feeds it during the faults, stops all
// applications and checks the result. user is nil unless the plan has UserCheck. Pass the error to
// Close.
func (r *Run) Check(ctx context.Context, plan *PipelinePlan, app App, user UserCheck) error {
	err := r.check(ctx, plan, app, user)
	if _, violated := errors.AsType[*Violation](err); violated || err == nil {
		return err
	}
	if !r.checked { // a verdict has its own explanation
		err = r.withExits(err)
	}
	return MarkInconclusive(err)
}

func (r *Run) check(ctx context.Context, plan *PipelinePlan, app App, user UserCheck) error {
	isApp := func(p *bridge.Process) bool { return p != r.Client }
	test, err := startPipelineTest(ctx, r.Cluster, plan, isApp)
	if err != nil {
		return err
	}
	instances, err := r.StartApp(app)
	if err != nil {
		return err
	}
	if err := r.awaitConsumers(ctx, plan, test, instances); err != nil {
		return err
	}
	if r.Codec != nil {
		if err := test.useCodec(ctx, r.Codec); err != nil {
			return err
		}
	}
	if err := r.feed(ctx, plan, test); err != nil {
		return err
	}
	// These two errors and a hang do not end the check, because a violation takes precedence.
	unexposed := r.Do(func() error { return r.checkExposure(test) })
	unrecovered := r.awaitRecovery(ctx, plan, test, instances)
	if err := test.Drain(ctx); err != nil {
		return err
	}
	hung := r.awaitLiveness(ctx, plan, instances)
	r.Cluster.Do(func() { test.noteActivity(instances, r.failingInstance()) })
	// A clean shutdown flushes any output that the application has buffered.
	if err := r.StopApps(ctx); err != nil {
		return err
	}
	if err := r.Cluster.Wait(ctx, markerWait, nil); err != nil {
		return err
	}
	return cmp.Or(r.checkResult(ctx, test, user), unrecovered, hung, unexposed)
}

// checkResult checks the result of an application that has stopped.
func (r *Run) checkResult(ctx context.Context, test *pipelineTest, user UserCheck) error {
	in, out, err := test.ReadAll(ctx)
	if err != nil {
		return err
	}
	r.checked = true
	if test.plan.comparesTopics() {
		err = r.Do(func() (err error) {
			r.counts, err = test.checkOutput(out)
			return err
		})
	} else {
		err = r.runUserCheck(test, in, out, user)
	}
	if err != nil {
		return err
	}
	return r.Do(func() (err error) {
		r.warning, err = test.checkCommits()
		return cmp.Or(err, test.checkAborted())
	})
}

// runUserCheck runs the user's check, if there is one.
func (r *Run) runUserCheck(test *pipelineTest, in, out *scan, user UserCheck) error {
	var input, output []StoredRecord
	err := r.Do(func() error {
		if next := test.unfetched(); next != nil {
			if backlogs := test.backlogs(); backlogs != nil {
				next = backlogs[0].first
			}
			return test.stall(next, "it has not consumed the whole input")
		}
		if user != nil {
			r.notify("running the check")
			input, output = test.evidence(in, out)
		}
		return nil
	})
	if err == nil && user != nil {
		if failure := user(input, output); failure != nil {
			return r.Do(func() error { return test.explainFailure(failure) })
		}
	}
	return cmp.Or(err, r.Do(test.checkIsolation))
}

// awaitConsumers waits until the application is consuming, so that neither its startup time nor
// auto.offset.reset=latest keeps it from the input and the faults.
func (r *Run) awaitConsumers(ctx context.Context, plan *PipelinePlan, test *pipelineTest,
	instances []*Instance) error {
	crashLoops := func(i *Instance) bool { return i.Exits >= failedStartsMax }
	consuming := func() bool {
		some, _ := test.Polled()
		return some && every(instances, (*Instance).Connected)
	}
	r.Cluster.Do(func() { r.notify("waiting for the application to fetch from " + test.inputNames()) })
	err := r.Cluster.Wait(ctx, plan.Timeout, func() bool {
		return consuming() || slices.ContainsFunc(instances, crashLoops)
	})
	if err != nil {
		return err
	}
	err = r.Do(func() error {
		switch {
		case consuming():
			return nil
		case slices.ContainsFunc(instances, crashLoops):
			return errors.New("the application cannot start")
		case !every(instances, (*Instance).Connected):
			return checkConnected(instances)
		}
		return fmt.Errorf("the application has not fetched from %s within %v", test.inputNames(),
			plan.Timeout)
	})
	if err != nil {
		return err
	}
	return r.awaitAssignment(ctx, test)
}

// awaitRecovery waits until each instance has restarted and connected. Otherwise the others could
// finish the input before its recovery code has run.
func (r *Run) awaitRecovery(ctx context.Context, plan *PipelinePlan, test *pipelineTest,
	instances []*Instance) error {
	waiting := slices.Clone(instances)
	err := r.Cluster.Await(ctx, plan.Timeout, func() bool {
		waiting = slices.DeleteFunc(waiting, func(i *Instance) bool {
			return i.Running() && i.Process.Requests > 0
		})
		return len(waiting) == 0
	})
	if errors.Is(err, bridge.ErrTimeout) {
		return fmt.Errorf("%s has not restarted and connected within %v after the faults",
			waiting[0].Name, plan.Timeout)
	}
	if err != nil {
		return err
	}
	return r.awaitAssignment(ctx, test)
}

func (r *Run) awaitAssignment(ctx context.Context, test *pipelineTest) error {
	return r.Cluster.Wait(ctx, assignmentWait, func() bool {
		_, all := test.Polled()
		return all
	})
}

// feed is the fault phase.
func (r *Run) feed(ctx context.Context, plan *PipelinePlan, test *pipelineTest) error {
	err := r.Do(func() error {
		r.notify(fmt.Sprintf("feeding %d records to %s over %v", len(plan.records), test.inputNames(),
			plan.Duration))
		test.Feed()
		return r.Nemesis.Start()
	})
	if err != nil {
		return err
	}
	err = r.Cluster.Wait(ctx, plan.Duration, func() bool { return test.FeedErr() != nil })
	if err != nil {
		return err
	}
	return r.Do(func() error {
		r.notify("the faults end")
		r.Nemesis.Heal()
		r.healedAt = r.Cluster.Now()
		return test.FeedErr()
	})
}

// checkExposure rejects a run in which the faults have not put the application to the test.
func (r *Run) checkExposure(test *pipelineTest) error {
	switch {
	case r.Nemesis.Fired == 0:
		return r.checkFired()
	case !test.Fetched():
		return untested("the application received no record during the faults")
	case r.Nemesis.Untried()&AppFaults != 0:
		return untested("no instance was crashed or paused")
	}
	return nil
}

// checkFired rejects a run that was to have random faults, and had no fault at all.
func (r *Run) checkFired() error {
	if r.Nemesis.Fired == 0 && r.Nemesis.Untried() != 0 {
		return untested("no fault took effect")
	}
	return nil
}

func untested(problem string) error {
	return fmt.Errorf(`nothing failed, but %s; use more records or a longer run, or set the faults `+
		`to "none"`, problem)
}

func checkConnected(instances []*Instance) error {
	for _, i := range instances {
		if !i.Connected() {
			return fmt.Errorf("%s %w", i.Name, ErrNotConnected)
		}
	}
	return nil
}

// failingInstance returns the instance that has exited most often, or nil. Exits during the faults
// do not count once an instance has recovered. It requires the lock.
func (r *Run) failingInstance() *Instance {
	failing := slices.DeleteFunc(slices.Clone(r.Apps.Instances), func(i *Instance) bool {
		return i.Exits == 0 || i.failedAt < r.healedAt
	})
	if len(failing) == 0 {
		return nil
	}
	return slices.MaxFunc(failing, func(a, b *Instance) int { return a.Exits - b.Exits })
}

// withExits adds the last error of a failing instance, a likely cause.
func (r *Run) withExits(err error) error {
	r.Cluster.Do(func() {
		if i := r.failingInstance(); i != nil && !errors.Is(err, i.LastErr) {
			err = fmt.Errorf("%w; %s", err, i.ExitSummary())
		}
	})
	return err
}
