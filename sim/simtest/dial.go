package simtest

import (
	"context"
	"net"
	"time"

	"odradek/sim/apprun/bridge"
)

// refusalTime is the minimum duration of a refused dial. A client that retries without a backoff
// would otherwise stop virtual time.
const refusalTime = 10 * time.Millisecond

func dial(ctx context.Context, p *bridge.Process, network, address string) (net.Conn, error) {
	start := time.Now()
	conn, err := p.DialContext(ctx, network, address)
	if err == nil || ctx.Err() != nil {
		return conn, err
	}
	time.Sleep(refusalTime - time.Since(start))
	if !p.Alive() {
		return nil, endedError{}
	}
	return nil, err
}

// endedError is the result of a dial by a process that has ended.
type endedError struct{}

// Error implements error.
func (endedError) Error() string { return "simtest: the process has crashed, or the run has ended" }

// Is matches kgo.ErrClientClosed without linking franz-go. Its idempotent producer retries after
// any other error even if its context is cancelled, so each crash would leak a client.
func (endedError) Is(target error) bool { return target.Error() == "client closed" }
