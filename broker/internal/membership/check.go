package membership

import (
	"errors"
	"fmt"
	"slices"

	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/metadata/config"
	"odradek/core/metadata/image"
	"odradek/core/task"
)

// ErrMembership is wrapped when a node refuses to run because its settings would separate its log
// directory from the cluster that it belongs to.
var ErrMembership = errors.New("the settings do not match the log directory")

func errStartedStandalone(peers []kafka.BrokerID) error {
	return fmt.Errorf("%w: it belongs to a cluster (other nodes: %s). Start it with its usual "+
		"--config, --join or %s, and its controller listener. Only if the others are permanently "+
		"lost, add --lost-voters %[2]s", ErrMembership, joinIDs(peers), config.QuorumVoters)
}

// checkRecordedPeers refuses a member without cluster settings before any file is changed.
func (s *Member) checkRecordedPeers(m membership) error {
	if s.Node.Cluster == nil && len(s.lost) == 0 && len(m.peers) > 0 {
		return errStartedStandalone(m.peers)
	}
	return nil
}

// MayBeMember reports whether a standalone node's metadata shows any sign of a cluster.
func (s *Member) MayBeMember(now *image.Image) bool {
	if s.identity.member.origin != "" || len(s.otherIDs(voterIDs(now.Quorum().Voters))) > 0 {
		return true
	}
	if b := now.Broker(s.Node.NodeID); b != nil {
		return now.BrokerCount() > 1 || SupportsKRaftVersion(b.Features)
	}
	return now.Provenance().LastOffset >= 0
}

// Check validates the settings against the directory's quorum before any write to the metadata log.
// It records a fork if the operator has requested one.
func (s *Member) Check(t *task.Task, l *log.Log, snapshot *image.Image) error {
	past, err := s.readHistory(t, l, snapshot)
	if err != nil {
		return err
	}
	m := s.applyLostVoters(t, past)
	others := s.otherIDs(voterIDs(m.remaining(past.voters)))
	switch alone := s.isSoleVoter(past, m); {
	case alone && len(others) > 0 && (past.fromKafka || past.ranStandalone):
		m = m.fork(past, others, forkTakeover)
	case alone && len(others) > 0:
		return errStartedStandalone(others)
	case s.Node.Cluster == nil:
		brokers := slices.DeleteFunc(s.otherIDs(past.brokers),
			func(id kafka.BrokerID) bool { return m.hasLost(id) || slices.Contains(s.lost, id) })
		if len(brokers) > 0 && !past.fromKafka && !past.registeredStandalone() {
			return errStartedStandalone(s.otherIDs(append(brokers, s.lost...)))
		}
		m.peers = nil
	default:
		err = s.checkVoterSet(past, m, others)
		if err == nil && len(others)+len(past.brokers) == 0 && !past.empty {
			_, err = s.checkBootstrapCluster(t)
		}
	}
	if err != nil {
		return err
	}
	if m.forkEpoch != s.identity.member.forkEpoch {
		s.World.Log.Warn("forking the metadata: the lost voters can only return with empty directories",
			"former_voters", joinIDs(voterIDs(past.voters)), "epoch", m.forkEpoch, "cause", m.forkCause)
	}
	return s.saveMembership(t, m)
}

// isSoleVoter reports whether the settings, rather than the log, make this node the only voter.
func (s *Member) isSoleVoter(past *quorumHistory, m membership) bool {
	switch c := s.Node.Cluster; {
	case c == nil:
		return true
	case past.dynamic || !c.Roles.Controller:
		return false
	case len(c.Voters) > 0:
		return len(c.Voters) == 1
	}
	return len(s.bootstrapServers()) == 0 || past.registeredStandalone() && m.origin != originJoined
}

// checkVoterSet refuses to bring a log into a quorum that has not written it. Others are the
// directory's voters besides this node.
func (s *Member) checkVoterSet(past *quorumHistory, m membership, others []kafka.BrokerID) error {
	listed := s.listedVoters()
	if past.ranStandalone && len(others) > 0 ||
		m.forkCause == forkTakeover && slices.ContainsFunc(voterIDs(listed), m.hasLost) {
		return fmt.Errorf("%w: it has run without its quorum, so its metadata has diverged. To rejoin, "+
			"start with an empty log directory. To keep this data, start without cluster settings",
			ErrMembership)
	}
	if past.dynamic || past.empty || len(listed) == 0 ||
		!s.Node.Cluster.Roles.Controller && len(others) > 0 {
		return nil
	}
	now := s.otherIDs(voterIDs(m.remaining(listed)))
	voted := len(others) == 0 || m.forkEpoch > 0 || slices.Contains(voterIDs(past.voters), past.self)
	if voted && slices.Equal(now, others) ||
		slices.Equal(voterIDs(listed), slices.Sorted(slices.Values(past.elected))) {
		return nil
	}
	before := voterIDs(past.voters)
	if len(before) == 0 {
		before = []kafka.BrokerID{past.self}
	}
	return fmt.Errorf("%w: %s lists nodes %s, but the directory's voter set is %s, and a different "+
		"majority could overwrite its metadata. Restore the setting. To add voters, run "+
		"`odradek features upgrade kraft.version=1` (a single voter can drop the setting "+
		"instead), then start the new nodes with empty directories and --join",
		ErrMembership, config.QuorumVoters, joinIDs(voterIDs(listed)), joinIDs(before))
}
