package connection

import (
	"context"
	"crypto/tls"
	"net"
	"sync/atomic"
)

// gatheredRecordsBytes is how much ciphertext is worth a system call of its own.
const gatheredRecordsBytes = 128 << 10

// encryptedConn is a TLS connection that writes several records with each system call. By itself
// crypto/tls makes one for every 16 KiB, which costs a writer more than encrypting does.
type encryptedConn struct {
	*tls.Conn
	below *gatheredRecords
}

// encrypt shakes hands over a connection, and closes it if that fails.
func encrypt(ctx context.Context, conn net.Conn, config *tls.Config) (net.Conn, error) {
	below := &gatheredRecords{Conn: conn}
	encrypted := tls.Client(below, config)
	if err := encrypted.HandshakeContext(ctx); err != nil {
		conn.Close()
		return nil, err
	}
	return encryptedConn{encrypted, below}, nil
}

func (c encryptedConn) Write(plaintext []byte) (int, error) {
	c.below.toCome.Store(int64(len(plaintext)))
	return c.Conn.Write(plaintext)
}

// gatheredRecords is the connection below crypto/tls, which writes one record at a time.
type gatheredRecords struct {
	net.Conn
	// toCome is at least how many bytes of records follow without a pause. A record is longer than
	// its plaintext, so the last one of a Write never waits.
	toCome  atomic.Int64
	records []byte
}

func (g *gatheredRecords) Write(record []byte) (int, error) {
	more := g.toCome.Add(-int64(len(record))) > 0
	if !more && len(g.records) == 0 {
		return g.Conn.Write(record)
	}
	g.records = append(g.records, record...)
	if more && len(g.records) < gatheredRecordsBytes {
		return len(record), nil
	}
	_, err := g.Conn.Write(g.records)
	if g.records = g.records[:0]; err != nil {
		return 0, err
	}
	return len(record), nil
}
