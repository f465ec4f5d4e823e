package worker

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"odradek/connect"
	"odradek/connect/internal/control"
	"odradek/connect/internal/herder"
	"odradek/connect/internal/pipeline"
)

const (
	foregroundGroup  = groupDefault + runSuffix
	progressInterval = 250 * time.Millisecond
)

// ErrReplaced is wrapped in the error that RunConnector returns when a later run, a worker or a
// change of the offsets takes over.
var ErrReplaced = errors.New("another run has taken over, or a worker or " +
	"`connect offsets --run`; to run two connectors, give them different names")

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
// The offsets follow a connector between the workers of group G and the runs of group G-run. The
// run halts if those workers have not stopped the connector.
//
// progress, if not nil, is called a few times per second and at the end. It must not block.
func RunConnector(
	ctx context.Context, config Config, settings map[string]string, progress func(Progress),
) (err error) {
	w, err := newRun(config, settings["name"])
	if err != nil {
		return err
	}
	p, err := w.parse(settings)
	if err != nil {
		return err
	}
	hc := herder.Config{Only: p.Name}
	var latest herder.Snapshot
	var reported time.Time
	defer func() {
		w.config.Metrics.endRun(p.Name, err)
		if !reported.IsZero() {
			progress(summarize(p, latest))
		}
	}()
	w.config.Metrics.observeRun(p, latest)
	hc.Observe = func(s herder.Snapshot) {
		latest = s
		w.config.Metrics.observeRun(p, s)
		if progress != nil && time.Since(reported) >= progressInterval {
			reported = time.Now()
			progress(summarize(p, s))
		}
	}
	for {
		err := w.runUntilRestored(ctx, p, settings, hc)
		if !errors.Is(err, herder.ErrRestored) {
			return err
		}
		hc.Totals = latest
		hc.Survived = true
		w.config.ID = rand.Text() // the restored spec has the previous ID
	}
}

// runUntilRestored takes a connector over and runs it, at most until herder.ErrRestored.
func (w *Worker) runUntilRestored(
	ctx context.Context, p parsed, settings map[string]string, hc herder.Config,
) error {
	hc.OnlySpec = w.runSpec(p)
	c, err := w.takeOver(ctx, p, hc.OnlySpec)
	if errors.As(err, new(*connect.HaltError)) { // the process may continue with other connectors
		w.config.Logger.Error("connector halted", "connector", p.Name, "error", err)
	}
	if err != nil {
		return unlessStopped(ctx, err)
	}
	c.close()
	err = w.runHerder(ctx, hc, func(*herder.Task) map[string]string { return settings })
	if errors.Is(err, herder.ErrReplaced) {
		return fmt.Errorf("connector %q: %w", p.Name, ErrReplaced)
	} else if errors.Is(err, herder.ErrHalted) {
		return connect.Halt(fmt.Errorf("connector %q %w", p.Name, err))
	}
	return err
}

// newRun returns a worker for the foreground runs of one connector.
func newRun(config Config, connector string) (*Worker, error) {
	w, err := newOffline(config)
	if err != nil {
		return nil, err
	}
	w.config.setRunDefaults(connector)
	return w, w.config.check()
}

// runSpec returns what a run stores. Of its settings, those are the ones that locate the offsets.
func (w *Worker) runSpec(p parsed) herder.Spec {
	spec := p.spec(map[string]string{runKey: w.config.ID, "connector.class": p.Plugin.Name})
	if !spec.Source {
		spec.Config[pipeline.GroupSetting] = p.Group(p.Name)
		spec.Config["topics"] = strings.Join(p.Topics, ",")
	}
	return spec
}

// takeOver stores the spec of this run, and takes the connector over from earlier runs and from
// workers. A spec without tasks prepares a change of the offsets. The caller closes the result.
func (w *Worker) takeOver(ctx context.Context, p parsed, spec herder.Spec) (*cluster, error) {
	c, err := openCluster(ctx, &w.config)
	if err != nil {
		return nil, err
	}
	if err := checkRehearsal(c, p); err != nil {
		c.close()
		return nil, err
	}
	var topic string
	err = c.await(&w.config, func() (err error) {
		topic, err = registerRun(c.gateway, c.store, w.config.layout(), p.Name, spec)
		return err
	})
	if err == nil && topic != w.config.OffsetTopic {
		c.close()
		w.config.OffsetTopic = topic
		if c, err = openCluster(ctx, &w.config); err != nil {
			return nil, err
		}
	}
	if err == nil {
		err = w.identify(ctx, c)
	}
	if err == nil {
		claim := w.newClaim(c.gateway, p, spec.Source)
		claim.Peers = append(claim.Peers, successors(spec)...)
		claim.Altering = spec.Tasks == 0
		err = retry(c.gateway, claim.Logger, claimDelayMax, func() error { return w.take(claim) })
	}
	if errors.Is(err, herder.ErrReplaced) {
		err = fmt.Errorf("connector %q: %w", p.Name, ErrReplaced)
	}
	if err != nil {
		c.close()
		return nil, err
	}
	return c, nil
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
