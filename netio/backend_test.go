package netio_test

import (
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"runtime"
	"testing"

	"golang.org/x/sys/unix"

	"odradek/core/env"
	"odradek/dev/testkit/suite"
	"odradek/netio"
)

// The node is stopped while it has four connections: one established, one that has sent nothing,
// one in its TLS handshake, and one lingering after a failed handshake.
func TestStopLeavesNoGoroutineOrDescriptor(t *testing.T) {
	// This starts the runtime's poller.
	suite.MustSucceed(suite.Must(net.Listen("tcp", "127.0.0.1:0")).Close())
	goroutines, open := runtime.NumGoroutine(), len(descriptors(t))
	m, addresses := newMutual(), make(chan env.Address, 2)
	node := suite.Must(netio.Start(netio.Config{Shards: 2, TLS: m, Boot: func(w *env.World) {
		listener := suite.Must(encrypted{w.Network}.Listen("127.0.0.1:0", highLimits(), new(echo)))
		addresses <- listener.Address()
	}}))
	<-addresses
	address := string(<-addresses)
	clients := []net.Conn{dial(t, address), dial(t, address), dial(t, address), dial(t, address)}
	suite.Must(clients[1].Write([]byte{22, 3, 1, 0, 1, 1}))
	suite.Must(clients[2].Write(framed(nil)))
	suite.Must(io.ReadAll(clients[2]))
	expectEcho(t, tls.Client(clients[3], m.Config), "established")
	node.Stop()
	suite.MustSucceed(node.Wait())
	if leaked := len(descriptors(t)) - len(clients) - open; leaked > 0 {
		t.Errorf("%d descriptors leaked", leaked)
	}
	// A goroutine is still counted for a moment after it has been joined.
	suite.Eventually(t, suite.WaitTimeout, func() error {
		if leaked := runtime.NumGoroutine() - goroutines; leaked > 0 {
			return fmt.Errorf("%d goroutines leaked", leaked)
		}
		return nil
	})
}

func TestWatchReportsEachWrite(t *testing.T) {
	var pipe [2]int
	suite.MustSucceed(unix.Pipe(pipe[:]))
	t.Cleanup(func() { suite.MustSucceed(errors.Join(unix.Close(pipe[0]), unix.Close(pipe[1]))) })
	suite.MustSucceed(unix.SetNonblock(pipe[0], true))
	received := make(chan byte, 1)
	startNode(t, 1, func(w *env.World) {
		suite.MustSucceed(w.Network.(*netio.Shard).Watch(pipe[0], func() {
			var one [1]byte
			suite.Must(unix.Read(pipe[0], one[:]))
			received <- one[0]
		}))
	})
	for want := range byte(3) {
		suite.Must(unix.Write(pipe[1], []byte{want}))
		if got := <-received; got != want {
			t.Errorf("read %d, want %d", got, want)
		}
	}
}
