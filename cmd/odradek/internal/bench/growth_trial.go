package bench

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"odradek/netio/wait"
)

const (
	// fencingTimeout limits the check for fencing, which also runs after a row's timeout.
	fencingTimeout = 10 * time.Second
	// exitDelay is how long a node's exit may follow the errors on its connections.
	exitDelay = 200 * time.Millisecond
)

// trial is one run of a script on new nodes. What the script does before its first step is setup,
// which is not measured.
//
// Scripts do not handle errors; see load. They must therefore tolerate empty responses.
type trial struct {
	*growthLoad
	trialResult
	bench   *growthBench
	cluster *trialCluster
	// admin is the script's main connection. A restart replaces it.
	admin *conn
	// hasMetrics is false for a broker that ignores metrics.listener.
	hasMetrics bool

	// phase names the current step, or the one that failed.
	phase string
	// meter and probe are nil outside steps.
	meter *growthMeter
	probe *probe
	// leaderEpoch is that of the probe's topic when the probe started.
	leaderEpoch int32
}

// runTrial runs a dimension's script at one size.
func (b *growthBench) runTrial(ctx context.Context, d dimension, size int) trialResult {
	c, err := b.newCluster(d, size)
	if err != nil {
		b.run.progress("  %v", err)
		return trialResult{size: size, err: err}
	}
	t := &trial{growthLoad: newGrowthLoad(ctx, c.plain), bench: b, cluster: c, phase: "setup"}
	defer t.cancel(nil)
	t.size = size
	if t.check(c.start(ctx)) {
		t.prepare()
		d.script(t)
		t.pause()
	}
	t.retries = t.retried.Load()
	if !t.ok() {
		wait.Sleep(ctx, exitDelay)
	}
	// Prefer a node's crash, which probably caused any other error.
	if err := cmp.Or(c.exitError(), t.failure()); err != nil {
		t.err = fmt.Errorf("%s: %w%s", t.phase, err, connectionWarning(c.broker.OutputTail()))
	}
	interrupted := errors.Is(ctx.Err(), context.Canceled)
	if interrupted {
		b.run.progress("  %s: interrupted; cleaning up", formatCount(size))
	}
	t.err = cmp.Or(t.err, c.close())
	if !interrupted {
		b.run.progress("  %s: %s", formatCount(size), t.summary())
	}
	return t.trialResult
}

// connectionWarning returns a suffix for an error if a broker's log tells why it has closed
// connections. The load sees only that they are closed.
func connectionWarning(log string) string {
	for _, warning := range []string{"connections are refused", "too many connections"} {
		if _, rest, found := strings.Cut(log, warning); found {
			rest, _, _ = strings.Cut(rest, "\n")
			return "; the broker logged: " + warning + rest
		}
	}
	return ""
}

// prepare waits until the broker is unfenced, and creates the probe's topic.
func (t *trial) prepare() {
	t.admin = t.dial()
	t.await("brokers", 1, func() int { return len(t.admin.metadata([]string{}).Brokers) })
	t.createTopic(probeTopic, probeWidth(t.bench.shards))
	t.hasMetrics = listens(t.cluster.metrics)
}

// fixed returns the size of something that is the same at N and 10N. --scale only lowers it.
func (t *trial) fixed(n int) int { return scaled(n, min(t.bench.scale, 1)) }

// step ends the current step and begins another.
func (t *trial) step(name string) {
	t.endStep()
	if t.ok() && t.probe == nil {
		t.resume()
	}
	if t.ok() {
		t.phase = name
		t.meter = startGrowthMeter(t.cluster.pids()...)
	}
}

func (t *trial) endStep() {
	if t.meter == nil {
		return
	}
	used := t.meter.stop()
	t.meter = nil
	t.steps = append(t.steps, step{t.phase, used})
	if t.ok() {
		t.bench.run.progress("  %s: %s: %v", formatCount(t.size), t.phase, used)
	}
}

// resume starts the probe.
func (t *trial) resume() {
	t.leaderEpoch = t.admin.probeEpoch()
	target := probeTarget{Broker: t.cluster.plain, Width: probeWidth(t.bench.shards)}
	if !t.bench.combined {
		target.Controller = t.cluster.controller
	}
	var err error
	t.probe, err = startProbe(t.ctx, target)
	t.check(err)
}

// pause ends the current step, and stops the probe.
func (t *trial) pause() {
	t.endStep()
	if t.probe == nil {
		return
	}
	waited, err := t.probe.stop()
	t.probe = nil
	t.waits.merge(waited)
	t.check(err)
	if !t.bench.combined && !t.wasFenced() {
		t.fenced = t.checkFencing()
	}
}

// checkFencing reports whether the broker has been fenced since resume, or nil if it does not
// respond. Fencing takes a partition's only leader away, which increments the leader epoch.
func (t *trial) checkFencing() *bool {
	if errors.Is(context.Cause(t.ctx), context.Canceled) {
		return nil // interrupted
	}
	ctx, cancel := context.WithTimeout(context.Background(), fencingTimeout)
	defer cancel()
	l := newGrowthLoad(ctx, t.cluster.plain)
	c := l.dial()
	// Once the broker has applied a new metadata record, it has applied any earlier fencing.
	c.awaitMetadata()
	epoch := c.probeEpoch()
	if !t.check(l.failure()) {
		return nil
	}
	return new(epoch != t.leaderEpoch)
}

// restartAnd restarts the broker, which closes all connections. verify must return once the broker
// serves the script's state again.
func (t *trial) restartAnd(verify func()) {
	t.pause()
	if !t.ok() {
		return
	}
	t.phase = "restart"
	broker := t.cluster.broker
	if t.bench.kill {
		broker.Kill()
	} else if !t.check(broker.Stop(t.ctx)) {
		return
	}
	if !t.check(broker.Launch()) {
		return
	}
	m := startGrowthMeter(broker.PID())
	t.check(broker.Await(t.ctx))
	t.admin = t.dial()
	t.admin.listOffsets(topicSet{[]string{probeTopic}, 1}, latest)
	verify()
	used := m.stop()
	if t.ok() {
		t.restart = used
		t.bench.run.progress("  %s: restart: %v", formatCount(t.size), used)
	}
}
