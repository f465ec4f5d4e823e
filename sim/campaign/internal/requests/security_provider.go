package requests

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/task"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/campaign/internal/shape"
	"odradek/sim/chance"
	"odradek/sim/fault"
	"odradek/sim/internal/disturbance"
	"odradek/sim/server"
)

// In runs with the NodeTokens trait, nodes authenticate to each other with bearer tokens that last
// a few seconds. Until the faults end, their identity provider is often slow or down, or
// returns even shorter ones. With the Kerberos trait it also stands in for a KDC, whose tickets the
// inter-broker listener requires.

const (
	// nodeTokenLifetimeMin leaves a token that is renewed in time valid for tokenLeftMin.
	nodeTokenLifetimeMin = 4 * time.Second
	// tokenLeftMin is the validity below which a token's sessions are too short to be renewed.
	tokenLeftMin = 1500 * time.Millisecond
	// providerPeriod is how long the provider keeps one behaviour towards a node.
	providerPeriod = time.Second
	// providerLatency is the response time of a healthy provider, and providerBackoff the pause after
	// a failed request.
	providerLatency, providerBackoff = 2 * time.Millisecond, 100 * time.Millisecond
)

var errProviderDown = errors.New("the identity provider is down")

func interBrokerMechanism(s *shape.Shape) string {
	if s.Traits.Kerberos {
		return config.MechanismGSSAPI
	}
	return config.MechanismOAuthBearer
}

// tokenCache implements env.Credentials for all shards of one process. It replaces its token at
// half of the lifetime. Its times are the world's, and it catches up with them when it is called.
type tokenCache struct {
	node     *harness.Node
	lifetime time.Duration
	expires  kafka.Instant
	// The current or next request to the provider lasts from sentAt to endsAt.
	sentAt, endsAt kafka.Instant
	fails          bool
	// granted is the lifetime of the token that the request returns.
	granted time.Duration
}

// provideTokens gives each process of a run a tokenCache.
func provideTokens(r *harness.Run) {
	type process struct{ node, incarnation int }
	caches, draw := map[process]*tokenCache{}, chance.New(r.Shape.Seed, "node token lifetime")
	lifetime := nodeTokenLifetimeMin + time.Duration(draw.Below(uint64(nodeTokenLifetimeMin)))
	r.OnBoot(func(n *harness.Node, w *env.World) {
		p := process{n.Index(), n.Incarnations()}
		if caches[p] == nil {
			caches[p] = &tokenCache{node: n, lifetime: lifetime}
			caches[p].request(r.World.Now())
		}
		w.Credentials = caches[p]
	})
}

// request decides the outcome of a request. An outage affects one node or all of them.
func (c *tokenCache) request(at kafka.Instant) {
	r := c.node.Run
	c.sentAt, c.endsAt, c.fails, c.granted = at, at.Plus(providerLatency), false, c.lifetime
	if !r.InFaultPhase() {
		return
	}
	provider := chance.New(r.Shape.Seed, "identity provider")
	draw := provider.ForkNumber("period", uint64(time.Duration(at)/providerPeriod))
	if draw.OneIn(2) {
		draw = draw.ForkNumber("node", uint64(c.node.Index()))
	}
	inject := func(kind fault.Kind, detail string, do func()) {
		r.WithFaults(func() { c.node.Inject(kind, "to the identity provider"+detail, do) }, kind)
	}
	switch draw.Below(4) {
	case 0:
		inject(fault.NetworkDialRefused, "", func() { c.fails = true })
	case 1:
		inject(fault.NetworkSlowLink, "", func() {
			c.endsAt = at.Plus(time.Duration(draw.Below(uint64(c.lifetime))))
			c.fails = draw.OneIn(2)
		})
	case 2:
		inject(fault.NetworkSlowLink, " (a token is about to expire)", func() {
			c.granted = 2*providerBackoff + time.Duration(draw.Below(uint64(tokenLeftMin)))
		})
	}
}

// advance completes the requests that have ended.
func (c *tokenCache) advance(now kafka.Instant) (failed bool) {
	if c.node.Run.Healed && c.endsAt > now {
		c.endsAt, c.fails = min(c.endsAt, max(c.sentAt, now).Plus(providerLatency)), false
	}
	for c.endsAt <= now {
		pause := providerBackoff
		if failed = c.fails; !failed {
			c.expires, pause = c.endsAt.Plus(c.granted), c.granted/2
		}
		c.request(c.endsAt.Plus(pause))
	}
	return failed
}

// Begin implements env.Credentials.
func (c *tokenCache) Begin(t *task.Task, listener string, to env.Address,
	deadline kafka.Instant) (a env.Authentication, err error) {
	world := c.node.Run.World
	for err == nil {
		failed, left := c.advance(world.Now()), c.expires.Since(world.Now())
		if left < tokenLeftMin && c.expires != 0 || left <= 0 && c.node.Run.InFaultPhase() {
			c.disturb(max(left, 0) + providerBackoff)
		}
		switch {
		case left > 0 && listener == server.SecureListener && c.node.Run.Shape.Traits.Kerberos:
			return presentTicket(), nil
		case left > 0:
			return c.present(to, left), nil
		case failed:
			err = errProviderDown
		case t.Now() >= deadline:
			err = task.ErrDeadline
		default:
			t.Sleep(min(c.endsAt.Since(world.Now()), deadline.Since(t.Now()), providerBackoff))
		}
	}
	c.node.Run.Sometimes("campaign: a node has no credentials", true)
	c.node.Run.Sometimes("campaign: a node's credentials expire", c.expires != 0)
	return a, err
}

// disturb records that the node's connections may fail for a time.
func (c *tokenCache) disturb(d time.Duration) {
	r := c.node.Run
	for _, other := range r.Cluster.All {
		r.World.Trace().Disturbances.Until(disturbance.Link(c.node.Index(), other.Index()),
			disturbance.Reset, c, r.World.Now().Plus(d))
	}
}

// present returns an exchange with a token that is valid for left. The expiry follows the
// receiver's wall clock, because a run's clock errors exceed the lifetime of these tokens.
func (c *tokenCache) present(to env.Address, left time.Duration) env.Authentication {
	receiver := c.node
	host, _, _ := strings.Cut(string(to), ":")
	for _, n := range c.node.Run.Cluster.All {
		if n.Name() == host {
			receiver = n
		}
	}
	token := bearerCredentials("issuer", fmt.Sprintf(
		`{"sub":%q,"iss":"issuer","aud":"brokers","iat":1,"exp":%d}`, nodeUser,
		(int64(receiver.Wall())+left.Milliseconds())/1000+1)).Password
	return env.Authentication{First: []byte("n,,\x01auth=Bearer " + token + "\x01\x01"),
		Challenge: func([]byte) (bool, []byte, error) { return true, nil, nil }, Rejected: func() {}}
}

// presentTicket returns a GSSAPI exchange with mutual authentication.
func presentTicket() env.Authentication {
	steps := ticket{ticketValid, nodeUser + "@" + kerberosRealm, true, "key"}.exchange()
	return env.Authentication{First: []byte(steps[0].send), Rejected: func() {},
		Challenge: func(reply []byte) (bool, []byte, error) {
			if string(reply) != steps[0].want {
				return false, nil, fmt.Errorf("unexpected reply %q", reply)
			}
			steps = steps[1:]
			return len(steps) == 1, []byte(steps[0].send), nil
		}}
}
