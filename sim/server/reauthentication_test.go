package server_test

import (
	"errors"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/peer"
	"odradek/core/sasl"
	"odradek/core/task"
	"odradek/dev/testkit/suite"
	"odradek/sim"
	"odradek/sim/client"
	"odradek/sim/server"
)

// A peer sends a request every 100 ms for 30 s, while the source of its credentials hangs for a
// time. Requests may fail or be slow only from failFrom to failTo.
func TestReauthenticationDuringAnOutage(t *testing.T) {
	suite.LongOnly(t)
	const second = time.Second
	for name, c := range map[string]struct {
		sessionMs        string
		from, until      time.Duration
		failFrom, failTo time.Duration
		reconnects       bool
	}{
		"no outage":                {sessionMs: "20000"},
		"the session outlasts it":  {sessionMs: "20000", from: 10 * second, until: 18 * second},
		"the session has no limit": {sessionMs: "0", from: second, until: 30 * second},
		"it outlasts the session": {
			"20000", 10 * second, 25 * second, 18 * second, 26 * second, true},
		"sessions too short to renew": {sessionMs: "500", reconnects: true},
	} {
		t.Run(name, func(t *testing.T) {
			connections, failures, finished := 0, 0, false
			asPeer(t, c.sessionMs, func(on *task.Task, p *peer.Peer, authenticate peer.Authenticator) {
				start := on.Now()
				p.Prepare = func(on *task.Task, deadline kafka.Instant) (peer.Authenticator, error) {
					if at := on.Now().Since(start); c.from <= at && at < c.until {
						on.SleepUntil(deadline)
						return nil, errors.New("no response")
					}
					return authenticate, nil
				}
				for ; on.Now().Since(start) < 30*second; on.Sleep(100 * time.Millisecond) {
					sent := on.Now()
					if !p.Connected() {
						connections++
					}
					_, err := p.Request(on, kmsg.NewPtrApiVersionsRequest(), sent.Plus(second))
					if at := sent.Since(start); c.failFrom < at && at < c.failTo {
						if err != nil {
							failures++
						}
					} else if took := on.Now().Since(sent); err != nil || took > second/2 {
						t.Errorf("the request at %v took %v: %v", at, took, err)
					}
				}
				finished = true
			})
			if !finished || (failures > 0) != (c.failTo > 0) || !c.reconnects && connections > 1 {
				t.Errorf("finished: %v, %d failures, %d connections", finished, failures, connections)
			}
		})
	}
}

// asPeer runs fn with a Peer for a broker's SASL listener.
func asPeer(t *testing.T, sessionMs string, fn func(*task.Task, *peer.Peer, peer.Authenticator)) {
	r := newRig(t, sim.Config{Seed: 1})
	n := r.addNode(server.Config{ID: 1,
		Security: server.Security{Listener: true}, Settings: config.Sources{Flags: []config.Entry{
			{Name: config.SASLMechanisms, Value: config.MechanismPlain},
			{Name: config.SASLJAAS, Value: `PlainLoginModule required user_node="secret";`},
			{Name: config.MaxReauthMs, Value: sessionMs}}}})
	r.world.RunFor(time.Second)
	r.run(time.Minute, func(on *task.Task, w *env.World, _ *client.Client) {
		fn(on, peer.New(w, n.SecureAddress(), "test"),
			func(send func(kmsg.Request) (kmsg.Response, error)) (int64, error) {
				return sasl.Client{Request: send, Login: config.Login{Mechanism: config.MechanismPlain,
					User: "node", Password: "secret"}}.Authenticate()
			})
	})
}
