package live

import (
	"context"
	"errors"

	"odradek/netio/loopback"
)

// StartTLSCluster is like StartCluster, but each node also has the listener of Member.TLS, for
// which settings must name a keystore. Replication uses that listener only if settings has
// inter.broker.listener.name=SSL. The controller listener is plaintext.
//
// After a successful start, the caller must call stop, which kills the brokers.
func StartTLSCluster(ctx context.Context, binary, dir string, nodes int,
	settings []string) (_ []*Process, stop func() error, err error) {
	c, err := newCluster(nodes, binary, dir, settings)
	if err != nil {
		return nil, nil, err
	}
	for _, p := range c.processes {
		p.StartTimeout = externalStartTimeout
		if p.Self.TLS, err = loopback.FreeAddress(); err != nil {
			return nil, nil, err
		}
	}
	if err := c.start(ctx); err != nil {
		return nil, nil, errors.Join(err, c.close())
	}
	return c.processes, c.close, nil
}
