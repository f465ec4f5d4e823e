package connection

import (
	"bytes"
	"crypto/tls"
	"io"
	"net"
	"testing"
	"time"

	"odradek/cmd/odradek/internal/clitest"
)

// countedWrites counts the writes to a connection.
type countedWrites struct {
	net.Conn
	writes int
}

func (c *countedWrites) Write(p []byte) (int, error) {
	c.writes++
	return c.Conn.Write(p)
}

// A Write of any size is flushed before it returns, and a large one needs few system calls.
func TestTLSWritesAreCoalesced(t *testing.T) {
	node := clitest.WriteCertificates(t) + "/node.pem"
	certificate, err := tls.LoadX509KeyPair(node, node)
	if err != nil {
		t.Fatal(err)
	}
	clientEnd, serverEnd := net.Pipe()
	defer clientEnd.Close()
	defer serverEnd.Close()
	serverEnd.SetDeadline(time.Now().Add(time.Minute))
	server := tls.Server(serverEnd, &tls.Config{Certificates: []tls.Certificate{certificate},
		SessionTicketsDisabled: true})
	go server.Handshake() // exits when the handshake ends
	counted := &countedWrites{Conn: clientEnd}
	client, err := encrypt(t.Context(), counted, &tls.Config{InsecureSkipVerify: true})
	if err != nil {
		t.Fatal(err)
	}
	for _, size := range []int{1, 5000, 16<<10 - 1, 16 << 10, 16<<10 + 1, 128 << 10, 1, 1 << 20} {
		sent, received := bytes.Repeat([]byte{byte(size % 251)}, size), make([]byte, size)
		read := make(chan error)
		go func() { // exits after reading, or at the deadline
			_, err := io.ReadFull(server, received)
			read <- err
		}()
		counted.writes = 0
		if _, err := client.Write(sent); err != nil {
			t.Fatal(err)
		}
		if err := <-read; err != nil || !bytes.Equal(received, sent) {
			t.Fatalf("did not receive all %d bytes: %v", size, err)
		}
		if most := size/coalesceBytes + 2; counted.writes > most {
			t.Errorf("%d bytes took %d writes, want at most %d", size, counted.writes, most)
		}
	}
}
