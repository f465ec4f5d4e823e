package lab

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"odradek/internal/lab/bridge"
	"odradek/internal/lab/nemesis"
	"odradek/internal/lab/pipeline"
	"odradek/internal/lab/supervisor"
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
// applications and checks the output. Pass its error to Close.
func (r *Run) Check(ctx context.Context, plan *pipeline.Plan, app supervisor.App) error {
	err := r.check(ctx, plan, app)
	if _, violated := errors.AsType[*pipeline.Violation](err); violated || err == nil {
		return err
	}
	return inconclusive(r.withExits(err))
}

func (r *Run) check(ctx context.Context, plan *pipeline.Plan, app supervisor.App) error {
	test, err := pipeline.New(ctx, r.Cluster, plan, func(p *bridge.Process) bool { return p != r.Client })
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
	if err := r.feed(ctx, plan, test); err != nil {
		return err
	}
	if err := test.Drain(ctx); err != nil {
		return err
	}
	// A clean shutdown flushes any output that the application has buffered.
	if err := r.StopApps(ctx); err != nil {
		return err
	}
	if err := r.Cluster.Wait(ctx, markerWait, nil); err != nil {
		return err
	}
	if r.counts, err = test.Verdict(ctx); err != nil {
		return err
	}
	return r.do(r.checkExposure)
}

// awaitConsumers waits until the application is consuming, so that neither its startup time nor
// auto.offset.reset=latest keeps it from the input and the faults.
func (r *Run) awaitConsumers(ctx context.Context, plan *pipeline.Plan, test *pipeline.Test,
	instances []*supervisor.Instance) error {
	crashLoops := func(i *supervisor.Instance) bool { return i.Exits >= failedStartsMax }
	consuming := func() bool {
		some, _ := test.Polled()
		return some && every(instances, (*supervisor.Instance).Connected)
	}
	r.Cluster.Do(func() { r.notify("waiting for the application to fetch from " + plan.Input) })
	err := r.Cluster.Wait(ctx, plan.Timeout, func() bool {
		return consuming() || slices.ContainsFunc(instances, crashLoops)
	})
	if err != nil {
		return err
	}
	err = r.do(func() error {
		switch {
		case consuming():
			return nil
		case slices.ContainsFunc(instances, crashLoops):
			return errors.New("the application cannot start")
		case !every(instances, (*supervisor.Instance).Connected):
			return checkConnected(instances)
		}
		return fmt.Errorf("the application has not fetched from %s within %v", plan.Input, plan.Timeout)
	})
	if err != nil {
		return err
	}
	return r.Cluster.Wait(ctx, assignmentWait, func() bool {
		_, all := test.Polled()
		return all
	})
}

// feed is the fault phase.
func (r *Run) feed(ctx context.Context, plan *pipeline.Plan, test *pipeline.Test) error {
	err := r.do(func() error {
		r.notify(fmt.Sprintf("feeding %d records to %s over %v", len(plan.Records), plan.Input,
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
	return r.do(func() error {
		r.notify("the faults end")
		r.Nemesis.Heal()
		return test.FeedErr()
	})
}

// checkExposure rejects a pass that no fault has put to the test.
func (r *Run) checkExposure() error {
	if r.Nemesis.Fired == 0 && r.Nemesis.Untried() != 0 {
		return errors.New("the output is correct, but no fault took effect; use more records or a " +
			"longer run, or select no faults")
	}
	if r.Nemesis.Untried()&nemesis.AppFaults != 0 {
		r.notify("no instance was crashed or paused in this run; use more records or a longer run")
	}
	return nil
}

// Watch runs an application that checks itself, such as a test suite, until each instance has
// exited. The faults start when it has connected, and end after d unless that is 0. An instance
// that exits with an error fails the run. Pass the result to Close.
func (r *Run) Watch(ctx context.Context, app supervisor.App, d time.Duration) error {
	app.Finite = true
	instances, err := r.StartApp(app)
	if err != nil {
		return err
	}
	failed := func(i *supervisor.Instance) bool { return i.Down() && i.LastErr != nil }
	finished := func(i *supervisor.Instance) bool { return i.Down() && i.Finished }
	ended := func() bool { return every(instances, finished) || slices.ContainsFunc(instances, failed) }
	err = r.Cluster.Await(ctx, 0, func() bool {
		return ended() || slices.ContainsFunc(instances, (*supervisor.Instance).Connected)
	})
	if err == nil {
		err = r.StartFaults()
	}
	if err == nil {
		err = r.Cluster.Wait(ctx, d, ended)
	}
	if err == nil {
		err = r.do(func() error {
			if !ended() {
				r.notify("the faults end; waiting for the application to exit")
				r.Nemesis.Heal()
			}
			return nil
		})
	}
	if err == nil {
		err = r.Cluster.Await(ctx, 0, ended)
	}
	if err != nil {
		return inconclusive(err)
	}
	return r.do(func() error {
		at := slices.IndexFunc(instances, failed)
		if at < 0 {
			if r.Nemesis.Fired == 0 && r.Nemesis.Untried() != 0 {
				r.notify("the application exited before any random fault")
			}
			return inconclusive(checkConnected(instances))
		}
		i := instances[at]
		if !i.Connected() {
			return inconclusive(fmt.Errorf("%s %w, and exited: %w", i.Name, ErrNotConnected, i.LastErr))
		}
		return fmt.Errorf("%s failed: %w", i.Name, i.LastErr)
	})
}

func checkConnected(instances []*supervisor.Instance) error {
	for _, i := range instances {
		if !i.Connected() {
			return fmt.Errorf("%s %w", i.Name, ErrNotConnected)
		}
	}
	return nil
}

// withExits adds the last error of the instance that has exited most often, which is a likely cause.
func (r *Run) withExits(err error) error {
	r.Cluster.Do(func() {
		if len(r.Apps.Instances) == 0 {
			return
		}
		i := slices.MaxFunc(r.Apps.Instances, func(a, b *supervisor.Instance) int {
			return a.Exits - b.Exits
		})
		if i.Exits > 0 && !errors.Is(err, i.LastErr) {
			err = fmt.Errorf("%w; %s", err, i.ExitSummary())
		}
	})
	return err
}
