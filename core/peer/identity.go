package peer

import (
	"errors"
	"fmt"
	"time"

	"odradek/core/kafka"
	"odradek/core/task"
)

const (
	// identityVersion is the first version of ApiVersions that names the expected node (KIP-1242).
	identityVersion = 5
	// wrongNodeBackoff is the pause before an address that led to another node is dialed again.
	wrongNodeBackoff = 200 * time.Millisecond
	// unverifiedLifetime is the maximum age of a connection to a peer that may not have confirmed its
	// identity. Reconnecting resolves the host name again.
	unverifiedLifetime = 30 * time.Second
)

// ErrWrongNode is wrapped by the error of a request that was not sent because the node ID or
// cluster ID at the address differs from the one passed to Expect.
var ErrWrongNode = errors.New("another node listens at this address")

// Expect makes every new connection verify the peer's identity before sending credentials or
// requests. An address can be reassigned to another node, and without this check a connection to
// the wrong node would stay open indefinitely. Expect returns p.
func (p *Peer) Expect(clusterID string, id kafka.BrokerID) *Peer {
	p.clusterID, p.id = clusterID, id
	return p
}

// ExpectLazily is like Expect, for requests that are safe to send to any node. The identity is
// verified after the first response on a connection.
func (p *Peer) ExpectLazily(clusterID string, id kafka.BrokerID) *Peer {
	p.lazy = true
	return p.Expect(clusterID, id)
}

// responded records a response to Request. After a connection's first response, it starts the
// identity check that ExpectLazily deferred.
func (p *Peer) responded(c *connection, timeout time.Duration) {
	if c.responded {
		return
	}
	if c.responded = true; !p.lazy || p.MaxVersion(apiVersions) < identityVersion {
		c.served = true
		p.logSuccess(p.world.Loop.Now())
		return
	}
	p.world.Loop.Spawn("verify a peer", func(t *task.Task) {
		if err := p.negotiate(t, c, true, timeout); err != nil {
			p.logFailure(t.Now(), err)
			return
		}
		c.served = true
		p.logSuccess(t.Now())
	})
}

// wrongNode delays the next connection attempt, and returns an ErrWrongNode that describes c.
func (p *Peer) wrongNode(now kafka.Instant, c *connection) error {
	p.dialAt = now.Plus(wrongNodeBackoff)
	return fmt.Errorf("%w: %s is not node %d of cluster %s", ErrWrongNode, c.conn.Remote(), p.id,
		p.clusterID)
}
