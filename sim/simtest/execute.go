package simtest

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"odradek/sim/apprun"
	"odradek/sim/apprun/bridge"
)

// execute is one run, inside its bubble. It calls progress whenever the cluster advances.
func execute(config apprun.Config, limit time.Duration, test func(*Cluster) error,
	progress func()) (*outcome, error) {
	run, err := apprun.Start(config)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	c := newCluster(ctx, config.Cluster.Seed, run)

	progress()
	var goroutine atomic.Value
	go guard("the test", func() error {
		goroutine.Store(goroutineID())
		return test(c)
	}, c.end)
	err = run.Cluster.Await(ctx, limit, func() bool {
		progress()
		return c.ended.Load()
	})
	time.Sleep(time.Nanosecond) // lets the clients handle their last responses
	if errors.Is(err, bridge.ErrTimeout) {
		err = fmt.Errorf("the test has not returned within %v of virtual time; raise "+
			"Config.TimeLimit if it needs more. It is waiting in:\n%s", limit,
			goroutineStack(goroutine.Load().(string)))
		c.end(apprun.MarkInconclusive(err))
	}

	result := run.Close(c.conclude(run))
	return &outcome{Result: result, warnings: run.Cluster.Warnings,
		expectsFaults: c.expectsFaults.Load()}, nil
}

// end ends the run with the result of the test function, or with a reason not to wait for it.
func (c *Cluster) end(err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	// An instance can still panic between a successful return of the test and the next tick.
	if c.ended.Swap(true) && c.err != nil {
		return
	}
	switch {
	case c.err == nil || errors.Is(err, c.err):
		c.err = err
	case err != nil:
		c.err = fmt.Errorf("%w\nafterwards: %v", c.err, err) // the first error decides the verdict
	}
	if c.err == nil && c.checks.Load() > 0 {
		c.err = apprun.MarkInconclusive(errors.New("the test returned while Cluster.Check was running"))
	}
}

// remember returns err, and makes the first such error fail the run.
func (c *Cluster) remember(err error) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.err == nil && !c.ended.Load() {
		c.err = err
	}
	return err
}

// conclude detaches the cluster from a run that has ended, and returns the run's error.
func (c *Cluster) conclude(run *apprun.Run) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	apps := c.apps
	c.apps = nil
	c.run.Store(nil)
	err := c.err
	if isAbrupt(err) {
		return err
	}
	run.Cluster.Do(func() {
		for _, instances := range apps {
			if !slices.ContainsFunc(instances, (*apprun.Instance).Connected) {
				err = errors.Join(err, notConnected(instances[0]))
			}
		}
	})
	if errors.Is(err, apprun.ErrNotConnected) {
		return fmt.Errorf("%w\nGive the Kafka client Instance.Addrs, and Instance.DialContext as its "+
			"dialer", err)
	}
	return err
}

func notConnected(i *apprun.Instance) error {
	err := fmt.Errorf("%s %w", i.Name, apprun.ErrNotConnected)
	if i.Exits > 0 {
		err = fmt.Errorf("%w; %s", err, i.ExitSummary())
	}
	return apprun.MarkInconclusive(err)
}
