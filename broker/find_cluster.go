package broker

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"time"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/metadata/record"
	"odradek/core/task"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// A new node whose settings do not name the voters begins a cluster, or finds the one that it is to
// join: any node of that tells its id and who votes. From then on the metadata log says so.

// clusterFound is a cluster that is there.
type clusterFound struct {
	id     string
	voters []record.VoterNode
}

const (
	// findPatience is how long a node may take to tell about its cluster.
	findPatience = 2 * time.Second
	// findPause is the pause between two rounds of questions.
	findPause = 100 * time.Millisecond
	// findQuietly is how long it looks before it tells that it does.
	findQuietly = 5 * time.Second
)

// errNobody: a node answers, and has no cluster that one could join.
var errNobody = errors.New("it has no listener for controllers, so nobody can join it")

// errTaken: a node that is up has this one's number. It may be what this node was, before its disk
// was replaced; then it will be missed soon.
var errTaken = errors.New("another node that is up has its number, and each needs its own")

// findCluster asks the nodes of controller.quorum.bootstrap.servers for their cluster until one of
// them tells. It is nil if there are none but this one: then it begins a cluster.
func (s *Shard) findCluster(t *task.Task) (*clusterFound, error) {
	others := s.node.Cluster.Bootstrap
	if len(others) == 0 {
		return nil, nil
	}
	random := s.world.Random.Fork("who looks for a cluster")
	name := fmt.Sprintf("%d-%016x", s.node.NodeID, random.Uint64())
	mirror := &mirror{name: []byte(name)}
	if s.node.Cluster.Roles.Controller {
		own, err := s.world.Network.Listen(env.Address(s.node.Cluster.Controllers.Address()),
			env.Options{FrameBytesMax: mirrorBytesMax, UnsentBytesMax: 1, BufferedBytesMax: 1 << 20,
				TLS: s.tlsOf(s.node.Cluster.Controllers.Name)}, mirror)
		if err != nil {
			return nil, fmt.Errorf("listener %s: %w", s.node.Cluster.Controllers.Name, err)
		}
		defer own.Close()
	}
	others = slices.Clone(others)
	for began, told := t.Now(), false; !s.stopping; t.Sleep(findPause) {
		for i := 0; i < len(others); i++ {
			mirror.seen = false
			found, err := s.askForCluster(t, env.Address(others[i]), name)
			if err == nil {
				return found, nil
			}
			if mirror.seen {
				others = slices.Delete(others, i, i+1) // that is this node
				i--
				continue
			}
			if !told && t.Now().Since(began) > findQuietly {
				told = true
				s.news(fmt.Errorf("it waits for a cluster to join: %s: %w", others[i], err))
			}
		}
		if len(others) == 0 {
			return nil, nil
		}
	}
	return nil, errors.New("the node was stopped before it found its cluster")
}

// news tells whoever runs the node.
func (s *Shard) news(what error) {
	if s.tell != nil {
		s.tell(what)
	}
}

// askForCluster asks one node.
func (s *Shard) askForCluster(t *task.Task, at env.Address, name string) (*clusterFound, error) {
	p := s.newControllerPeer(at, name)
	defer p.Close()
	found := &clusterFound{}
	// One kind of endpoints is known at listeners for controllers, the other one at all others.
	for kind := int8(1); kind <= 2 && found.id == ""; kind++ {
		q := kmsg.NewPtrDescribeClusterRequest()
		q.Version, q.EndpointType = 1, kind
		answer, err := p.Ask(t, q, t.Now().Plus(findPatience))
		if err != nil {
			return nil, err
		}
		cluster := answer.(*kmsg.DescribeClusterResponse)
		found.id = cluster.ClusterID
		for i := range cluster.Brokers {
			if cluster.Brokers[i].NodeID == int32(s.node.NodeID) && kind == 1 {
				return nil, fmt.Errorf("%w: node.id %d", errTaken, s.node.NodeID)
			}
		}
	}
	answer, err := p.Ask(t, describeQuorumRequest(), t.Now().Plus(findPatience))
	if err != nil {
		return nil, err
	}
	for _, node := range answer.(*kmsg.DescribeQuorumResponse).Nodes {
		v := record.VoterNode{Voter: record.Voter{ID: kafka.BrokerID(node.NodeID)}}
		for _, l := range node.Listeners {
			v.Endpoints = append(v.Endpoints, record.Endpoint{Name: l.Name, Host: l.Host, Port: l.Port})
		}
		if len(v.Endpoints) == 0 {
			return nil, errNobody
		}
		found.voters = append(found.voters, v)
	}
	if len(found.voters) == 0 || found.id == "" {
		return nil, errors.New("it has no cluster yet")
	}
	return found, nil
}

// mirrorBytesMax is longer than any request of askForCluster.
const mirrorBytesMax = 1 << 10

// mirror is the listener of a node that looks for a cluster. Whoever asks it is told nothing; but
// if that is the node itself, it knows by that.
type mirror struct {
	name []byte
	seen bool
}

// Opened implements env.Door.
func (m *mirror) Opened(env.Conn) {}

// Received implements env.Door.
func (m *mirror) Received(c env.Conn, frame *env.Frame) {
	m.seen = m.seen || bytes.Contains(frame.Payload, m.name)
	frame.Release()
	c.Close()
}

// Closed implements env.Door.
func (m *mirror) Closed(env.Conn, error) {}
