//go:build !linux || portable

package netio

import (
	"context"
	"net"
	"sync"

	"odradek/core/env"
)

// connector controls the goroutine that runs a net.Dialer.
type connector struct {
	cancel  context.CancelFunc
	running sync.WaitGroup
}

// connect starts connecting. The shard calls finish later.
func (a *attempt) connect(options *env.Options) error {
	ctx, cancel := context.WithCancel(context.Background())
	a.cancel = cancel
	dialer := net.Dialer{Control: setBuffers(options), KeepAliveConfig: keepAlive}
	a.running.Go(func() {
		conn, err := dialer.DialContext(ctx, "tcp", a.at.String())
		if err == nil {
			a.fd = newSocket(conn.(*net.TCPConn))
		}
		a.dial.shard.Post(func() {
			if ctx.Err() == nil {
				a.running.Wait()
				a.finish(connectError(err))
			}
		})
	})
	return nil
}

// close abandons the attempt. A cancelled dial returns immediately.
func (a *attempt) close() {
	a.cancel()
	a.running.Wait()
	if a.fd != nil {
		closeSocket(a.fd)
	}
}
