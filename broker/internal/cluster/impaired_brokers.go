package cluster

import (
	"slices"
	"time"

	"odradek/controller"
	"odradek/controller/raft"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/internal/base/dirstate"
)

// The active controller moves roles away from full and stalled directories, and gives up its own
// role if it is affected. See controller/impaired.go, and progress.go for the broker's side.

// relieveBrokers runs once in a heartbeat interval, however often it is called.
func (c *activeController) relieveBrokers(t *task.Task) {
	s := c.manager
	if t.Now() < c.nextRelief {
		return
	}
	c.nextRelief = t.Now().Plus(kafka.Milliseconds(s.Node.Cluster.HeartbeatMs))
	var impaired []kafka.BrokerID
	for b := range c.image.Brokers() {
		var state dirstate.State
		for _, e := range c.sessions.Impaired(b.ID) {
			if e.Name != dirstate.MetadataDir {
				state |= e.State
			}
		}
		if state == 0 || b.Fenced {
			continue
		}
		if impaired = append(impaired, b.ID); !slices.Contains(c.impaired, b.ID) {
			s.World.Log.Error("broker's disk is "+state.String()+"; healthy replicas take over",
				"broker", b.ID, "remedy", "free space or check the device; the broker's log names it")
		}
	}
	if c.impaired = impaired; len(impaired) > 0 {
		c.runDecision(t, controller.View.RelieveFullBrokers)
	}
}

// resignation is the state of resignIfImpaired. It outlives each activeController.
type resignation struct {
	// impaired counts the consecutive checks at which this node was an impaired controller.
	impaired int
	// notBefore is when this node may resign again, unless appendFailed: the metadata log has
	// rejected a write for lack of space.
	notBefore    kafka.Instant
	appendFailed bool
}

const (
	// checksBeforeResigning gives disks that fill up together the time to be reported.
	checksBeforeResigning = 3
	// resignInterval limits elections when the successor is impaired, too. A node that is only a
	// controller sends no heartbeats, so the state of its disk is unknown.
	resignInterval = 10 * time.Minute
)

// resignIfImpaired hands the quorum over if this node cannot apply metadata, or before its reserved
// space is used up. It does not run in a task of the controller, which may be waiting for the disk.
func (s *Manager) resignIfImpaired() {
	w, dir, now := &s.resignation, s.store.Metadata, s.World.Loop.Now()
	if !s.MetadataStalled && dir.State() == 0 {
		*w = resignation{}
		return
	}
	if s.controller == nil || !s.quorum.Leads() {
		w.impaired = 0
		return
	}
	w.impaired++
	// A slow or full directory still works, so it does not justify one election after another.
	stuck := dir.IsBlocked() || s.MetadataStalled && dir.State() == 0
	due := w.impaired >= checksBeforeResigning && (now >= w.notBefore || w.appendFailed)
	if !stuck && !due || !s.controller.hasSuccessor(now) {
		return
	}
	*w = resignation{notBefore: now.Plus(resignInterval)}
	s.World.Log.Warn("resigning as quorum leader", "epoch", s.quorum.Epoch(),
		"metadata_directory", dir.State().String(), "applies_metadata", !s.MetadataStalled)
	s.quorum.Resign()
}

// hasSuccessor reports whether a healthy voter can be elected. This node cannot vote while its
// directory is blocked.
func (c *activeController) hasSuccessor(now kafka.Instant) bool {
	s, healthy, votes := c.manager, false, 0
	if !s.store.Metadata.IsBlocked() {
		votes++
	}
	for _, p := range s.quorum.Followers() {
		if !p.Observer && now.Since(p.Heard) < kafka.Milliseconds(s.Node.Cluster.FetchMs) {
			healthy, votes = healthy || c.isFit(p), votes+1
		}
	}
	return healthy && votes > len(s.quorum.Voters())/2
}

func (c *activeController) isFit(voter raft.Progress) bool {
	report := c.sessions.Impaired(voter.Voter.ID)
	return voter.End >= c.log.committedEnd() &&
		report.Of(dirstate.Node)|report.Of(dirstate.MetadataDir) == 0
}
