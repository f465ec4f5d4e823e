package quorum

import (
	"odradek/core/kafka"
	"odradek/core/metadata/config"
)

// leaderHint is a leader's endpoint, learned from a request or response. It takes precedence over
// the endpoints in the log's voter set, because the leader may have become a voter or changed its
// address in a record that this node can only fetch from that leader.
type leaderHint struct {
	at    config.Voter
	epoch kafka.LeaderEpoch
	// fromLeader is set if the leader itself sent the endpoint.
	fromLeader bool
}

// updateHint records a leader's endpoint, unless it is from an older epoch. Within an epoch the
// leader's own report wins, because other nodes may be out of date.
func (q *Quorum) updateHint(at config.Voter, epoch kafka.LeaderEpoch, fromLeader bool) {
	if h := &q.leaderHint; epoch > h.epoch || epoch == h.epoch && (fromLeader || !h.fromLeader) {
		q.leaderHint = leaderHint{at, epoch, fromLeader}
	}
}

// hasCurrentHint reports whether the hint applies to id in the current epoch. A static quorum takes
// its endpoints from the configuration instead.
func (q *Quorum) hasCurrentHint(id kafka.BrokerID) bool {
	h := &q.leaderHint
	return h.at.ID == id && h.at.Host != "" && h.epoch >= q.Epoch() && q.Dynamic()
}
