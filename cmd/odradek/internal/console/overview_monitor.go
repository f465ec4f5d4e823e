package console

import (
	"context"
	"sync"
	"time"

	"odradek/client/admin"
	"odradek/cmd/odradek/internal/console/web"
)

const (
	// probeTimeout is how long a broker with few partitions may take to respond.
	probeTimeout = 3 * time.Second
	// overviewFirstWait is how long a page load waits for the probes before it shows only the
	// metadata.
	overviewFirstWait = 350 * time.Millisecond
	// partitionsPerSecond limits the sampling rate. The interval between snapshots grows with the
	// number of partitions, up to intervalMax.
	partitionsPerSecond = 2000
	intervalMin         = 900 * time.Millisecond
	intervalMax         = 30 * time.Second
	// snapshotGrace is how long after its interval a snapshot still counts as current.
	snapshotGrace = 15 * time.Second
)

// snapshot is the state of the cluster at one time. It is immutable once published.
type snapshot struct {
	*admin.Health
	// Probed is false if the snapshot has only metadata.
	Probed  bool
	Traffic traffic
	// Reassigning is the number of partitions being reassigned. checkReassignments sets it.
	Reassigning int
	samples     samples
	taken       time.Time
}

// interval is the minimum time until the next snapshot.
func (s *snapshot) interval() time.Duration {
	scaled := time.Duration(s.Partitions) * time.Second / partitionsPerSecond
	return min(max(scaled, intervalMin), intervalMax)
}

// monitor takes the snapshots for a session. All of the session's browser tabs share it, and it
// runs at most one survey at a time.
type monitor struct {
	mutex   sync.Mutex
	latest  *snapshot
	running *survey
}

// survey is a snapshot in progress. Closing read publishes draft, a preliminary snapshot with only
// metadata. Closing done publishes result and err.
type survey struct {
	read, done    chan struct{}
	draft, result *snapshot
	err           error
}

// observe returns a recent snapshot. Only a live update waits for slow brokers.
func observe(r *web.Request) (*snapshot, error) {
	latest, next := web.State[monitor](r.Session).refresh(r.Session, r.Timeout())
	if next == nil {
		return latest, nil
	}
	var slow <-chan time.Time
	var read <-chan struct{}
	if !r.Live() {
		slow = time.After(overviewFirstWait)
	}
	for {
		select {
		case <-next.done:
			return next.result, next.err
		case <-slow:
			if read = next.read; latest != nil {
				return latest, nil
			}
		case <-read:
			return next.draft, nil
		case <-r.Context().Done():
			return nil, web.Wrap("check the cluster", r.Context().Err())
		}
	}
}

// refresh returns the current snapshot, or nil. If a new snapshot is due, it also returns the
// survey that produces it.
func (m *monitor) refresh(session *web.Session, timeout time.Duration) (*snapshot, *survey) {
	m.mutex.Lock()
	defer m.mutex.Unlock()
	if m.latest != nil {
		if overdue := time.Since(m.latest.taken) - m.latest.interval(); overdue < 0 {
			return m.latest, nil
		} else if overdue > snapshotGrace {
			m.latest = nil
		}
	}
	if m.running == nil {
		s, previous := &survey{read: make(chan struct{}), done: make(chan struct{})}, m.latest
		m.running = s
		go func() { // ends at its timeouts or with the session
			s.result, s.err = s.run(session, timeout, previous)
			m.mutex.Lock()
			defer m.mutex.Unlock()
			m.latest, m.running = s.result, nil
			close(s.done)
		}()
	}
	return m.latest, m.running
}

func (s *survey) run(session *web.Session, timeout time.Duration, previous *snapshot) (
	*snapshot, error) {
	client, picker := session.Client(), web.State[admin.BrokerPicker](session)
	ctx, cancel := context.WithTimeout(client.Context(), timeout)
	defer cancel()
	broker, err := picker.Pick(ctx, client)
	if err != nil {
		return nil, err
	}
	h, err := admin.ReadHealth(ctx, broker)
	if err != nil {
		return nil, err
	}
	if previous == nil {
		s.draft = &snapshot{Health: admin.HealthOf(h.Metadata), Traffic: unmeasuredTraffic()}
		close(s.read)
	}
	next := &snapshot{Health: h, Probed: true, Traffic: unmeasuredTraffic()}
	h.Survey(client.Context(), client, probeTimeout+next.interval()/10)
	for _, id := range h.BrokerIDs() {
		// Prefer a broker that reported the quorum's state. A broker that is isolated from the
		// controllers has stale metadata.
		if h.Brokers[id].Quorum.State != nil {
			picker.Prefer(client.Broker(int(id)))
			break
		}
	}
	h.ProbeHealing(client.Context(), client, probeTimeout)
	next.checkReassignments(ctx, broker)
	next.samples, next.taken = samplesOf(h), time.Now()
	if previous != nil {
		next.Traffic = measureTraffic(previous.samples, next.samples)
	}
	return next, nil
}
