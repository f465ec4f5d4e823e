package requests

import (
	"reflect"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/env"
	"odradek/core/metadata/config"
	"odradek/core/task"
	"odradek/core/wire"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/chance"
	"odradek/sim/client"
)

// rebalanceWait is how long a client waits for a request that waits for other group members.
const rebalanceWait = 50 * time.Millisecond

// route is where and as whom a client sends a request. An empty user does not authenticate.
type route struct {
	to   env.Address
	user string
}

// sender is a client that sends generated requests.
type sender struct {
	*harness.Actor
	known *memory
	apis  []wire.API
	// routes and conns hold the open connections, at the same indexes.
	routes []route
	conns  []*client.Conn
}

func newSender(a *harness.Actor, known *memory) *sender {
	a.ExpectsErrors, a.ExpectsDelays = true, true
	s := &sender{Actor: a, known: known, apis: wire.Table()}
	// Other requests need the members, transactions and records that these create.
	for _, key := range []int16{wire.KeyProduce, wire.KeyJoinGroup, wire.KeySyncGroup,
		wire.KeyConsumerGroupHeartbeat, wire.KeyShareGroupHeartbeat, wire.KeyStreamsGroupHeartbeat,
		wire.KeyShareFetch, wire.KeyInitProducerID, wire.KeyAddPartitionsToTxn, wire.KeyCreateTopics,
		wire.KeyFindCoordinator, wire.KeyIncrementalAlterConfigs} {
		api, _ := wire.Lookup(key)
		s.apis = append(s.apis, api, api, api)
	}
	return s
}

// Finish implements harness.Role.
func (s *sender) Finish(*task.Task) {
	for _, conn := range s.conns {
		conn.Close()
	}
}

// Step implements harness.Role.
func (s *sender) Step(t *task.Task, op *chance.Stream) {
	api := pick(op, s.apis...)
	if api.Peers && s.Run.Shape.Nodes < 2 {
		return
	}
	g := newGenerator(s, op, api)
	request := g.request()
	conn := s.connect(t, s.drawRoute(op, api))
	if conn == nil {
		return
	}
	var response kmsg.Response
	switch q := request.(type) {
	case *kmsg.JoinGroupRequest, *kmsg.SyncGroupRequest:
		var err error
		if response, err = conn.Send(q, true).Await(t, t.Now().Plus(rebalanceWait)); err != nil {
			conn.Close()
		}
	case *kmsg.SASLHandshakeRequest, *kmsg.SASLAuthenticateRequest:
		conn.Call(t, q)
		conn.Close() // the broker may now expect SASL messages without a request header
	default:
		if produce, ok := q.(*kmsg.ProduceRequest); ok && produce.Acks == 0 {
			conn.Send(q, false)
		} else {
			_, response = conn.Call(t, q)
		}
	}
	if response != nil {
		s.known.learn(g.scope, reflect.ValueOf(response).Elem())
	}
}

// drawRoute chooses a listener that serves an API, and a user. In a secured run, "node" is a super
// user, and "alice" has only the ACLs that the generated requests create.
func (s *sender) drawRoute(op *chance.Stream, api wire.API) route {
	n := pick(op, s.Run.Cluster.Brokers...)
	switch {
	case s.Run.Shape.Nodes > 1 && (api.Peers || op.OneIn(8)):
		if leader := s.Run.QuorumLeader(); leader != nil && !op.OneIn(4) {
			n = leader
		}
		return route{to: n.PeersAddress()}
	case s.Run.Shape.Traits.Secured && api.Negotiated && op.OneIn(2):
		return route{to: n.SecureAddress()}
	case s.Run.Shape.Traits.Secured && !op.OneIn(4):
		return route{n.SecureAddress(), pick(op, "node", "alice")}
	}
	return route{to: n.Address()}
}

// connect returns the connection for a route, or nil if it cannot be established.
func (s *sender) connect(t *task.Task, via route) *client.Conn {
	if i := slices.Index(s.routes, via); i >= 0 {
		if s.conns[i].Err() == nil {
			return s.conns[i]
		}
		s.routes, s.conns = slices.Delete(s.routes, i, i+1), slices.Delete(s.conns, i, i+1)
	}
	options := s.Options()
	options.Unthrottled = false
	if s.Process == 1 {
		options.ClientID = "__admin_client" // may produce to internal topics
	}
	if via.user != "" {
		options.CredentialsAt = func(env.Address) *config.Login { return new(PlainCredentials(via.user)) }
	}
	conn, err := client.Dial(t, options, via.to, t.Now().Plus(client.DialTimeout))
	if err != nil {
		t.Sleep(harness.PollInterval)
		return nil
	}
	s.routes, s.conns = append(s.routes, via), append(s.conns, conn)
	return conn
}

func pick[T any](op *chance.Stream, values ...T) T { return values[op.Below(uint64(len(values)))] }
