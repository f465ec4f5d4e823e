package kraft

import (
	"slices"
	"time"

	"odradek/controller"
	"odradek/controller/raft"
	"odradek/core/kafka"
	"odradek/core/protocol/dirstate"
	"odradek/core/protocol/walltime"
	"odradek/core/task"
)

// A broker is impaired if one of its log directories is full or stalled. The active controller
// moves partition leadership and ISR membership away from such directories, and resigns if its own
// node is affected. See controller/impaired.go, and progress.go for the broker's side.

// relieveBrokers moves leadership and ISR membership away from impaired brokers, at most once per
// heartbeat interval.
func (c *activeController) relieveBrokers(t *task.Task) {
	m := c.manager
	if t.Now() < c.nextRelief {
		return
	}
	c.nextRelief = t.Now().Plus(kafka.Milliseconds(m.Node.Cluster.HeartbeatMs))
	var impaired []kafka.BrokerID
	wrongClock := false
	for b := range c.image.Brokers() {
		var state dirstate.State
		for _, e := range c.sessions.Impaired(b.ID) {
			if e.Name == dirstate.Clock {
				wrongClock = wrongClock || !b.Fenced
			} else if e.Name != dirstate.MetadataDir {
				state |= e.State
			}
		}
		if state == 0 || b.Fenced {
			continue
		}
		if impaired = append(impaired, b.ID); !slices.Contains(c.impaired, b.ID) {
			m.World.Log.Error("broker's disk is "+state.String()+"; healthy replicas take over",
				"broker", b.ID, "remedy", "free space or check the device; the broker's log names it")
		}
	}
	if c.hadWrongClock {
		c.balancedAt = kafka.NoOffset // a corrected clock changes no metadata
	}
	c.hadWrongClock = wrongClock
	if c.impaired = impaired; len(impaired) > 0 || wrongClock {
		c.runDecision(t, controller.View.RelieveFullBrokers)
	}
}

// resignation is the state of resignIfImpaired. It outlives each activeController.
type resignation struct {
	// impaired counts the consecutive checks at which this node was an impaired controller.
	impaired int
	// notBefore is the earliest time of the next resignation. appendFailed is set after a metadata
	// append has failed for lack of space, and allows a resignation before that time.
	notBefore    kafka.Instant
	appendFailed bool
}

const (
	// checksBeforeResigning is the number of consecutive impaired checks before the leader resigns. If
	// other nodes' disks fill up at the same time, the delay lets them report it, so that they do not
	// count as healthy successors.
	checksBeforeResigning = 3
	// resignInterval is the minimum time between resignations. It limits repeated elections when the
	// successor is impaired too, which cannot be ruled out: a controller-only node sends no
	// heartbeats, so the state of its disk is unknown.
	resignInterval = 10 * time.Minute
)

// resignIfImpaired resigns as quorum leader if this node cannot apply metadata, if its clock is
// wrong, or if its metadata directory is stalled or full. On a full disk it resigns before the
// reserved space runs out. It runs outside the controller's tasks, which may be blocked on the
// disk.
func (m *Manager) resignIfImpaired() {
	w, dir, now := &m.resignation, m.store.Metadata, m.World.Loop.Now()
	if !m.MetadataStalled && dir.State() == 0 && m.Clock.Status() != walltime.Wrong {
		*w = resignation{}
		return
	}
	if m.controller == nil || !m.quorum.Leads() {
		w.impaired = 0
		return
	}
	w.impaired++
	// Resign immediately only if the node is stuck. A slow or full directory still works, so it does
	// not justify repeated elections.
	stuck := dir.IsBlocked() || m.MetadataStalled && dir.State() == 0
	due := w.impaired >= checksBeforeResigning && (now >= w.notBefore || w.appendFailed)
	if !stuck && !due || !m.controller.hasSuccessor(now) {
		return
	}
	*w = resignation{notBefore: now.Plus(resignInterval)}
	m.World.Log.Warn("resigning as quorum leader", "epoch", m.quorum.Epoch(),
		"metadata_directory", dir.State().String(), "applies_metadata", !m.MetadataStalled,
		"clock", m.Clock.Status().String())
	m.quorum.Resign()
}

// hasSuccessor reports whether a healthy voter can be elected. This node's own vote counts towards
// the majority unless its metadata directory is blocked.
func (c *activeController) hasSuccessor(now kafka.Instant) bool {
	m, healthy, votes := c.manager, false, 0
	if !m.store.Metadata.IsBlocked() {
		votes++
	}
	for _, p := range m.quorum.Followers() {
		if !p.Observer && now.Since(p.Heard) < kafka.Milliseconds(m.Node.Cluster.FetchMs) {
			healthy, votes = healthy || c.isHealthyVoter(p), votes+1
		}
	}
	return healthy && votes > len(m.quorum.Voters())/2
}

func (c *activeController) isHealthyVoter(voter raft.Progress) bool {
	report := c.sessions.Impaired(voter.Voter.ID)
	return voter.End >= c.log.committedEnd() &&
		report.Of(dirstate.Node)|report.Of(dirstate.MetadataDir) == 0
}
