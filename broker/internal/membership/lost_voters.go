package membership

import (
	"slices"

	"odradek/controller/quorum"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/metadata/record"
	"odradek/core/task"
)

// applyLostVoters returns the membership without the voters in --lost-voters, if removing them is
// necessary and safe.
func (m *Member) applyLostVoters(t *task.Task, past *quorumHistory) membership {
	state := m.identity.member
	if state.outlived != joinIDs(m.lost) {
		state.outlived = ""
	}
	if len(m.lost) == 0 {
		if state.forkCause == forkRequested {
			state.forkCause = ""
		}
		return state
	}
	if m.joins != nil && m.isDeclaredLost() {
		return state // this node replaces a lost voter, as the flag intends
	}
	if reason := m.reasonNotToFork(t, state.remaining(past.voters)); reason != "" {
		m.World.Log.Warn("--lost-voters is ignored", "reason", reason)
		return state
	}
	return state.fork(past, m.lost, forkRequested)
}

// isDeclaredLost reports whether --lost-voters names this node.
func (m *Member) isDeclaredLost() bool { return slices.Contains(m.lost, m.Node.NodeID) }

// reasonNotToFork returns why --lost-voters must be ignored, or "".
func (m *Member) reasonNotToFork(t *task.Task, voters []record.VoterNode) string {
	state, self := m.identity.member, m.Node.NodeID
	left := slices.DeleteFunc(voterIDs(voters),
		func(id kafka.BrokerID) bool { return slices.Contains(m.lost, id) })
	switch {
	case state.forkCause == forkRequested &&
		!slices.ContainsFunc(m.lost, func(id kafka.BrokerID) bool { return !state.hasLost(id) }):
		// Replacement nodes may be using these IDs by now, and be only temporarily down.
		return "it has already been applied; start once without it"
	case state.outlived == joinIDs(m.lost):
		// The flag was left set on a node that has got a new disk since, or has been set again.
		return "the quorum has worked since the flag was set; start once without it"
	case len(left) == len(voters):
		return "it names no voter"
	case len(left) > len(voters)/2:
		return "a majority remains; run `odradek cluster remove NODE --voter-only --yes`"
	case m.isDeclaredLost(), len(left) > 0 && !slices.Contains(left, self),
		m.Node.Cluster != nil && !m.Node.Cluster.Roles.Controller:
		return "this node is not a surviving voter"
	}
	for _, v := range voters {
		for _, e := range v.Endpoints {
			at := config.JoinHostPort(e.Host, e.Port)
			if !slices.Contains(left, v.ID) && m.dialer.Reachable(t, env.Address(at)) {
				return "the voter at " + at + " accepts connections, so it is not lost"
			}
		}
	}
	return ""
}

// fork returns the membership without the lost voters. The quorum continues in a new, higher epoch;
// see quorum.ForkEpoch.
func (m membership) fork(past *quorumHistory, lost []kafka.BrokerID, cause string) membership {
	voters := m.remaining(past.voters)
	// The rank is the position of the first surviving voter, so all surviving voters compute the same
	// fork epoch. If none survives, this node is an observer and ranks after all voters.
	rank := slices.IndexFunc(voterIDs(voters),
		func(id kafka.BrokerID) bool { return !slices.Contains(lost, id) })
	if rank < 0 {
		rank = len(voters)
	}
	m.lost = slices.Clone(m.lost)
	for _, v := range voters {
		if slices.Contains(lost, v.ID) {
			m.lost = append(m.lost, v.Voter)
		}
	}
	m.peers, m.forkEpoch, m.forkCause = nil, quorum.ForkEpoch(past.epoch, rank), cause
	return m
}

// remaining returns the voters that are not lost. A node that reuses a lost voter's node ID is
// kept, because its directory ID differs.
func (m membership) remaining(voters []record.VoterNode) []record.VoterNode {
	return slices.DeleteFunc(slices.Clone(voters),
		func(v record.VoterNode) bool { return slices.Contains(m.lost, v.Voter) })
}

// withoutLost returns a voter set as it is after a fork. It adds the directory ID to this node's
// entry. That makes a static quorum dynamic, so that voters can be added again.
func (m *Member) withoutLost(voters []record.VoterNode) []record.VoterNode {
	state := m.identity.member
	if state.forkEpoch == 0 {
		return voters
	}
	if voters = state.remaining(voters); len(voters) == 0 {
		return []record.VoterNode{m.SelfAsVoter()}
	}
	for i, v := range voters {
		if v.Voter == (record.Voter{ID: m.Node.NodeID}) {
			voters[i] = m.SelfAsVoter()
		}
	}
	return voters
}

// ExcludesVoters reports whether the voter set in the metadata still has lost voters.
func (m *Member) ExcludesVoters(written []record.VoterNode) bool {
	return len(m.identity.member.remaining(written)) < len(written)
}

// NewlyLost returns the lost voters whose removal the voter set in the metadata does not show yet.
// That set is empty for a static quorum, until a fork makes the quorum dynamic.
func (m *Member) NewlyLost(written []record.VoterNode) (ids []kafka.BrokerID) {
	for _, lost := range m.identity.member.lost {
		isLost := func(v record.VoterNode) bool { return v.Voter == lost }
		if len(written) == 0 || slices.ContainsFunc(written, isLost) {
			ids = append(ids, lost.ID)
		}
	}
	return ids
}
