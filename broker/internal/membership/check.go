package membership

import (
	"errors"
	"fmt"
	"slices"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/metadata/config"
	"odradek/core/metadata/image"
	"odradek/core/task"
)

// ErrMembership is wrapped when a node fails to start because its settings would separate its log
// directory from the cluster that it belongs to.
var ErrMembership = errors.New("the settings do not match the log directory")

func errStartedStandalone(peers []kafka.BrokerID) error {
	return fmt.Errorf("%w: it belongs to a cluster (other nodes: %s). Start it with its usual "+
		"--config, --join or %s, and its controller listener. Only if the others are permanently "+
		"lost, add --lost-voters %[2]s", ErrMembership, joinIDs(peers), config.QuorumVoters)
}

// checkRecordedPeers rejects a cluster member that was started without cluster settings. It runs
// before any file is changed.
func (m *Member) checkRecordedPeers(state membership) error {
	if m.Node.Cluster == nil && len(m.lost) == 0 && len(state.peers) > 0 {
		return errStartedStandalone(state.peers)
	}
	return nil
}

// MayBeMember reports whether a standalone node's metadata shows any sign of a cluster.
func (m *Member) MayBeMember(img *image.Image) bool {
	if m.identity.member.origin != "" || len(m.otherIDs(voterIDs(img.Quorum().Voters))) > 0 {
		return true
	}
	if b := img.Broker(m.Node.NodeID); b != nil {
		return img.BrokerCount() > 1 || SupportsKRaftVersion(b.Features)
	}
	return img.Provenance().LastOffset >= 0
}

// Check validates the settings against the quorum that the log directory belongs to. It runs before
// any write to the metadata log. If the operator has chosen to continue without some voters, it
// records that fork of the quorum in meta.properties.
func (m *Member) Check(t *task.Task, l *log.Log, snapshot *image.Image) error {
	past, err := m.readHistory(t, l, snapshot)
	if err != nil {
		return err
	}
	m.metEarlier = past.metEarlier
	state := m.applyLostVoters(t, past)
	others := m.otherIDs(voterIDs(state.remaining(past.voters)))
	switch alone := m.isSoleVoter(past, state); {
	case alone && len(others) > 0 && (past.fromKafka || past.ranStandalone):
		err = m.checkTakeover(t, past)
		state = state.fork(past, others, forkTakeover)
	case alone && len(others) > 0:
		return errStartedStandalone(others)
	case m.Node.Cluster == nil:
		err = m.checkStandalone(past, state)
		state.peers = nil
	default:
		err = m.checkVoterSet(past, state, others)
		if err == nil && len(others)+len(past.brokers) == 0 && !past.empty {
			_, err = m.checkBootstrapCluster(t)
		}
	}
	if err != nil {
		return err
	}
	if state.forkEpoch != m.identity.member.forkEpoch {
		m.World.Log.Warn("forking the metadata: the lost voters can only return with empty directories",
			"former_voters", joinIDs(voterIDs(past.voters)), "epoch", state.forkEpoch,
			"cause", state.forkCause)
	}
	return m.saveMembership(t, state)
}

// HasMetEarlierRelease reports whether Check has found a registration of another node by an earlier
// release of Odradek. If not, startup need not load the whole log to look for such nodes.
func (m *Member) HasMetEarlierRelease() bool { return m.metEarlier }

// checkStandalone decides whether the only voter may run without the registered brokers. It may if
// it did so before, or if the directory is from Apache Kafka and the settings name no voter.
func (m *Member) checkStandalone(past *quorumHistory, state membership) error {
	brokers := slices.DeleteFunc(m.otherIDs(past.brokers),
		func(id kafka.BrokerID) bool { return state.hasLost(id) || slices.Contains(m.lost, id) })
	switch {
	case len(brokers) == 0 || past.registeredStandalone():
	case !past.fromKafka:
		return errStartedStandalone(m.otherIDs(append(brokers, m.lost...)))
	case m.listsOneVoter() && state.forkEpoch == 0:
		return fmt.Errorf("%w: this node is the only controller of brokers %s, but was started without "+
			"its quorum. To run it without them, remove %s and the controller listener", ErrMembership,
			joinIDs(brokers), config.QuorumVoters)
	default:
		m.World.Log.Warn("running standalone: the other brokers are fenced and cannot connect",
			"brokers", joinIDs(brokers), "remedy", "to keep them, start with Apache Kafka's settings")
	}
	return nil
}

// checkTakeover rejects a fork that the operator may not intend. A dynamic quorum that has grown
// from one static voter ignores controller.quorum.voters, so that voter's unchanged settings look
// like a request to run alone.
func (m *Member) checkTakeover(t *task.Task, past *quorumHistory) error {
	if !past.dynamic || past.ranStandalone || !m.listsOneVoter() {
		return nil
	}
	for _, v := range past.voters {
		for _, e := range v.Endpoints {
			at := config.JoinHostPort(e.Host, e.Port)
			if v.ID != past.self && m.dialer.Reachable(t, env.Address(at)) {
				return fmt.Errorf("%w: %s lists only this node, but voter %d of its dynamic quorum is "+
					"running at %s. To stay in the cluster, replace the setting with %s. To run alone, "+
					"remove it and the controller listener", ErrMembership, config.QuorumVoters, v.ID, at,
					config.QuorumBootstrap)
			}
		}
	}
	return nil
}

func (m *Member) listsOneVoter() bool {
	return config.StaticLayers(m.Static).StaticVoterCount() == 1
}

// isSoleVoter reports whether the settings, rather than the log, make this node the only voter.
func (m *Member) isSoleVoter(past *quorumHistory, state membership) bool {
	switch c := m.Node.Cluster; {
	case c == nil:
		return true
	case past.dynamic || !c.Roles.Controller:
		return false
	case len(c.Voters) > 0:
		return len(c.Voters) == 1
	}
	return len(m.bootstrapServers()) == 0 ||
		past.registeredStandalone() && state.origin != originJoined
}

// checkVoterSet rejects settings that would bring a log into a quorum that did not write it. The
// others parameter lists the directory's voters, excluding this node.
func (m *Member) checkVoterSet(past *quorumHistory, state membership,
	others []kafka.BrokerID) error {
	listed := m.listedVoters()
	if past.ranStandalone && len(others) > 0 ||
		state.forkCause == forkTakeover && slices.ContainsFunc(voterIDs(listed), state.hasLost) {
		return fmt.Errorf("%w: it has run without its quorum, so its metadata has diverged. To rejoin, "+
			"start with an empty log directory. To keep this data, start without cluster settings",
			ErrMembership)
	}
	if past.dynamic || past.empty || len(listed) == 0 ||
		!m.Node.Cluster.Roles.Controller && len(others) > 0 {
		return nil
	}
	configured := m.otherIDs(voterIDs(state.remaining(listed)))
	voted := len(others) == 0 || state.forkEpoch > 0 ||
		slices.Contains(voterIDs(past.voters), past.self)
	if voted && slices.Equal(configured, others) ||
		slices.Equal(voterIDs(listed), slices.Sorted(slices.Values(past.elected))) {
		return nil
	}
	before := voterIDs(past.voters)
	if len(before) == 0 {
		before = []kafka.BrokerID{past.self}
	}
	return errChangedVoters(voterIDs(listed), before)
}

func errChangedVoters(listed, before []kafka.BrokerID) error {
	return fmt.Errorf("%w: %s lists nodes %s, but the directory's voter set is %s, and a different "+
		"majority could overwrite its metadata. Restore the setting. To add voters, run "+
		"`odradek features upgrade kraft.version=1 --yes` (a single voter can drop the setting "+
		"instead), then start the new nodes with empty directories and --join",
		ErrMembership, config.QuorumVoters, joinIDs(listed), joinIDs(before))
}
