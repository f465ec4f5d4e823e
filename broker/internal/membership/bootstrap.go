package membership

import (
	"errors"
	"fmt"
	"hash/fnv"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/dial"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/task"
	"odradek/core/wire"
)

// The first node of a cluster has no setting that names the others. On a new disk it can only learn
// of them from the requests that they keep sending to its controller listener.

// chooseCluster returns the cluster ID and membership of a new log directory. An empty ID stands
// for a random one.
func (s *Member) chooseCluster(t *task.Task, given string) (id string, m membership, err error) {
	c := s.Node.Cluster
	if c == nil {
		return given, m, nil
	}
	if len(c.Voters) > 0 {
		m = membership{origin: originConfigured, peers: s.otherIDs(voterIDs(s.listedVoters()))}
		if given == "" {
			given, err = s.staticClusterID(t)
		}
		return given, m, err
	}
	if s.joins, err = s.findCluster(t, c.Bootstrap); err == nil && s.joins == nil {
		s.joins, m.rejoin, err = s.awaitFormerCluster(t)
	}
	if err != nil || s.joins == nil {
		return given, membership{origin: originFounded}, err
	}
	m.origin, m.peers = originJoined, s.otherIDs(voterIDs(s.joins.voters))
	return s.joins.id, m, nil
}

// staticClusterID returns the ID of the voters' cluster. A new cluster derives it from the voter
// list, except that a single voter that is also a broker has a random ID.
func (s *Member) staticClusterID(t *task.Task) (string, error) {
	c := s.Node.Cluster
	if len(c.Voters) == 1 && c.Roles.Broker {
		if c.Roles.Controller {
			return "", nil
		}
		found, err := s.findCluster(t, []string{c.Voters[0].Address()})
		if err != nil {
			return "", err
		}
		return found.id, nil
	}
	h := fnv.New128a()
	for _, v := range c.Voters {
		fmt.Fprintf(h, "%d@%s,", v.ID, v.Address())
	}
	id := kafka.TopicID(h.Sum(nil))
	id[0] &= 0x7f // avoid a leading dash
	if len(c.Voters) == 1 && c.Roles.Controller {
		return id.String(), nil
	}
	return s.surveyVoters(t, id.String())
}

// awaitFormerCluster listens for two of a leader's BeginQuorumEpoch requests, because one may be
// lost. It returns that leader's cluster and address, or nil if no quorum expects this node.
// Where peers have to authenticate, these requests cannot be trusted, and isDisplaced remains.
func (s *Member) awaitFormerCluster(t *task.Task) (*discoveredCluster, string, error) {
	c := s.Node.Cluster
	if c.ControllerLogin != nil || s.Node.Authorization != nil {
		return nil, "", nil
	}
	door := &quorumDetector{self: s.Node.NodeID}
	own, err := s.listenBeforeQuorum(door)
	if err != nil {
		return nil, "", err
	}
	defer own.Close()
	for wait := kafka.Milliseconds(c.FetchMs) * 5 / 4; ; wait = 3 * kafka.Milliseconds(c.FetchMs) {
		door.expected = false
		if t.Sleep(wait); door.negotiated && !door.expected {
			t.Sleep(kafka.Milliseconds(c.FetchMs))
		}
		if s.Stopping {
			return nil, "", errors.New("the node was stopped before it found its cluster")
		}
		if !door.expected {
			return nil, "", nil
		}
		if at := door.leader; at != "" {
			if found, err := s.discoverAt(t, env.Address(at), "rejoin"); err == nil {
				s.World.Log.Warn("the log directory is empty; rejoining the cluster that has this voter",
					"cluster_id", found.id, "address", at)
				return found, at, nil
			}
		}
		s.World.Log.Warn("the log directory is empty, but a cluster expects its controller here; "+
			"waiting for its leader", "remedy", "restore the directory, recover that cluster with "+
			"--lost-voters and --join it, or stop its nodes to found a new cluster")
	}
}

// quorumDetector notes quorum requests and responds only to ApiVersions. It implements env.Door.
type quorumDetector struct {
	dial.SilentDoor
	self     kafka.BrokerID
	expected bool
	leader   string
	// negotiated is set once a quorum member has sent ApiVersions, which precedes its request.
	negotiated bool
}

// Received implements env.Door.
func (l *quorumDetector) Received(c env.Conn, frame *env.Frame) {
	defer frame.Release()
	header, body, err := wire.ParseRequestHeader(frame.Payload)
	if err == nil && header.Key == wire.KeyAPIVersions && isQuorumClient(string(header.ClientID)) {
		l.negotiated = true
		c.Send([]env.Chunk{{Bytes: wire.AppendKmsgResponse(nil, allAPIVersions(), header.Version,
			header.CorrelationID)}})
		return
	}
	defer c.Close()
	if err != nil {
		return
	}
	switch header.Key {
	case wire.KeyFetch:
		// A node with an empty log may be waiting for this one to found the cluster.
		var q wire.FetchRequest
		if q.Parse(header.Version, body) == nil && len(q.Topics) == 1 &&
			len(q.Topics[0].Partitions) == 1 && q.Topics[0].Partitions[0].FetchOffset > 0 {
			l.expected = true
		}
	case wire.KeyVote, wire.KeyBeginQuorumEpoch:
		request, _ := wire.ParseKmsg(header.Key, header.Version, body) // nil if malformed
		switch q := request.(type) {
		case *kmsg.VoteRequest:
			l.expected = l.expected || q.VoterID == int32(l.self)
		case *kmsg.BeginQuorumEpochRequest:
			if at := q.LeaderEndpoints; q.VoterID == int32(l.self) && len(at) > 0 {
				l.expected, l.leader = true, strings.Clone(config.JoinHostPort(at[0].Host, at[0].Port))
			}
		}
	}
}

// isQuorumClient recognizes the client ID of a quorum connection of Odradek or Apache Kafka.
func isQuorumClient(id string) bool {
	return strings.HasPrefix(id, "quorum-") || strings.HasPrefix(id, "raft-client-")
}

func allAPIVersions() kmsg.Response {
	response := kmsg.NewPtrApiVersionsResponse()
	for _, api := range slices.Concat(wire.Table(), wire.PeerTable()) {
		response.ApiKeys = append(response.ApiKeys,
			kmsg.ApiVersionsResponseApiKey{ApiKey: api.Key, MinVersion: api.Min, MaxVersion: api.Max})
	}
	return response
}
