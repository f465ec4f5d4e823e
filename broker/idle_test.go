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
	h := newTestNode(t, 1, config.Entry{Name: config.ConnectionsMaxIdleMs, Value: "10000"})
	silent, waiting, closing := h.connect(), h.connect(), h.connect()
	pass := func(d time.Duration) {
		until := h.loop.Now().Plus(d)
		for h.loop.Now() < until {
			h.loop.Turn(h.loop.Now() + kafka.Instant(100*time.Millisecond))
		}
	}
	waiting.receive(h.fetchWaiting(0, 10*idle, 1))
	closing.receive([]byte{0, byte(wire.KeyFetch), 0, 13, 0, 0, 0, 1}) // truncated
	h.runUntilIdle()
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
