package broker

import (
	"testing"
	"time"

	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/wire"
)

// The idle timeout closes a connection without requests, and a closing connection whose client does
// not read. A connection that awaits a response stays open.
func TestIdleConnectionsAreClosed(t *testing.T) {
	const idle = 10 * time.Second
	n := newTestNode(t, 1, config.Entry{Name: config.ConnectionsMaxIdleMs, Value: "10000"})
	silent, waiting, closing := n.connect(), n.connect(), n.connect()
	pass := func(d time.Duration) {
		until := n.loop.Now().Plus(d)
		for n.loop.Now() < until {
			n.loop.Turn(n.loop.Now() + kafka.Instant(100*time.Millisecond))
		}
	}
	waiting.receive(n.fetchWaiting(0, 10*idle, 1))
	closing.receive([]byte{0, byte(wire.KeyFetch), 0, 13, 0, 0, 0, 1}) // a truncated request
	n.runUntilIdle()
	if !closing.closing || closing.closed {
		t.Fatalf("half a request: ending %v, closed %v", closing.closing, closing.closed)
	}
	pass(idle / 2)
	if silent.closed || closing.closed {
		t.Error("a connection was closed before the idle timeout")
	}
	pass(idle)
	if !silent.closed || !closing.closed || waiting.closed {
		t.Errorf("closed: silent %v, closing %v, waiting %v", silent.closed, closing.closed,
			waiting.closed)
	}
}
