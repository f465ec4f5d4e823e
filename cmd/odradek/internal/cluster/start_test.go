package cluster

import (
	"context"
	"errors"
	"net"
	"testing"

	"odradek/dev/testkit/suite"
)

func TestANodeThatOnlyListensIsNotAnnounced(t *testing.T) {
	listener := suite.Must(net.Listen("tcp", "127.0.0.1:0"))
	defer listener.Close()
	ctx, cancel := context.WithCancel(t.Context())
	go func() { // exits after a retry, or when the listener closes
		defer cancel()
		for range 2 {
			if conn, err := listener.Accept(); err == nil {
				conn.Close()
			}
		}
	}()
	err := awaitBrokers(ctx, []string{listener.Addr().String()})
	if !errors.Is(err, context.Canceled) {
		t.Errorf("got %v, want a wait until the cancellation", err)
	}
}
