package server_test

import (
	"testing"
	"time"

	"odradek/core/env"
	"odradek/core/metadata/config"
	"odradek/core/task"
	"odradek/sim/client"
	"odradek/sim/server"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// occupy opens connections to a node, keeps them open, and returns how many are served.
func (r *rig) occupy(n *server.Node, attempts int) (served int) {
	r.world.AddClient("occupant of "+n.Name(), func(w *env.World) {
		w.Loop.Spawn("connect", func(t *task.Task) {
			options := client.Options{World: w, Stamp: func() int64 { return 1 }, Complain: func(string) {}}
			for range attempts {
				if conn, err := client.Dial(t, options, n.Address(), t.Now().Plus(time.Second)); err == nil {
					if _, response := conn.Call(t, &kmsg.ApiVersionsRequest{}); response != nil {
						served++
					}
				}
			}
		})
	})
	r.world.RunFor(2 * time.Second)
	return served
}

func TestListenerHasItsOwnConnectionLimit(t *testing.T) {
	s := newAdminScript(t,
		config.Entry{Name: config.ListenerSetting("PLAINTEXT", config.MaxConnections), Value: "3"})
	if served := s.occupy(s.nodes[0], 6); served != 3 {
		t.Errorf("%d connections are served", served)
	}
}

func TestClientsCannotLockOutTheQuorum(t *testing.T) {
	s := newAdminScript(t, config.Entry{Name: config.MaxConnections, Value: "1"})
	active, a, b := s.roles()
	if served := s.occupy(a, 3) + s.occupy(b, 3); served > 2 {
		t.Errorf("%d connections are served", served)
	}
	s.kill(active, 10*time.Second)
	if leader := a.Quorum().Leader(); leader != a.ID && leader != b.ID {
		t.Errorf("the quorum's leader is %d", leader)
	}
}

func TestControlledShutdownCanBeDisabled(t *testing.T) {
	for value, wantMoved := range map[string]bool{"true": true, "false": false} {
		s := newAdminScript(t, config.Entry{Name: config.ControlledShutdown, Value: value})
		active, a, b := s.roles()
		s.create(active, "t", int32(a.ID), int32(b.ID))
		s.world.RunFor(time.Second)
		a.Stop()
		s.world.RunWhile(s.world.Now().Plus(time.Minute), a.Up)
		if moved := s.partition(active, "t").Leader == b.ID; moved != wantMoved {
			t.Errorf("%s: the leadership has moved before the stop: %v", value, moved)
		}
	}
}

// If replica.fetch.min.bytes exceeds the record size, the follower's fetch waits for more data and
// a Produce with acks=all times out. If replica.fetch.response.max.bytes is below the record size,
// the fetch does not wait and the Produce succeeds.
func TestReplicaFetchSizes(t *testing.T) {
	for responseBytes, wantAcknowledged := range map[string]bool{"100000": false, "10": true} {
		s := newAdminScript(t, config.Entry{Name: config.ReplicaFetchMinBytes, Value: "100000"},
			config.Entry{Name: config.ReplicaFetchResponseBytes, Value: responseBytes},
			config.Entry{Name: config.ReplicaFetchWaitMs, Value: "5000"})
		active, a, b := s.roles()
		s.create(active, "t", int32(a.ID), int32(b.ID))
		s.world.RunFor(time.Second)
		code := s.produceAcksAll(a, "t")
		if (code == 0) != wantAcknowledged {
			t.Errorf("responses of %s bytes: error %d", responseBytes, code)
		}
	}
}

// A follower's long poll does not delay the first write to a new partition.
func TestNewPartitionEndsTheLongPoll(t *testing.T) {
	s := newAdminScript(t, config.Entry{Name: config.ReplicaFetchWaitMs, Value: "5000"})
	active, a, b := s.roles()
	for _, topic := range []string{"a", "b", "c", "d"} {
		s.create(active, topic, int32(a.ID), int32(b.ID))
		s.world.RunFor(time.Second)
		if code := s.produceAcksAll(a, topic); code != 0 {
			t.Errorf("topic %s: error %d", topic, code)
		}
	}
}

// produceAcksAll writes one record with a timeout of 1 s, and returns the error code.
func (r *rig) produceAcksAll(n *server.Node, topic string) int16 {
	records, _ := new(client.Builder).Build(client.Origin{Client: 1},
		client.Shape{Records: 1, ValueBytes: 100, Timestamp: 1}, client.Anonymous())
	response := r.call(n, &kmsg.ProduceRequest{Version: 9, Acks: -1, TimeoutMillis: 1000,
		Topics: []kmsg.ProduceRequestTopic{{Topic: topic,
			Partitions: []kmsg.ProduceRequestTopicPartition{{Records: records}}}}})
	return response.(*kmsg.ProduceResponse).Topics[0].Partitions[0].ErrorCode
}
