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

// countedWrites counts what would be system calls.
type countedWrites struct {
	net.Conn
	writes int
}

func (c *countedWrites) Write(p []byte) (int, error) {
	c.writes++
	return c.Conn.Write(p)
}

// All of a Write has left when it returns, whatever its size, and a large one with few calls.
func TestEncryptedWritesAreGathered(t *testing.T) {
	node := clitest.WriteCertificates(t) + "/node.pem"
	certificate, err := tls.LoadX509KeyPair(node, node)
	if err != nil {
		t.Fatal(err)
	}
	here, there := net.Pipe()
	defer here.Close()
	defer there.Close()
	there.SetDeadline(time.Now().Add(time.Minute))
	server := tls.Server(there, &tls.Config{Certificates: []tls.Certificate{certificate},
		SessionTicketsDisabled: true})
	go server.Handshake() // ends with the client's
	counted := &countedWrites{Conn: here}
	client, err := encrypt(t.Context(), counted, &tls.Config{InsecureSkipVerify: true})
	if err != nil {
		t.Fatal(err)
	}
	for _, size := range []int{1, 5000, 16<<10 - 1, 16 << 10, 16<<10 + 1, 128 << 10, 1, 1 << 20} {
		sent, came := bytes.Repeat([]byte{byte(size % 251)}, size), make([]byte, size)
		read := make(chan error)
		go func() { // ends with the bytes, or at the deadline
			_, err := io.ReadFull(server, came)
			read <- err
		}()
		counted.writes = 0
		if _, err := client.Write(sent); err != nil {
			t.Fatal(err)
		}
		if err := <-read; err != nil || !bytes.Equal(came, sent) {
			t.Fatalf("of %d bytes not all came: %v", size, err)
		}
		if most := size/gatheredRecordsBytes + 2; counted.writes > most {
			t.Errorf("%d bytes took %d writes, want at most %d", size, counted.writes, most)
		}
	}
}
