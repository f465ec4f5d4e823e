package membership

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/dial"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/metadata/record"
	"odradek/core/peer"
	"odradek/core/task"
)

// An empty log directory may be new, or the mount point of a missing disk. A node with a static
// voter list therefore polls the voters before it formats one. The first listed voter founds a
// cluster once all voters have empty directories. Another node joins only a leader, or a voter that
// has seen no election. Empty directories thus cannot start a second cluster or history while one
// voter has its disk, even if that voter is down.
//
// An empty node with --lost-voters follows the same rule, because it has nothing to recover from.
// If the flag names it, it keeps its controller listener closed, so that the survivors can be
// started with the same flag at the same time.

// randomClusterID may be given instead of a cluster ID. It means the same as none.
const randomClusterID = "random"

// surveyBackoff is the delay between two requests to a voter.
const surveyBackoff = 25 * time.Millisecond

var errOtherVoters = errors.New("its cluster has a different voter set; correct " +
	config.QuorumVoters + ", or use --join for a dynamic quorum")

// survey is the state of surveyVoters. It also serves the controller listener (env.ConnHandler),
// where it recognizes other voters with empty directories by the client ID of their requests, which
// is sent before authentication.
type survey struct {
	dial.SilentHandler
	// given is the configured cluster ID, if any, and found the ID of the cluster to join.
	given, found string
	voters       []*surveyedVoter
	changed      task.Signal
	ended        bool
}

type surveyedVoter struct {
	config.Voter
	// empty is set if the voter's log directory is empty.
	empty bool
	// err is the result of the last request.
	err error
}

// surveyVoters returns the ID of the existing cluster, or "" if this node is to found one.
func (m *Member) surveyVoters(t *task.Task, given string) (string, error) {
	s := &survey{given: given}
	if m.Node.Cluster.Roles.Controller && !m.isDeclaredLost() {
		listener, err := m.listenBeforeQuorum(s)
		if err != nil {
			return "", err
		}
		defer listener.Close()
	}
	for _, voter := range m.Node.Cluster.Voters {
		self := voter.ID == m.Node.NodeID
		one := &surveyedVoter{Voter: voter, empty: self}
		if s.voters = append(s.voters, one); !self {
			m.World.Loop.Spawn("request the cluster ID", func(t *task.Task) { m.pollVoter(t, s, one) })
		}
	}
	defer func() {
		m.discoveryErr = nil
		s.ended = true
	}()
	for warnAt := t.Now().Plus(discoveryWarnAfter); !m.Stopping; {
		if s.found != "" || s.isNewCluster(m.Node.NodeID) {
			m.World.Trace.Sometimes("membership: an empty node adopts the cluster ID", s.found != "")
			return s.found, nil
		}
		m.discoveryErr = s.waitingFor()
		if !m.Node.Cluster.Roles.Controller { // only voters learn which others are empty
			m.discoveryErr = fmt.Errorf("%w; a voter that is waiting too closes the connection",
				m.discoveryErr)
		}
		if t.Now() >= warnAt {
			warnAt = kafka.Never
			m.World.Log.Warn("the log directory is empty and the cluster is not running", "error",
				m.discoveryErr, "remedy", "mount any missing disks and start all voters; if a "+
					"majority of their disks is permanently lost, stop all voters and start them "+
					"with --lost-voters")
		}
		// The timeout only lets the loop check m.Stopping.
		_ = s.changed.Wait(t, t.Now().Plus(discoveryBackoff), "the cluster ID")
	}
	return "", errors.New("the node was stopped before it found its cluster")
}

// pollVoter requests a voter's cluster ID until the survey has a result.
func (m *Member) pollVoter(t *task.Task, s *survey, voter *surveyedVoter) {
	p := m.dialer.NewControllerPeer(env.Address(voter.Address()), emptyClientID(m.Node.NodeID))
	defer p.Close()
	for ; !s.ended && !m.Stopping; t.Sleep(surveyBackoff) {
		found, err := m.liveCluster(t, s, voter, p)
		voter.err = err
		if err == nil && !s.ended && s.found == "" {
			s.found = found.id
			if found.isRecovered() {
				m.joins = found
			}
		}
		s.changed.Broadcast()
	}
}

// liveCluster returns a voter's cluster if an empty node may join it through that voter.
func (m *Member) liveCluster(t *task.Task, s *survey, voter *surveyedVoter, p *peer.Peer) (
	found *discoveredCluster, err error) {
	found = &discoveredCluster{id: s.given}
	if s.given == "" || len(m.lost) > 0 {
		found, err = m.clusterAt(t, p.Address(), emptyClientID(m.Node.NodeID))
		if err != nil {
			return nil, err
		}
		voter.empty = false
		if found.leaderEpoch > 0 {
			return found, nil
		}
	}
	reply, err := p.Request(t, clusterIDProbe(found.id), t.Now().Plus(discoveryTimeout))
	if err != nil {
		return nil, err
	}
	voter.empty = false
	response := reply.(*kmsg.FetchResponse)
	if code := kafka.ErrorCode(response.ErrorCode); code != kafka.None {
		return nil, fmt.Errorf("it rejects a request for cluster %s: %w", found.id, code)
	}
	for _, topic := range response.Topics {
		if len(topic.Partitions) == 1 && m.mayJoin(voter.ID, topic.Partitions[0].CurrentLeader) {
			return found, nil
		}
	}
	return nil, errors.New("it has metadata, but is not the quorum's leader")
}

// mayJoin reports whether an empty node may join the cluster of a voter that names a leader. A
// follower's word does not suffice for a listed leader, which may be an empty node by now.
func (m *Member) mayJoin(voter kafka.BrokerID,
	named kmsg.FetchResponseTopicPartitionCurrentLeader) bool {
	leader, listed := kafka.BrokerID(named.LeaderID), voterIDs(m.listedVoters())
	switch {
	case named.LeaderEpoch <= 0:
		return true // the cluster is being founded
	case len(m.lost) > 0:
		return false // only the leader tells whether the quorum was recovered
	case len(listed) == 2:
		return true // each voter has all committed metadata, and no leader is elected without both
	}
	// A quorum that has become dynamic can have a leader that is not listed.
	return leader == voter || (leader >= 0 && !slices.Contains(listed, leader))
}

// clusterAt returns the cluster at an address, if it has the configured voters. A quorum that was
// recovered with --lost-voters may have only some of them.
func (m *Member) clusterAt(t *task.Task, at env.Address, name string) (*discoveredCluster, error) {
	found, err := m.discoverAt(t, at, name)
	if err != nil {
		return nil, err
	}
	listed, common := m.Node.Cluster.Voters, 0
	for _, v := range found.voters {
		if slices.ContainsFunc(v.Endpoints, func(e record.Endpoint) bool {
			return slices.Contains(listed, config.Voter{ID: v.ID, Host: e.Host, Port: e.Port})
		}) {
			common++
		}
	}
	required := max(len(listed), len(found.voters))
	if found.isRecovered() {
		required = len(found.voters)
	}
	if common == 0 || (m.Node.Cluster.Roles.Controller && common < required) {
		return nil, errOtherVoters
	}
	return found, nil
}

// clusterIDProbe returns a Fetch request that tests whether a voter's cluster ID is id. It has no
// side effects, and voters check the ID even if the quorum has no leader.
func clusterIDProbe(id string) kmsg.Request {
	q := kmsg.NewPtrFetchRequest()
	q.Version, q.ClusterID = 17, &id
	p := kmsg.NewFetchRequestTopicPartition()
	p.CurrentLeaderEpoch, p.LastFetchedEpoch = 0, 0
	q.Topics = []kmsg.FetchRequestTopic{{TopicID: kafka.MetadataTopicID(),
		Partitions: []kmsg.FetchRequestTopicPartition{p}}}
	return q
}

// isNewCluster reports whether the node self may found the cluster.
func (s *survey) isNewCluster(self kafka.BrokerID) bool {
	mayHaveData := func(voter *surveyedVoter) bool { return !voter.empty }
	return s.voters[0].ID == self && !slices.ContainsFunc(s.voters, mayHaveData)
}

// waitingFor describes the latest failure of each voter.
func (s *survey) waitingFor() error {
	err := errors.New("the log directory is empty; waiting for the quorum's leader, or for all " +
		"voters of a new cluster")
	for _, voter := range s.voters {
		if voter.err != nil && !voter.empty {
			err = fmt.Errorf("%w; node %d: %w", err, voter.ID, voter.err)
		}
	}
	return err
}

// emptyClientID is the client ID of a node's requests while its directory is empty.
func emptyClientID(id kafka.BrokerID) string {
	return fmt.Sprintf("empty-%d-%s", id, randomClusterID)
}

// Received implements env.ConnHandler.
func (s *survey) Received(c env.Conn, frame *env.Frame) {
	for _, voter := range s.voters {
		if bytes.Contains(frame.Payload, []byte(emptyClientID(voter.ID))) {
			voter.empty = true
			s.changed.Broadcast()
		}
	}
	frame.Release()
	c.Close()
}
