package streams

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"maps"
	"net/http"
	"slices"
	"sync"
	"time"

	"odradek/client/gateway"
	"odradek/client/gateway/franz"
	"odradek/netio/wait"
	"odradek/streams/internal/engine"
)

const (
	probeInterval = 2 * time.Second
	// probeIntervalPerPartition bounds the cost of probes for a thread with thousands of partitions.
	probeIntervalPerPartition = time.Millisecond
	// outageMax is how long a coordinator or a leader may be unreachable before the instance counts as
	// disconnected. It allows for a failover, which takes a broker's session timeout of 9 seconds.
	outageMax = 10 * time.Second
	// reviewInterval bounds the delay of a state change that only the passing of time causes.
	reviewInterval = 250 * time.Millisecond
)

// ReadinessHandler serves a readiness probe, such as that of Kubernetes. It responds with 200 and
// "ready", or with 503 and [Metrics.NotReadyReason].
//
// An instance becomes ready once it is running and has restored the tasks that it is about to take
// over, so a rolling restart waits for that. It stays ready through later rebalances and restores,
// because its other tasks keep running. It is not ready while it is starting, disconnected, stalled
// or stopping. Do not use the handler as a liveness probe: a restart does not end an outage.
func (a *App) ReadinessHandler() http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "text/plain; charset=utf-8")
		reason := a.monitor.review().notReady
		if reason != "" {
			w.WriteHeader(http.StatusServiceUnavailable)
		}
		fmt.Fprintln(w, cmp.Or(reason, "ready"))
	})
}

// monitor derives the state of an instance from its threads' reports and the clock. It never waits
// for a thread, so it works while one is blocked.
type monitor struct {
	now func() time.Time
	// wake signals that changes has grown. It is nil without a listener.
	wake chan struct{}

	lock              sync.Mutex
	threads           []threadHealth
	stopping, stopped bool
	warm              bool // the instance has been running without a warm-up replica
	state             State
	changes           []State // the states that the listener has yet to receive
}

// threadHealth is what the engine and the probe of one thread last reported.
type threadHealth struct {
	phase         State
	joined        bool // the thread has received an assignment
	warmingUp     bool
	stall         engine.Stall
	coordinator   outage
	partitions    map[gateway.TopicPartition]outage // replaced by each probe, never changed
	longestOutage outage
}

// outage is a series of failed probes. The zero value means that the last probe succeeded.
type outage struct {
	since time.Time
	cause string
}

// health is the monitor's verdict.
type health struct {
	state       State
	notReady    string
	unreachable time.Duration
	stopping    bool // or stopped
}

func newMonitor(config Config) *monitor {
	m := &monitor{now: time.Now, state: StateStarting, threads: make([]threadHealth, config.Threads)}
	for i := range m.threads {
		m.threads[i].phase = StateStarting
	}
	if config.OnStateChange != nil {
		m.wake = make(chan struct{}, 1)
	}
	return m
}

// start starts the monitor's goroutines. The function that it returns enters StateStopped, and
// waits until the listener has received that.
func (m *monitor) start(
	ctx context.Context, logger *slog.Logger, listener func(from, to State),
) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	running.Go(func() {
		m.watch(ctx, logger)
		m.beginStop()
	})
	if listener != nil {
		running.Go(func() { m.notify(listener) })
	}
	return func() {
		cancel()
		m.update(func() { m.stopped = true })
		running.Wait()
	}
}

// beginStop freezes the state, because a thread that closes its tasks would seem to be starting.
func (m *monitor) beginStop() { m.update(func() { m.stopping = true }) }

// watch reviews the state until ctx is done, and logs the start and the end of each fault.
func (m *monitor) watch(ctx context.Context, logger *slog.Logger) {
	for last := StateStarting; wait.Sleep(ctx, reviewInterval); {
		h := m.review()
		if h.state.faulty() && h.state != last {
			logger.Warn("the instance is not ready", "reason", h.notReady)
		} else if last.faulty() && !h.state.faulty() {
			logger.Info("the instance has recovered", "state", h.state)
		}
		last = h.state
	}
}

func (s State) faulty() bool { return s == StateDisconnected || s == StateStalled }

func (m *monitor) notify(listener func(from, to State)) {
	for from := StateStarting; from != StateStopped; {
		<-m.wake
		m.lock.Lock()
		changes := m.changes
		m.changes = nil
		m.lock.Unlock()
		for _, to := range changes {
			listener(from, to)
			from = to
		}
	}
}

// published records a thread's new view.
func (m *monitor) published(index int, v *engine.View) {
	m.update(func() {
		t := &m.threads[index]
		if !t.joined && v.Rebalances > 0 {
			*t = threadHealth{} // the outage that delayed the start is over, whatever the last probe found
		}
		t.phase, t.joined, t.stall = phaseOf(v), v.Rebalances > 0, v.Stall
		t.warmingUp = slices.ContainsFunc(v.Tasks, func(s engine.TaskStatus) bool { return s.Warmup })
	})
}

// probe checks what a thread depends on, until ctx is done.
func (a *App) probe(ctx context.Context, index int, probe *franz.Probe) {
	for ctx.Err() == nil {
		var partitions []gateway.TopicPartition
		a.threads[index].read(func(v *engine.View) bool { partitions = v.AllReads(); return true })
		start := time.Now()
		failed, err := probe.Check(ctx, a.graph.Application, partitions)
		if ctx.Err() == nil {
			a.monitor.probed(index, start, failed, err)
		}
		interval := max(probeInterval, time.Duration(len(partitions))*probeIntervalPerPartition)
		wait.Sleep(ctx, interval-time.Since(start))
	}
}

// probed records the result of a probe that began at start.
func (m *monitor) probed(
	index int, start time.Time, failed map[gateway.TopicPartition]error, coordinatorErr error,
) {
	extend := func(o outage, target string, err error) outage {
		if err == nil {
			return outage{}
		}
		return outage{cmp.Or(o.since, start), fmt.Sprintf("cannot reach %s: %v", target, err)}
	}
	m.update(func() {
		t, partitions := &m.threads[index], map[gateway.TopicPartition]outage{}
		t.coordinator = extend(t.coordinator, "the group coordinator", coordinatorErr)
		t.longestOutage = t.coordinator
		for _, p := range slices.SortedFunc(maps.Keys(failed), gateway.TopicPartition.Compare) {
			partitions[p] = extend(t.partitions[p], "the leader of "+p.String(), failed[p])
			t.longestOutage = t.longestOutage.longer(partitions[p])
		}
		t.partitions = partitions
	})
}

func (o outage) longer(other outage) outage {
	if o.since.IsZero() || !other.since.IsZero() && other.since.Before(o.since) {
		return other
	}
	return o
}

func (o outage) duration(now time.Time) time.Duration { return now.Sub(cmp.Or(o.since, now)) }

// isUnreachable reports whether a task of a thread's view needs a partition that is unreachable.
func (m *monitor) isUnreachable(index int, v *engine.View, task engine.TaskStatus) bool {
	m.lock.Lock()
	outages, now := m.threads[index].partitions, m.now()
	m.lock.Unlock()
	return len(outages) > 0 && slices.ContainsFunc(v.Reads(task),
		func(p gateway.TopicPartition) bool { return outages[p].duration(now) >= outageMax })
}

func (m *monitor) review() health { return m.update(func() {}) }

// update calls change under the lock, and queues a resulting change of state for the listener.
func (m *monitor) update(change func()) health {
	m.lock.Lock()
	defer m.lock.Unlock()
	change()
	h := m.evaluate(m.now())
	if h.state != m.state && m.wake != nil {
		m.changes = append(m.changes, h.state)
		select {
		case m.wake <- struct{}{}:
		default:
		}
	}
	m.state = h.state
	return h
}

func (m *monitor) evaluate(now time.Time) health {
	switch {
	case m.stopped:
		return health{state: StateStopped, notReady: "stopped", stopping: true}
	case m.stopping:
		return health{state: m.state, notReady: "stopping", stopping: true}
	}
	var longest outage
	var stall string
	phase, joined, warmingUp := StateRunning, false, false
	for _, t := range m.threads {
		phase, longest = earlierPhase(phase, t.phase), longest.longer(t.longestOutage)
		joined, warmingUp = joined || t.joined, warmingUp || t.warmingUp
		if t.joined && !now.Before(t.stall.At) {
			stall = t.stall.Reason
		}
	}
	m.warm = m.warm || phase == StateRunning && !warmingUp
	h := health{state: phase, unreachable: longest.duration(now)}
	switch {
	case joined && h.unreachable >= outageMax:
		h.state, h.notReady = StateDisconnected, "disconnected: "+longest.cause
	case stall != "":
		h.state, h.notReady = StateStalled, "stalled: "+stall
	case phase == StateStarting:
		h.notReady = "starting: " + cmp.Or(longest.cause, "waiting for topics, global tables or tasks")
	case !m.warm:
		h.notReady = "starting: restoring the first tasks"
	}
	return h
}

// phaseOf returns the state of a thread that is neither disconnected nor stalled.
func phaseOf(v *engine.View) State {
	switch {
	case v.Rebalances == 0 || v.Partitions() == nil:
		return StateStarting
	case !v.Assigned:
		return StateRebalancing
	case slices.ContainsFunc(v.Tasks,
		func(t engine.TaskStatus) bool { return t.Active && !t.Running }):
		return StateRestoring
	}
	return StateRunning
}

// earlierPhase combines the phases of two threads.
func earlierPhase(a, b State) State {
	for _, phase := range [...]State{StateStarting, StateRebalancing, StateRestoring} {
		if a == phase || b == phase {
			return phase
		}
	}
	return StateRunning
}
