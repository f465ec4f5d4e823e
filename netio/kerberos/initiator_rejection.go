package kerberos

import (
	"bytes"
	"context"
	"encoding/binary"
	"net"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/metadata/config"
)

// rejectionGrace is how long a broker may reject the tickets of a client that has been accepted
// before. It covers a new key that reaches the KDC and the broker's keytab at different times.
const rejectionGrace = time.Minute

// Dialer is the type of franz-go's dial function.
type Dialer = func(ctx context.Context, network, address string) (net.Conn, error)

// Dialer returns the dial function for the Kafka clients that use this client's mechanism.
//
// franz-go and its callers give up when a broker rejects a ticket, and the mechanism is not told.
// But the ticket may merely be for a key that the broker has replaced. The connections therefore
// report such a rejection as a temporary error, and the next one has a new ticket.
func (c *Client) Dialer(dial Dialer) Dialer {
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		conn, err := dial(ctx, network, address)
		if err != nil {
			return nil, err
		}
		return &watchedConn{Conn: conn, client: c, address: address}, nil
	}
}

// noteRejection records that a broker has rejected a ticket, and reports whether to try again.
func (c *Client) noteRejection(address string) bool {
	c.mu.Lock()
	since, repeated := c.rejectedSince[address]
	if !repeated {
		since = c.now()
		c.rejectedSince[address] = since
	}
	retry := c.accepted && c.now().Sub(since) < rejectionGrace
	c.mu.Unlock()
	if !repeated { // held paces the later replacements
		c.Rejected(address)
	}
	return retry
}

func (c *Client) recordAcceptance(address string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.accepted = true
	delete(c.rejectedSince, address)
}

type rejectedTicket struct{}

func (rejectedTicket) Error() string   { return "the broker rejected the Kerberos ticket" }
func (rejectedTicket) Temporary() bool { return true }

// watchedConn reads the error code of the response to each ticket. Its user must write each SASL
// request in one call, and have no other request in flight while it authenticates.
type watchedConn struct {
	net.Conn
	client  *Client
	address string

	mu sync.Mutex
	// ticketNext is set if the previous request was a SaslHandshake for GSSAPI.
	ticketNext bool
	// head collects the response up to the end of its error code, which is at offset end. end is 0
	// unless a ticket awaits its response.
	head []byte
	end  int
}

func (w *watchedConn) Write(request []byte) (int, error) {
	if len(request) >= 8 { // size, API key, version
		key := kmsg.Key(binary.BigEndian.Uint16(request[4:]))
		w.mu.Lock()
		if w.ticketNext && key == kmsg.SASLAuthenticate {
			w.head, w.end = nil, 10 // size, correlation ID, error code
			if binary.BigEndian.Uint16(request[6:]) >= 2 {
				w.end++ // the header's empty list of tagged fields
			}
		}
		w.ticketNext = key == kmsg.SASLHandshake &&
			bytes.HasSuffix(request, []byte(config.MechanismGSSAPI))
		w.mu.Unlock()
	}
	return w.Conn.Write(request)
}

func (w *watchedConn) Read(p []byte) (int, error) {
	n, err := w.Conn.Read(p)
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.end == 0 {
		return n, err
	}
	if w.head = append(w.head, p[:min(n, w.end)]...); len(w.head) < w.end {
		return n, err
	}
	code := int16(binary.BigEndian.Uint16(w.head[w.end-2:]))
	if w.end = 0; code == 0 {
		w.client.recordAcceptance(w.address)
	} else if code == kerr.SaslAuthenticationFailed.Code && w.client.noteRejection(w.address) {
		return 0, rejectedTicket{}
	}
	return n, err
}
