package membership

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/controller/quorum"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/metadata/record"
	"odradek/core/peer"
	"odradek/core/task"
)

// A new node without a static voter list either bootstraps a cluster or discovers one to join. It
// can request the cluster ID and the voter set from any member of that cluster. Once it has joined,
// it reads the voters from the metadata log.

// discoveredCluster is the ID and voter set of an existing cluster.
type discoveredCluster struct {
	id     string
	voters []record.VoterNode
	// address is that of the node that responded. leaderEpoch is positive if it leads the quorum.
	address     env.Address
	leaderEpoch kafka.LeaderEpoch
}

// isRecovered reports whether the node that responded leads a quorum that has been forked.
func (c *discoveredCluster) isRecovered() bool { return c.leaderEpoch >= quorum.GenerationGap }

const (
	// discoveryTimeout is the timeout of a discovery request.
	discoveryTimeout = 2 * time.Second
	// discoveryBackoff is the delay between rounds of requests.
	discoveryBackoff = 100 * time.Millisecond
	// discoveryWarnAfter is how long discovery runs before a warning. Shorter waits are routine,
	// because nodes start at different times, and broker.Monitor logs them.
	discoveryWarnAfter = 30 * time.Second
	// bootstrapCheckInterval is the delay between the attempts of watchBootstrapCluster.
	bootstrapCheckInterval = 5 * time.Second
)

// errNoControllerListener means that the contacted node is standalone and cannot be joined.
var errNoControllerListener = errors.New("the node is standalone and cannot be joined; configure " +
	"a controller listener on it")

// errNodeIDInUse means that a live broker has this node's ID. After a disk replacement that may be
// this node's previous process, whose session will expire soon.
var errNodeIDInUse = errors.New("a running node has this ID; set a unique node.id")

// findCluster polls the addresses until a node at one of them describes its cluster. It returns nil
// if every address turns out to be this node's own. This node then bootstraps a cluster.
func (m *Member) findCluster(t *task.Task, addresses []string) (*discoveredCluster, error) {
	if len(addresses) == 0 {
		return nil, nil
	}
	random := m.World.Random.Fork("who looks for a cluster")
	name := fmt.Sprintf("%d-%016x", m.Node.NodeID, random.Uint64())
	detector := &selfDetector{name: []byte(name)}
	if m.Node.Cluster.Roles.Controller {
		listener, err := m.listenBeforeQuorum(detector)
		if err != nil {
			return nil, err
		}
		defer listener.Close()
	}
	defer func() { m.discoveryErr = nil }()
	addresses = slices.Clone(addresses)
	for began, warned := t.Now(), false; !m.Stopping; t.Sleep(discoveryBackoff) {
		for i := 0; i < len(addresses); i++ {
			detector.seen = false
			found, err := m.discoverAt(t, env.Address(addresses[i]), name)
			if err == nil {
				return found, nil
			}
			if detector.seen && !m.dialer.ResolvesToSeveralHosts(env.Address(addresses[i])) {
				addresses = slices.Delete(addresses, i, i+1) // the address is this node's
				i--
				continue
			}
			m.discoveryErr = fmt.Errorf("waiting for a cluster to join: %s: %w", addresses[i], err)
			if !warned && t.Now().Since(began) > discoveryWarnAfter {
				warned = true
				m.Notify(m.discoveryErr)
			}
		}
		if len(addresses) == 0 {
			return nil, nil
		}
	}
	return nil, errors.New("the node was stopped before it found its cluster")
}

// DiscoveryError returns the latest failure while the node is looking for its cluster, or nil.
func (m *Member) DiscoveryError() error { return m.discoveryErr }

// listenBeforeQuorum opens the controller listener of a node that has no cluster yet.
func (m *Member) listenBeforeQuorum(handler env.ConnHandler) (env.Listener, error) {
	l := m.Node.Cluster.Controllers
	listener, err := m.World.Network.Listen(env.Address(l.Address()), env.Options{TLS: m.TLSOf(l.Name),
		FrameBytesMax: discoveryBytesMax, UnsentBytesMax: 1, BufferedBytesMax: 1 << 20}, handler)
	if err != nil {
		return nil, fmt.Errorf("listener %s: %w", l.Name, err)
	}
	return listener, nil
}

// bootstrapServers returns the addresses for discovery while the log has no voter set.
func (m *Member) bootstrapServers() []string {
	if at := m.identity.member.rejoin; at != "" {
		return append(slices.Clip(m.Node.Cluster.Bootstrap), at)
	}
	return m.Node.Cluster.Bootstrap
}

// checkClusterID returns an error if the directory belongs to a cluster other than id.
func (m *Member) checkClusterID(id string) error {
	if id == m.identity.ClusterID {
		return nil
	}
	return fmt.Errorf("%w: it belongs to cluster %s, but --join (%s) leads to cluster %s. To join, "+
		"start with an empty log directory; to keep this data, remove or correct the setting",
		ErrMembership, m.identity.ClusterID, config.QuorumBootstrap, id)
}

// checkBootstrapCluster fails if all bootstrap servers that respond belong to other clusters.
func (m *Member) checkBootstrapCluster(t *task.Task) (responded bool, mismatch error) {
	for _, at := range m.Node.Cluster.Bootstrap {
		p := m.dialer.NewControllerPeer(env.Address(at), "cluster-id-check")
		cluster, err := requestCluster(t, p)
		p.Close()
		if err == nil && cluster.ClusterID != "" {
			if responded, mismatch = true, m.checkClusterID(cluster.ClusterID); mismatch == nil {
				break
			}
		}
	}
	return responded, mismatch
}

// watchBootstrapCluster retries checkBootstrapCluster until a server responds. A mismatch does not
// stop a running member, because the other node may be the misconfigured one.
func (m *Member) watchBootstrapCluster(t *task.Task) {
	for t.Sleep(discoveryTimeout); !m.Stopping; t.Sleep(bootstrapCheckInterval) {
		responded, err := m.checkBootstrapCluster(t)
		if err != nil {
			m.World.Log.Error("the bootstrap servers belong to another cluster", "error", err)
		}
		if responded {
			return
		}
	}
}

// requestCluster sends DescribeCluster for the broker endpoint type. If the response has no cluster
// ID, as at a controller listener, it repeats the request for the controller endpoint type.
func requestCluster(t *task.Task, p *peer.Peer) (cluster *kmsg.DescribeClusterResponse, _ error) {
	for kind := int8(1); kind <= 2; kind++ {
		q := kmsg.NewPtrDescribeClusterRequest()
		q.Version, q.EndpointType = 1, kind
		response, err := p.Request(t, q, t.Now().Plus(discoveryTimeout))
		if err != nil {
			return nil, err
		}
		if cluster = response.(*kmsg.DescribeClusterResponse); cluster.ClusterID != "" {
			break
		}
	}
	return cluster, nil
}

// discoverAt requests the cluster ID and voter set from one node.
func (m *Member) discoverAt(t *task.Task, at env.Address, name string) (*discoveredCluster, error) {
	p := m.dialer.NewControllerPeer(at, name)
	defer p.Close()
	cluster, err := requestCluster(t, p)
	if err != nil {
		return nil, err
	}
	found := &discoveredCluster{id: cluster.ClusterID, address: at}
	for i := range cluster.Brokers {
		if cluster.Brokers[i].NodeID == int32(m.Node.NodeID) && cluster.EndpointType == 1 {
			return nil, fmt.Errorf("node.id %d: %w", m.Node.NodeID, errNodeIDInUse)
		}
	}
	response, err := p.Request(t, DescribeQuorumRequest(), t.Now().Plus(discoveryTimeout))
	if err != nil {
		return nil, err
	}
	described := response.(*kmsg.DescribeQuorumResponse)
	if kafka.ErrorCode(described.ErrorCode) == kafka.ErrClusterAuthorizationFailed {
		return nil, errors.New("this node is not authorized; add its principal to super.users")
	}
	for _, topic := range described.Topics {
		if len(topic.Partitions) == 1 && topic.Partitions[0].ErrorCode == 0 {
			found.leaderEpoch = kafka.LeaderEpoch(topic.Partitions[0].LeaderEpoch)
		}
	}
	for _, node := range described.Nodes {
		v := record.VoterNode{Voter: record.Voter{ID: kafka.BrokerID(node.NodeID)}}
		for _, l := range node.Listeners {
			v.Endpoints = append(v.Endpoints, record.Endpoint{Name: l.Name, Host: l.Host, Port: l.Port})
		}
		if len(v.Endpoints) == 0 {
			return nil, errNoControllerListener
		}
		found.voters = append(found.voters, v)
	}
	if len(found.voters) == 0 || found.id == "" {
		return nil, errors.New("the node has not joined a cluster yet")
	}
	if len(m.otherIDs(voterIDs(found.voters))) == 0 {
		return nil, fmt.Errorf("node.id %d is its only voter: set a unique node.id or, if that voter's "+
			"disk is lost, restart a surviving node with --lost-voters %[1]d", m.Node.NodeID)
	}
	return found, nil
}

// discoveryBytesMax exceeds the size of any request that discoverAt sends.
const discoveryBytesMax = 1 << 10

// selfDetector is the listener during discovery. It never responds, but recognizes this node's own
// requests by their client ID.
type selfDetector struct {
	name []byte
	seen bool
}

// Opened implements env.ConnHandler.
func (d *selfDetector) Opened(env.Conn) {}

// Received implements env.ConnHandler.
func (d *selfDetector) Received(c env.Conn, frame *env.Frame) {
	d.seen = d.seen || bytes.Contains(frame.Payload, d.name)
	frame.Release()
	c.Close()
}

// Closed implements env.ConnHandler.
func (d *selfDetector) Closed(env.Conn, error) {}
