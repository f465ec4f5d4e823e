package live

import (
	"context"
	"errors"
	"io"
	"net"
	"os"
	"testing"
	"time"
)

// Node 1 is an echo server. The test process acts first as node 2 and then as a client.
func TestRelayBlocksOnlyLinksBetweenNodes(t *testing.T) {
	echo, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer echo.Close()
	go func() { // exits when the relays close
		if c, err := echo.Accept(); err == nil {
			_, _ = io.Copy(c, c)
		}
	}()
	r := newRelays()
	defer r.close()
	address, err := r.add(1, echo.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	c, err := net.Dial("tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	all := map[int][]int{1: {-1}, 2: {-2, os.Getpid()}, 3: {-3}}
	for _, step := range []struct {
		name string
		cut  int
		all  map[int][]int
		held bool
	}{
		{"the destination is isolated", 1, all, true},
		{"the source is isolated", 2, all, true},
		{"a third node is isolated", 3, all, false},
		{"the source is a client", 1, map[int][]int{1: {-1}, 3: {-3}}, false},
	} {
		r.isolate(step.cut, step.all)
		_, _ = c.Write([]byte{7}) // the read below detects a failure
		if step.held {
			_ = c.SetReadDeadline(time.Now().Add(100 * time.Millisecond))
			if _, err := c.Read(make([]byte, 1)); !errors.Is(err, os.ErrDeadlineExceeded) {
				t.Fatalf("%s: the link is not blocked: %v", step.name, err)
			}
			r.heal()
		}
		_ = c.SetReadDeadline(time.Now().Add(time.Minute))
		if _, err := c.Read(make([]byte, 1)); err != nil {
			t.Fatalf("%s: %v", step.name, err)
		}
		r.heal()
	}
}

// A leader that is partitioned from its peers but not from clients is replaced, and later rejoins
// the ISR.
func TestIsolatedLeaderIsReplaced(t *testing.T) {
	t.Parallel()
	f := Failover{Binary: buildBroker(t), Dir: t.TempDir(), Nodes: 3, Harm: LeaderIsolated, Rounds: 2}
	rounds, err := f.Run(context.Background())
	if err != nil || len(rounds) != f.Rounds {
		t.Fatalf("%d rounds, %v", len(rounds), err)
	}
}
