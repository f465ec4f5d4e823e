package worker

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"odradek/connect"
	"odradek/connect/internal/control"
	"odradek/connect/internal/herder"
)

const (
	foregroundGroup = groupDefault + "-run"
	// takeoverTimeout is how long a run waits for the previous run of its connector to commit and
	// exit. That run may be dead.
	takeoverTimeout  = 2 * time.Second
	progressInterval = 250 * time.Millisecond
)

var notInTopicName = regexp.MustCompile(`[^a-zA-Z0-9]`)

// ErrReplaced is wrapped in the error that RunConnector returns when a later run takes over.
var ErrReplaced = errors.New("another run has taken over; to run both, give them different names")

// Progress is the state of a RunConnector call. The counts cover only that call.
type Progress struct {
	Connector      string
	Tasks, Running int
	Failures       int
	Records        int64  // committed
	Rejected       int64  // skipped or sent to the dead-letter topic
	Error          string // of a task that has not recovered yet
	Losses         int64  // see connect.Task.ReportLoss
	Halted         int    // the tasks that have halted, or have a halted part
	// FailedParts has a line with the name of each failed part, such as "topic orders". A task with
	// such a part does not count as Running, although its other parts continue.
	FailedParts string
}

// RunConnector runs all tasks of one connector until ctx ends, then commits and returns nil. The
// setting "name" identifies the connector's offsets. A later run with that name and Config.Group
// fences this run and continues from its offsets. Settings are not stored, and Config.ID is
// ignored. Once all tasks have halted, it returns a *connect.HaltError.
//
// progress, if not nil, is called a few times per second and at the end. It must not block.
func RunConnector(
	ctx context.Context, config Config, settings map[string]string, progress func(Progress),
) error {
	config.Group, config.ID = cmp.Or(config.Group, foregroundGroup), rand.Text()
	// Give each connector its own offset topic. In a shared topic, the open transaction of a killed
	// run would delay the start of all other runs.
	name := notInTopicName.ReplaceAllString(settings["name"], "-")
	config.OffsetTopic = cmp.Or(config.OffsetTopic,
		config.Group+"-offsets-"+name[:min(len(name), nameBytesMax)])
	w, err := New(config)
	if err != nil {
		return err
	}
	w.config.foreground = true
	p, err := w.parse(settings)
	if err != nil {
		return err
	}
	spec := p.spec(map[string]string{"run": config.ID})
	if err := w.takeOver(ctx, p.Name, spec); err != nil {
		return unlessStopped(ctx, err)
	}
	hc := herder.Config{Only: p.Name, OnlySpec: spec}
	if progress != nil {
		var latest herder.Snapshot
		var reported time.Time
		defer func() { progress(summarize(p, latest)) }()
		hc.Observe = func(s herder.Snapshot) {
			if latest = s; time.Since(reported) >= progressInterval {
				reported = time.Now()
				progress(summarize(p, s))
			}
		}
	}
	err = w.runHerder(ctx, hc, func(*herder.Task) map[string]string { return settings })
	if errors.Is(err, herder.ErrReplaced) {
		return fmt.Errorf("connector %q: %w", p.Name, ErrReplaced)
	} else if errors.Is(err, herder.ErrHalted) {
		return connect.Halt(fmt.Errorf("connector %q %w", p.Name, err))
	}
	return err
}

// takeOver stores the spec of this run. The spec contains the run's random ID, so it counts as a
// reconfiguration, which revokes the tasks of all earlier runs.
func (w *Worker) takeOver(ctx context.Context, name string, spec herder.Spec) error {
	c, err := openCluster(ctx, &w.config)
	if err != nil {
		return err
	}
	defer c.close()
	if w.deployment, err = c.deployment(ctx, &w.config); err != nil {
		return err
	}
	return c.await(&w.config, func() error {
		_, _, err := c.store.Put(name, control.Running,
			func(map[string]string) (herder.Spec, error) { return spec, nil })
		if err != nil {
			return err
		}
		return c.store.AwaitExit(name, takeoverTimeout)
	})
}

func summarize(p parsed, s herder.Snapshot) Progress {
	sum := Progress{Connector: p.Name, Tasks: p.Tasks,
		Records: s.Records, Rejected: s.Rejected, Failures: s.Failures, Losses: s.Losses}
	var parts []string
	for _, t := range s.Tasks {
		for _, part := range t.Parts {
			parts, t.Halted = append(parts, part.Name), t.Halted || part.Halted
		}
		if t.Halted {
			sum.Halted++
		}
		switch t.State {
		case control.Running:
			sum.Running++
		case control.Failed:
			sum.Error = t.Error
		}
	}
	slices.Sort(parts)
	sum.FailedParts = strings.Join(slices.Compact(parts), "\n")
	return sum
}
