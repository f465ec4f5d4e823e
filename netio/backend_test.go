package netio_test

import (
	"crypto/tls"
	"errors"
	"io"
	"net"
	"runtime"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"odradek/core/env"
	"odradek/netio"
)

// The node is stopped while it has four connections: one established, one that has sent nothing,
// one in its TLS handshake, and one lingering after a failed handshake.
func TestStopLeavesNoGoroutineOrDescriptor(t *testing.T) {
	sure(0, sure(net.Listen("tcp", "127.0.0.1:0")).Close()) // starts the runtime's poller
	goroutines, open := runtime.NumGoroutine(), len(descriptors(t))
	m, addresses := newMutual(), make(chan env.Address, 2)
	node := sure(netio.Start(netio.Config{Shards: 2, TLS: m, Boot: func(w *env.World) {
		addresses <- sure(encrypted{w.Network}.Listen("127.0.0.1:0", highLimits(), new(echo))).Address()
	}}))
	<-addresses
	address := string(<-addresses)
	clients := []net.Conn{dial(t, address), dial(t, address), dial(t, address), dial(t, address)}
	sure(clients[1].Write([]byte{22, 3, 1, 0, 1, 1}))
	sure(clients[2].Write(framed(nil)))
	sure(io.ReadAll(clients[2]))
	expectEcho(t, tls.Client(clients[3], m.Config), "established")
	node.Stop()
	sure(0, node.Wait())
	if leaked := len(descriptors(t)) - len(clients) - open; leaked > 0 {
		t.Errorf("%d descriptors leaked", leaked)
	}
	// A goroutine is still counted for a moment after it has been joined.
	for deadline := time.Now().Add(20 * time.Second); runtime.NumGoroutine() > goroutines; {
		if runtime.Gosched(); time.Now().After(deadline) {
			t.Fatalf("%d goroutines leaked", runtime.NumGoroutine()-goroutines)
		}
	}
}

func TestWatchReportsEachWrite(t *testing.T) {
	var pipe [2]int
	sure(0, unix.Pipe(pipe[:]))
	t.Cleanup(func() { sure(0, errors.Join(unix.Close(pipe[0]), unix.Close(pipe[1]))) })
	sure(0, unix.SetNonblock(pipe[0], true))
	received := make(chan byte, 1)
	startNode(t, 1, func(w *env.World) {
		sure(0, w.Network.(*netio.Shard).Watch(pipe[0], func() {
			var one [1]byte
			sure(unix.Read(pipe[0], one[:]))
			received <- one[0]
		}))
	})
	for want := range byte(3) {
		sure(unix.Write(pipe[1], []byte{want}))
		if got := <-received; got != want {
			t.Errorf("read %d, want %d", got, want)
		}
	}
}
