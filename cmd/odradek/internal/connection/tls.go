package connection

import (
	"context"
	"crypto/tls"
	"net"
	"sync/atomic"
)

// coalesceBytes is the amount of buffered ciphertext that triggers a write.
const coalesceBytes = 128 << 10

// encryptedConn is a TLS connection that writes several TLS records per system call. crypto/tls
// makes one call per 16 KiB, which costs more than the encryption.
type encryptedConn struct {
	*tls.Conn
	transport *coalescingConn
}

// encrypt performs the TLS handshake on conn, and closes conn if it fails.
func encrypt(ctx context.Context, conn net.Conn, config *tls.Config) (net.Conn, error) {
	transport := &coalescingConn{Conn: conn}
	encrypted := tls.Client(transport, config)
	if err := encrypted.HandshakeContext(ctx); err != nil {
		conn.Close()
		return nil, err
	}
	return encryptedConn{encrypted, transport}, nil
}

func (c encryptedConn) Write(plaintext []byte) (int, error) {
	c.transport.remaining.Store(int64(len(plaintext)))
	return c.Conn.Write(plaintext)
}

// coalescingConn buffers the records that crypto/tls writes one at a time.
type coalescingConn struct {
	net.Conn
	// remaining is a lower bound on the bytes still to come from the current encryptedConn.Write. It
	// starts at the plaintext length, and each TLS record's length is subtracted. Records are longer
	// than their plaintext, so it is at most 0 after the last record, which triggers a flush.
	remaining atomic.Int64
	records   []byte
}

func (c *coalescingConn) Write(record []byte) (int, error) {
	more := c.remaining.Add(-int64(len(record))) > 0
	if !more && len(c.records) == 0 {
		return c.Conn.Write(record)
	}
	c.records = append(c.records, record...)
	if more && len(c.records) < coalesceBytes {
		return len(record), nil
	}
	_, err := c.Conn.Write(c.records)
	if c.records = c.records[:0]; err != nil {
		return 0, err
	}
	return len(record), nil
}
