package membership

import (
	"cmp"
	"errors"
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

// The first node of a cluster is not configured with the addresses of the other nodes. If its disk
// is replaced, it can discover those nodes only from the requests that they keep sending to its
// controller listener.

// chooseCluster returns the cluster ID and membership of a new log directory. An empty ID means
// that the caller generates a random one.
func (m *Member) chooseCluster(t *task.Task, given string) (id string, state membership,
	err error) {
	c := m.Node.Cluster
	if given == randomClusterID {
		given = ""
	}
	if c != nil && len(c.Voters) > 0 {
		state = membership{origin: originConfigured, peers: m.otherIDs(voterIDs(m.listedVoters()))}
		id, err = m.staticClusterID(t, given)
		if m.joins != nil {
			state.rejoin = string(m.joins.address)
		}
		return id, state, err
	}
	if c == nil {
		return given, state, nil
	}
	if m.joins, err = m.findCluster(t, c.Bootstrap); err == nil && m.joins == nil {
		m.joins, state.rejoin, err = m.awaitFormerCluster(t)
	}
	if err != nil || m.joins == nil {
		return given, membership{origin: originFounded}, err
	}
	state.origin, state.peers = originJoined, m.otherIDs(voterIDs(m.joins.voters))
	return m.joins.id, state, nil
}

// staticClusterID returns the cluster ID for a node with a static voter list, or "" if the node
// founds a cluster without a given ID.
func (m *Member) staticClusterID(t *task.Task, given string) (string, error) {
	c := m.Node.Cluster
	// A node that is not a controller cannot start a second history, so it needs only the ID.
	mustSurvey := c.Roles.Controller || given == "" || len(m.lost) > 0
	switch {
	case len(c.Voters) > 1 && mustSurvey:
		found, err := m.surveyVoters(t, given)
		return cmp.Or(given, found), err
	case given != "" || c.Roles.Controller:
		return given, nil
	}
	found, err := m.findCluster(t, []string{c.Voters[0].Address()})
	if err != nil {
		return "", err
	}
	return found.id, nil
}

// awaitFormerCluster checks whether an existing quorum still has this node as a voter, as it does
// after a disk replacement. It listens long enough for two BeginQuorumEpoch requests from a leader,
// because one may be lost. It returns that leader's cluster and address, or nil if no quorum
// expects this node.
//
// If peers must authenticate, it returns nil immediately, because its temporary listener cannot
// authenticate them. The node then founds a new cluster, and only isDisplaced can detect the former
// one.
//
// No leader contacts the node if the other nodes are down, or if it was not a voter. Operators are
// therefore told to give the first node --join too.
func (m *Member) awaitFormerCluster(t *task.Task) (*discoveredCluster, string, error) {
	c := m.Node.Cluster
	if c.ControllerLogin != nil || m.Node.Authorization != nil {
		return nil, "", nil
	}
	detector := &quorumDetector{self: m.Node.NodeID}
	listener, err := m.listenBeforeQuorum(detector)
	if err != nil {
		return nil, "", err
	}
	defer listener.Close()
	for wait := kafka.Milliseconds(c.FetchMs) * 5 / 4; ; wait = 3 * kafka.Milliseconds(c.FetchMs) {
		detector.expected = false
		if t.Sleep(wait); detector.negotiated && !detector.expected {
			t.Sleep(kafka.Milliseconds(c.FetchMs))
		}
		if m.Stopping {
			return nil, "", errors.New("the node was stopped before it found its cluster")
		}
		if !detector.expected {
			return nil, "", nil
		}
		if at := detector.leader; at != "" {
			if found, err := m.discoverAt(t, env.Address(at), "rejoin"); err == nil {
				m.World.Log.Warn("the log directory is empty; rejoining the cluster that has this voter",
					"cluster_id", found.id, "address", at)
				return found, at, nil
			}
		}
		m.World.Log.Warn("the log directory is empty, but a cluster expects its controller here; "+
			"waiting for its leader", "remedy", "restore the directory, recover that cluster with "+
			"--lost-voters and --join it, or stop its nodes to found a new cluster")
	}
}

// quorumDetector is the listener of awaitFormerCluster. It records whether a quorum sends requests
// to this node, and responds only to ApiVersions. It implements env.ConnHandler.
type quorumDetector struct {
	dial.SilentHandler
	self     kafka.BrokerID
	expected bool
	leader   string
	// negotiated is set once a quorum member has sent ApiVersions, so a quorum request is likely to
	// follow.
	negotiated bool
}

// Received implements env.ConnHandler.
func (d *quorumDetector) Received(c env.Conn, frame *env.Frame) {
	defer frame.Release()
	header, body, err := wire.ParseRequestHeader(frame.Payload)
	if err == nil && header.Key == wire.KeyAPIVersions && isQuorumClient(string(header.ClientID)) {
		d.negotiated = true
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
		// Ignore a fetch from offset 0: its sender has an empty log, and may be waiting for this node to
		// found the cluster.
		var q wire.FetchRequest
		if q.Parse(header.Version, body) == nil && len(q.Topics) == 1 &&
			len(q.Topics[0].Partitions) == 1 && q.Topics[0].Partitions[0].FetchOffset > 0 {
			d.expected = true
		}
	case wire.KeyVote, wire.KeyBeginQuorumEpoch:
		request, _ := wire.ParseKmsg(header.Key, header.Version, body) // nil if malformed
		switch q := request.(type) {
		case *kmsg.VoteRequest:
			d.expected = d.expected || q.VoterID == int32(d.self)
		case *kmsg.BeginQuorumEpochRequest:
			if at := q.LeaderEndpoints; q.VoterID == int32(d.self) && len(at) > 0 {
				d.expected, d.leader = true, strings.Clone(config.JoinHostPort(at[0].Host, at[0].Port))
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
