package apprun

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"
)

// Watch runs an application that checks itself, such as a test suite, until each instance has
// exited. The faults start when it has connected, and end after d unless that is 0. An instance
// that exits with an error fails the run. Pass the result to Close.
func (r *Run) Watch(ctx context.Context, app App, d time.Duration) error {
	app.Finite = true
	instances, err := r.StartApp(app)
	if err != nil {
		return err
	}
	failed := func(i *Instance) bool { return i.Down() && i.LastErr != nil }
	finished := func(i *Instance) bool { return i.Down() && i.Finished }
	ended := func() bool {
		return every(instances, finished) || slices.ContainsFunc(instances, failed)
	}
	err = r.Cluster.Await(ctx, 0, func() bool {
		return ended() || slices.ContainsFunc(instances, (*Instance).Connected)
	})
	if err == nil {
		err = r.StartFaults()
	}
	if err == nil {
		err = r.Cluster.Wait(ctx, d, ended)
	}
	if err == nil {
		err = r.Do(func() error {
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
		return MarkInconclusive(err)
	}
	return r.Do(func() error {
		at := slices.IndexFunc(instances, failed)
		if at < 0 {
			return MarkInconclusive(cmp.Or(checkConnected(instances), r.checkFired()))
		}
		i := instances[at]
		if !i.Connected() {
			return MarkInconclusive(fmt.Errorf("%s %w, and exited: %w", i.Name, ErrNotConnected,
				i.LastErr))
		}
		return fmt.Errorf("%s failed: %w", i.Name, i.LastErr)
	})
}
