package driver

import (
	"cmp"

	"odradek/streams/internal/task"
)

// advanceClosers emits what the input time has closed, and processes the output.
func (d *Driver) advanceClosers() error {
	return d.untilQuiet(func(r *runner) (bool, error) {
		step, err := d.close(r)
		if step == nil {
			return false, err
		}
		return true, cmp.Or(err, d.autoCommit(r))
	})
}

// awaitQuiet moves the wall clock toward end in the steps in which closers disregard quiet
// partitions. A closer needs two at most, once those before it have advanced.
func (d *Driver) awaitQuiet(end int64) error {
	quietMillis := task.QuietMillis(d.config.Graph)
	for range 2 * len(d.config.Graph.Closers()) {
		d.config.Now = min(d.config.Now+quietMillis, end)
		if err := d.advanceClosers(); err != nil {
			return err
		}
	}
	return nil
}

// closeDirect advances the closers that follow each record, as task.Task.Process does.
func (d *Driver) closeDirect(r *runner) error {
	for {
		if step, err := r.Close(d.Now()); step == nil {
			return err
		}
	}
}

// close advances one closer of a task. No record may be pending.
func (d *Driver) close(r *runner) (*task.Step, error) {
	if r.AwaitsUpstream(task.TimeMax) {
		r.SetUpstream(d.upstream(), nil)
	}
	if !r.UpdateInputTimes(d.Now()) {
		return nil, nil
	}
	return r.Close(d.Now())
}

// upstream describes all tasks.
func (d *Driver) upstream() *task.Upstream {
	u := task.NewUpstream(d.Now())
	for _, r := range d.tasks {
		for _, topic := range r.sub.Sources {
			for _, name := range d.counts.Names(topic) {
				if in := r.Input(name); in != nil && !topic.Repartition {
					u.Add(topic, in.TimeProgress())
				}
			}
		}
		for _, n := range r.sub.Nodes {
			if n.Writes != nil {
				u.Hold(n.Writes, r.Held(n.Writes))
			}
		}
	}
	return u
}
