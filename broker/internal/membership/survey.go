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
	"odradek/core/task"
)

// A cluster that was formatted by kafka-storage or started with --cluster-id does not have the ID
// that its static voter list implies. An empty node therefore polls the other voters. It assumes a
// new cluster only if a majority of them is empty and none is known to have another ID.

// surveyBackoff is the delay between two requests to a voter.
const surveyBackoff = 25 * time.Millisecond

var errOtherVoters = errors.New("its cluster has a different voter set; correct " +
	config.QuorumVoters + ", or use --join for a dynamic quorum")

// survey is the state of surveyVoters. As an env.Door, it recognizes the requests of other empty
// voters by their client ID, which precedes authentication.
type survey struct {
	dial.SilentDoor
	derived, found string
	voters         []*surveyedVoter
	changed        task.Signal
}

type surveyedVoter struct {
	config.Voter
	// polled is set after the first attempt, and formatted while it has another ID.
	polled, empty, formatted bool
	err                      error
}

// surveyVoters returns the ID of the existing cluster, or derived for a new one.
func (s *Member) surveyVoters(t *task.Task, derived string) (string, error) {
	v := &survey{derived: derived}
	if s.Node.Cluster.Roles.Controller {
		own, err := s.listenBeforeQuorum(v)
		if err != nil {
			return "", err
		}
		defer own.Close()
	}
	for _, voter := range s.Node.Cluster.Voters {
		self := voter.ID == s.Node.NodeID
		one := &surveyedVoter{Voter: voter, polled: self, empty: self}
		if v.voters = append(v.voters, one); !self {
			s.World.Loop.Spawn("request the cluster ID", func(t *task.Task) { s.pollVoter(t, v, one) })
		}
	}
	defer func() { s.discoveryErr = nil }()
	for warnAt := t.Now().Plus(discoveryWarnAfter); !s.Stopping; {
		if v.found == "" && v.isNewCluster() {
			v.found = derived
		}
		if v.found != "" {
			s.World.Trace.Sometimes("membership: an empty node adopts the cluster ID", v.found != derived)
			return v.found, nil
		}
		if s.discoveryErr = v.waitingFor(); t.Now() >= warnAt {
			warnAt = kafka.Never
			s.World.Log.Warn("the log directory is empty and the cluster ID is unknown", "error",
				s.discoveryErr, "remedy", "start the other voters, or set --cluster-id")
		}
		_ = v.changed.Wait(t, t.Now().Plus(discoveryBackoff), "the cluster ID") // polls Stopping
	}
	return "", errors.New("the node was stopped before it found its cluster")
}

// pollVoter requests a voter's cluster ID until the survey has a result.
func (s *Member) pollVoter(t *task.Task, v *survey, voter *surveyedVoter) {
	p := s.dialer.NewControllerPeer(env.Address(voter.Address()), v.clientID(s.Node.NodeID))
	defer p.Close()
	for ; v.found == "" && !s.Stopping; t.Sleep(surveyBackoff) {
		id := v.derived
		response, err := p.Ask(t, clusterIDProbe(id), t.Now().Plus(discoveryTimeout))
		if err == nil {
			switch code := kafka.ErrorCode(response.(*kmsg.FetchResponse).ErrorCode); code {
			case kafka.None:
			case kafka.ErrInconsistentClusterID:
				voter.formatted = true
				id, err = s.clusterIDAt(t, p.Address())
				voter.formatted = !errors.Is(err, errOtherVoters)
			default:
				err = code
			}
		}
		if voter.polled, voter.err = true, err; err == nil {
			v.found = id
		}
		v.changed.Broadcast()
	}
}

// clusterIDAt returns the ID of the cluster at an address, if it has the configured voters.
func (s *Member) clusterIDAt(t *task.Task, at env.Address) (string, error) {
	found, err := s.discoverAt(t, at, "cluster-id-check")
	if err != nil {
		return "", err
	}
	listed, common := s.Node.Cluster.Voters, 0
	for _, v := range found.voters {
		if slices.ContainsFunc(v.Endpoints, func(e record.Endpoint) bool {
			return slices.Contains(listed, config.Voter{ID: v.ID, Host: e.Host, Port: e.Port})
		}) {
			common++
		}
	}
	if common == 0 || s.Node.Cluster.Roles.Controller && common < max(len(listed), len(found.voters)) {
		return "", errOtherVoters
	}
	return found.id, nil
}

// clusterIDProbe returns a Fetch without effect. A voter checks its cluster ID even if the quorum
// has no leader.
func clusterIDProbe(id string) kmsg.Request {
	q := kmsg.NewPtrFetchRequest()
	q.Version, q.ClusterID = 17, &id
	p := kmsg.NewFetchRequestTopicPartition()
	p.CurrentLeaderEpoch, p.LastFetchedEpoch = 0, 0
	q.Topics = []kmsg.FetchRequestTopic{{TopicID: kafka.MetadataTopicID(),
		Partitions: []kmsg.FetchRequestTopicPartition{p}}}
	return q
}

func (v *survey) isNewCluster() bool {
	empty := 0
	for _, voter := range v.voters {
		if voter.formatted || !voter.polled && !voter.empty {
			return false
		}
		if voter.empty {
			empty++
		}
	}
	return empty > len(v.voters)/2
}

// waitingFor describes the latest failure of each voter.
func (v *survey) waitingFor() error {
	err := errors.New("waiting for a majority of the voters to form a quorum")
	for _, voter := range v.voters {
		if voter.err != nil && !voter.empty {
			err = fmt.Errorf("%w; node %d: %w", err, voter.ID, voter.err)
		}
	}
	return err
}

func (v *survey) clientID(id kafka.BrokerID) string {
	return fmt.Sprintf("empty-%d-%s", id, v.derived)
}

// Received implements env.Door.
func (v *survey) Received(c env.Conn, frame *env.Frame) {
	for _, voter := range v.voters {
		if bytes.Contains(frame.Payload, []byte(v.clientID(voter.ID))) {
			voter.empty, voter.formatted = true, false
			v.changed.Broadcast()
		}
	}
	frame.Release()
	c.Close()
}
