package quorum

import (
	"errors"
	"fmt"

	"odradek/controller/lineage"
	"odradek/controller/raft"
	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/peer"
	"odradek/core/task"
)

// If a majority of the voters start on reformatted disks, they begin a second metadata history
// under the same cluster ID, and Raft would mistake one history for an outdated copy of the other.
// So a node probes a peer's history (probe.go):
//   - on each new connection and before each pre-vote,
//   - before it accepts a new epoch from the peer, and
//   - before it applies the first Fetch response of a leader's epoch.
//
// The node exchanges nothing else with a peer of another history. If that peer is a leader, and
// this node's own history has no leader, the node stops.

// conflictTimeouts is how long, in fetch timeouts, a conflict must last before this node stops.
// Throughout that time, the only reachable leader must have another history. If that leader has
// lost its majority, it resigns before the time is up, and so cannot make this node stop.
const conflictTimeouts = 3

const conflictRemedy = "if nodes run on empty directories because their disks are not mounted, " +
	"stop them all, mount the disks and restart; otherwise keep one side, and restart the nodes of " +
	"the other with empty log directories"

var errUnverified = errors.New("the leader's history is not verified")

// probeResult is the result of the last probe on the connection to a peer.
type probeResult struct {
	// epoch and leader are the current epoch and leader according to the peer.
	epoch  kafka.LeaderEpoch
	leader kafka.BrokerID
	// verified is set if the peer leads that epoch and has this node's history.
	verified bool
	// committed is the last batch that the peer knows to be committed. empty is set if the peer
	// reports that it has no committed batch.
	committed image.Provenance
	empty     bool
}

// conflictPeriod is a series of probes that found a leader of another history.
type conflictPeriod struct{ first, last kafka.Instant }

// exchangeChecked is like exchangeWithin, but fails if the peer has another history.
func (q *Quorum) exchangeChecked(t *task.Task, to *peer.Peer, e *raft.Send,
	deadline kafka.Instant) (*raft.Response, error) {
	timeout := deadline.Since(t.Now())
	vote, votes := e.Request.(*raft.Vote)
	_, fetches := e.Request.(*raft.Fetch)
	q.expireProbe(e.To, to)
	// BeginQuorumEpoch and EndQuorumEpoch need no probe here, because their recipient probes the
	// leader.
	if _, known := q.probes[e.To]; (votes || fetches) && !known || votes && vote.Pre {
		if err := q.checkPeer(t, to, e.To, q.probeEpoch(), false); err != nil {
			return nil, err
		}
	}
	if p, known := q.probes[e.To]; known && votes && !q.mayRequestVote(t, e.To) {
		return &raft.Response{Epoch: p.epoch, Leader: p.leader}, nil
	}
	response, err := q.exchangeWithin(t, to, e, t.Now().Plus(timeout))
	switch {
	case errors.Is(err, errOtherQuorum) && !votes && !fetches:
		_ = q.checkPeer(t, to, e.To, q.probeEpoch(), false) // probe only to log any history conflict
	case err != nil:
	case fetches && response.Code == kafka.None:
		if !q.isVerified(e.To, response.Epoch) {
			err = q.checkPeer(t, to, e.To, response.Epoch, true)
		}
		if err == nil && !q.isVerified(e.To, response.Epoch) {
			err = errUnverified
		}
		if err == nil {
			q.Machine.LeaderCommitted(response.HighWatermark)
		}
	case response.Epoch > max(q.Epoch(), q.probes[e.To].epoch):
		err = q.checkPeer(t, to, e.To, response.Epoch, false)
	}
	return response, err
}

// expireProbe discards a peer's probe result if the connection has closed, because a new one may
// lead to another process. It runs before each request.
func (q *Quorum) expireProbe(id kafka.BrokerID, to *peer.Peer) {
	if !to.Connected() {
		delete(q.probes, id)
	}
}

func (q *Quorum) isVerified(id kafka.BrokerID, epoch kafka.LeaderEpoch) bool {
	return q.probes[id].verified && q.probes[id].epoch == epoch
}

// isUnverifiedLeader reports whether id is another node whose leadership is known only from other
// nodes or from quorum-state.
func (q *Quorum) isUnverifiedLeader(id kafka.BrokerID) bool {
	return id != q.Self.ID && !q.isVerified(id, q.Epoch())
}

// mayRequestVote reports whether a voter's vote can be trusted. Raft assumes that no voter loses
// its state, and a static quorum has no directory IDs to detect such a loss. So this node requests
// no votes while it lacks a batch that any voter reports as committed, and none from a voter that
// has lost its log. These two rules prevent only elections that could lose committed records.
//
// Apache Kafka counts the vote of an empty voter. Here, three static voters hold no election while
// one is down and another is empty. A voter that has fetched only a part of its lost log is not
// recognized, and can help elect a voter that lacks committed records.
func (q *Quorum) mayRequestVote(t *task.Task, id kafka.BrokerID) bool {
	for _, v := range q.Voters() {
		if p, known := q.probes[v.ID]; known && q.lacks(p.committed) {
			return false
		}
	}
	// Do not count on a voter that once had a log and now has none. A quorum of two voters is exempt,
	// because each voter has all committed records.
	if q.probes[id].empty && len(q.Voters()) > 2 && !q.Reconfigurable() &&
		q.Machine.HasRegistered(t, id) {
		q.World.Log.Warn("a voter has lost its metadata log and cannot vote until it has caught up",
			"broker", id, "remedy", "mount its disk or start the other voters; if a majority of the "+
				"disks is permanently lost, stop those nodes and restart this one with --lost-voters")
		return false
	}
	return true
}

// stopIfAheadOfFork stops this node if the leader that it has rejected belongs to a fork, a quorum
// that was recovered with --lost-voters. It reports whether it stopped the node. The fork lacks
// records that this node has applied, and a running process cannot undo applied records. A restart
// discards those records, unless they are already in a snapshot.
func (q *Quorum) stopIfAheadOfFork(leader kafka.BrokerID) bool {
	own := q.Machine.Lineage()
	if own.IsEmpty() || q.Epoch()-own.Last.LeaderEpoch < GenerationGap {
		return false
	}
	err := fmt.Errorf("%w: node %d has recovered it with --lost-voters, and lacks changes that "+
		"this node has applied. To give them up, restart this node. If it exits again, first move "+
		"only %s-0 out of its log directory", lineage.ErrMetadataHistory, leader, kafka.MetadataTopic)
	q.Machine.Conflict(err)
	return true
}

// lacks reports whether the log is known to lack b. Batches discarded by --lost-voters do not
// count.
func (q *Quorum) lacks(b image.Provenance) bool {
	if b.LastOffset < q.Log.LogStartOffset() || q.Epoch()-b.LeaderEpoch >= GenerationGap {
		return false
	}
	if b.LastOffset >= q.Log.LogEndOffset() {
		return true
	}
	epoch := q.Log.EpochAt(b.LastOffset)
	return epoch >= 0 && epoch != b.LeaderEpoch
}

// rejectsLeader probes the sender of a BeginQuorumEpoch or EndQuorumEpoch request that would change
// the election state. An unreachable sender is accepted, and is probed before its records are
// applied.
func (q *Quorum) rejectsLeader(t *task.Task, id kafka.BrokerID, epoch kafka.LeaderEpoch) bool {
	if id == q.Self.ID || epoch < q.Epoch() || epoch == q.Epoch() && id == q.Leader() ||
		q.Machine.Lineage().IsEmpty() {
		return false
	}
	to := q.contact(id)
	return to != nil && errors.Is(q.checkPeer(t, to, id, epoch, false), lineage.ErrMetadataHistory)
}

// checkPeer probes a peer and records the result. The probe carries epoch, which must not exceed
// the peer's own epoch, because a higher one would depose a leader. The error wraps
// lineage.ErrMetadataHistory if the peer has another history.
func (q *Quorum) checkPeer(t *task.Task, to *peer.Peer, id kafka.BrokerID,
	epoch kafka.LeaderEpoch, mayDownload bool) error {
	began := t.Now()
	p := &probe{q: q, to: to, id: id, own: q.Machine.Lineage(), mayDownload: mayDownload}
	// Skip the probe: this node has no history to compare. mayDownload is set only after the peer has
	// served a Fetch, so the peer is known to be the leader.
	if p.own.IsEmpty() && mayDownload {
		q.probes[id] = probeResult{epoch: epoch, leader: id, verified: true, committed: p.own.Last}
		return nil
	}
	err := p.run(t, epoch)
	if err == nil && p.response.Code != kafka.ErrInconsistentClusterID {
		q.probes[id] = probeResult{epoch: p.response.Epoch, leader: p.response.Leader,
			verified:  p.verified,
			committed: p.theirs.Last, empty: p.reported && p.theirs.IsEmpty()}
	}
	if !errors.Is(err, lineage.ErrMetadataHistory) {
		return err
	}
	delete(q.probes, id)
	q.World.Log.Error("rejected a node with another metadata history", "broker", id,
		"address", to.Address(), "error", err, "remedy", conflictRemedy)
	var fatal error
	if p.response.Leader == id && q.conflictPersists(id, began) {
		fatal = fmt.Errorf("%w (leader: node %d at %s). This node's metadata and partitions are "+
			"unchanged; %s", err, id, to.Address(), conflictRemedy)
	}
	q.Machine.Conflict(fatal)
	return err
}

// conflictPersists records that a probe found a leader with another history, and reports whether
// the conflict has lasted for conflictTimeouts.
func (q *Quorum) conflictPersists(leader kafka.BrokerID, began kafka.Instant) bool {
	c, timeout := &q.conflict, conflictTimeouts*q.node.Timing.Fetch
	if c.last == 0 || began.Since(c.last) > timeout || q.HasLeader() && q.Leader() != leader {
		c.first = began
	}
	c.last = q.World.Loop.Now()
	return began.Since(c.first) >= timeout
}
