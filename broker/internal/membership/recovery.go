package membership

import (
	"errors"
	"fmt"
	"slices"

	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/metadata/record"
	"odradek/core/task"
)

const backupRemedy = "replace the node's log directories with a backup"

// HasBeenMember reports whether meta.properties records that the directory has been in a quorum.
func (m *Member) HasBeenMember() bool { return m.identity.member.origin != "" }

// CheckSavedVoters compares the static voters in the settings with those in quorum-state. It
// replaces Check for a voter whose log is unreadable, before that log is set aside.
func (m *Member) CheckSavedVoters(saved []kafka.BrokerID) error {
	if !m.KeepsVoters() || !m.Node.Cluster.Roles.Controller || m.identity.member.forkEpoch > 0 {
		return nil
	}
	listed := voterIDs(m.listedVoters())
	saved = slices.Sorted(slices.Values(saved))
	if len(listed) == 0 || len(saved) == 0 || slices.Equal(listed, saved) {
		return nil
	}
	return errChangedVoters(listed, saved)
}

// RecoverySources returns the voters from which a node can fetch its corrupt metadata log again, or
// nil if the settings list them. salvaged is the last voter set that is still readable, and may be
// outdated. If no voter can supply the log, the error describes the remedy.
func (m *Member) RecoverySources(t *task.Task, salvaged []record.VoterNode) ([]record.VoterNode,
	error) {
	state, c, self := m.identity.member, m.Node.Cluster, m.Node.NodeID
	hasOthers := func(voters []record.VoterNode) bool {
		return len(m.otherIDs(voterIDs(state.remaining(voters)))) > 0
	}
	switch {
	case len(m.lost) > 0:
		return nil, errors.New("--lost-voters requires intact metadata: start without it, use it on " +
			"another node, or " + backupRemedy)
	case c == nil:
	case len(salvaged) == 0 && hasOthers(m.listedVoters()):
		return nil, nil
	case hasOthers(salvaged) &&
		(slices.Contains(voterIDs(salvaged), self) || len(m.bootstrapServers()) == 0):
		return salvaged, nil
	case len(state.peers) > 0 || state.origin == originJoined || !c.Roles.Controller ||
		hasOthers(salvaged):
		found, err := m.findCluster(t, m.bootstrapServers())
		if err != nil {
			return nil, err
		} else if found != nil {
			return found.voters, m.checkClusterID(found.id)
		}
		return nil, fmt.Errorf("if the cluster has other voters, start this node with --join (%s) and "+
			"the address of one. If it is the only voter, %s, or restart another node that has the "+
			"controller role once with --lost-voters %d and then start this one with empty log "+
			"directories and --join", config.QuorumBootstrap, backupRemedy, self)
	}
	return nil, errors.New("no other node is known to have the metadata; if this node belongs to a " +
		"cluster, start it with its usual settings, and otherwise " + backupRemedy)
}

// KeepsVoters reports whether the settings preserve the node's previous voter set.
func (m *Member) KeepsVoters() bool { return m.Node.Cluster != nil && len(m.lost) == 0 }
