package server_test

import (
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/task"
	"odradek/core/wire"
	"odradek/dev/testkit/suite"
	"odradek/sim/client"
)

// kafkaNetwork rewrites a node's requests so that its peers respond like Apache Kafka.
type kafkaNetwork struct {
	env.Network
	t *testing.T
}

type kafkaConn struct {
	env.Conn
	t *testing.T
}

func (n kafkaNetwork) Dial(t *task.Task, to env.Address, o env.Options, handler env.ConnHandler,
	deadline kafka.Instant) (env.Conn, error) {
	conn, err := n.Network.Dial(t, to, o, handler, deadline)
	return kafkaConn{conn, n.t}, err
}

func (c kafkaConn) Send(chunks []env.Chunk) {
	header, body, _ := wire.ParseRequestHeader(chunks[0].Bytes[4:])
	request := kmsg.RequestForKey(header.Key)
	request.SetVersion(header.Version)
	if err := request.ReadFrom(body); err != nil {
		c.t.Error(err)
	}
	switch q := request.(type) {
	case *kmsg.ApiVersionsRequest:
		if q.ClientSoftwareName = "other"; q.Version > 4 {
			q.Version = 100
		}
	case *kmsg.EnvelopeRequest:
		if len(q.ClientHostAddress) != 4 || string(q.RequestPrincipal[3:7]) != kafka.UserType {
			c.t.Errorf("Kafka rejects the Envelope of %q at %q", q.RequestPrincipal, q.ClientHostAddress)
		}
	case *kmsg.AlterPartitionRequest:
		type member = kmsg.AlterPartitionRequestTopicPartitionNewEpochISR
		for _, topic := range q.Topics {
			p := &topic.Partitions[0]
			if !slices.ContainsFunc(p.NewEpochISR, func(m member) bool { return m.BrokerID == q.BrokerID }) {
				// Kafka rejects an ISR without the leader with INVALID_REQUEST. Name an unknown broker to get
				// the same error from Odradek.
				p.NewEpochISR, p.UnknownTags = []member{{BrokerID: 99}}, kmsg.Tags{}
			}
		}
	}
	format := kmsg.NewRequestFormatter(kmsg.FormatterClientID(string(header.ClientID)))
	c.Conn.Send([]env.Chunk{{Bytes: format.AppendRequest(nil, request, header.CorrelationID)}})
}

// newReplicaSetAmongKafka returns brokers that treat each other and the controllers as Apache
// Kafka.
func newReplicaSetAmongKafka(t *testing.T) *replicaSet {
	s := newReplicaSetWithControllers(t, config.FlushDurable, "2")
	s.boots = func(w *env.World) { w.Network = kafkaNetwork{w.Network, t} }
	for _, n := range s.nodes {
		if err := n.AddFlags(config.Entry{Name: config.ScrubIntervalMs, Value: "1000"}); err != nil {
			t.Fatal(err)
		}
		s.steps(n.Stop, n.ComeBack, n.KeepDown)
	}
	s.world.RunFor(30 * time.Second)
	s.expect(s.first, 3)
	return s
}

func TestForwardingToKafka(t *testing.T) {
	suite.LongOnly(t)
	s := newReplicaSetAmongKafka(t)
	s.do(func(on *task.Task, of *client.Client) {
		conn := mustConnect(func() *client.Conn { return of.Leader(on, s.topic) })
		conn.Call(on, creation("payments", int32(s.first.ID)))
		if s.first.Shards()[0].Metadata().Topic("payments") == nil {
			t.Error("the broker responded before it knew the new topic")
		}
		_, response := conn.Call(on, kmsg.NewPtrInitProducerIDRequest())
		if r, ok := response.(*kmsg.InitProducerIDResponse); !ok || r.ErrorCode != 0 {
			t.Errorf("InitProducerId: %+v", response)
		}
		_, response = conn.Call(on, &kmsg.FindCoordinatorRequest{CoordinatorKey: "billing"})
		if r, ok := response.(*kmsg.FindCoordinatorResponse); !ok || r.ErrorCode != 0 {
			t.Errorf("FindCoordinator: %+v", response)
		}
	})
}

func TestARejectedHandOverDoesNotFreezeTheISR(t *testing.T) {
	suite.LongOnly(t)
	s := newReplicaSetAmongKafka(t)
	for _, n := range s.nodes {
		if !n.Disk().Corrupt(firstSegment, 100, 1) {
			t.Fatal("the batch is not on disk")
		}
	}
	s.world.RunFor(5 * time.Second)
	if len(s.first.Replica("orders", 0).Log.Corruptions()) == 0 {
		t.Fatal("the leader has not found the corruption")
	}
	s.steps(s.third.Stop, s.third.ComeBack)
	s.expect(s.first, 3)
}

func TestALostELRMemberStartsUnderAKafkaController(t *testing.T) {
	suite.LongOnly(t)
	s := newReplicaSetAmongKafka(t)
	s.steps(s.third.Stop, s.second.Stop)
	s.second.Disk().RemoveAll("orders-0")
	s.steps(s.second.ComeBack)
	if p := s.partition(); !s.second.Serves() || !slices.Contains(p.ELR, s.second.ID) {
		t.Fatalf("serving: %v, ELR %v; want a serving ELR member", s.second.Serves(), p.ELR)
	}
	s.steps(s.third.ComeBack, s.commit)
	s.expect(s.first, 3)
}
