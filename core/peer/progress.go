package peer

import (
	"fmt"
	"time"

	"odradek/core/env"
	"odradek/core/task"

	"github.com/twmb/franz-go/pkg/kmsg"
)

const (
	// checksPerTimeout is how often within its timeout a request checks for progress.
	checksPerTimeout = 8
	// sendingUnit is the number of bytes that must be sent to count as progress. Otherwise a small
	// request that a dead peer never acknowledges would extend its own timeout.
	sendingUnit = 4 << 10
	// responseChecks is the target for the transfer time of a response, measured in progress checks.
	responseChecks = 3
	// responseBytesMin and responseBytesInitial are the minimum and initial ResponseBytes.
	responseBytesMin     = 16 << 10
	responseBytesInitial = 1 << 20
)

// roundTrip sends a request and waits for the response. It fails if no bytes move for the timeout.
func (c *connection) roundTrip(t *task.Task, q kmsg.Request, timeout time.Duration) (
	kmsg.Response, error) {
	p := c.peer
	if p.conn != c { // the connection closed after the previous response
		return nil, env.ErrClosed
	}
	sent, deadline := c.send(p.formatter, q), t.Now().Plus(timeout)
	interval := timeout / checksPerTimeout
	if p.ProgressInterval > 0 {
		interval = min(interval, p.ProgressInterval)
	}
	interval = max(interval, time.Millisecond)
	reason := "a response to " + kmsg.NameForKey(q.Key())
	var sendingBefore, receivingBefore int64
	for checks := 0; ; {
		// The result is ignored: Done distinguishes a response from a timeout.
		_, _ = sent.response.Await(t, min(deadline, t.Now().Plus(interval)), reason)
		if sent.response.Done() {
			p.adaptResponseBytes(sent.responseBytes, checks)
			return sent.response.Await(t, deadline, reason)
		}
		sending, receiving := c.conn.InTransit()
		if receiving > 0 {
			checks++
		}
		if receiving > receivingBefore && p.OnProgress != nil {
			p.OnProgress()
		}
		if sending /= sendingUnit; sending != sendingBefore || receiving != receivingBefore {
			sendingBefore, receivingBefore, deadline = sending, receiving, t.Now().Plus(timeout)
		}
		if t.Now() >= deadline {
			return nil, fmt.Errorf("no progress for %v: %w", timeout.Round(time.Millisecond),
				task.ErrDeadline)
		}
	}
}

// Interrupt closes the connection unless a response is arriving. It thus cancels a long poll, but
// never discards a partly received response.
func (p *Peer) Interrupt() {
	if c := p.conn; c != nil {
		if _, receiving := c.conn.InTransit(); receiving == 0 {
			c.close()
		}
	}
}

// Wake ends a follower's long poll early. It sends an ApiVersions request on the same connection,
// and discards the ApiVersions response. An Odradek leader completes the long poll when that
// request arrives. Apache Kafka does not, and responds to both requests in order.
func (p *Peer) Wake() {
	if c := p.conn; c != nil && !p.dialing && len(c.pending) > 0 && c.woken != c.next {
		c.send(p.formatter, kmsg.NewPtrApiVersionsRequest())
		c.woken = c.next
	}
}

// ResponseBytes returns how many bytes to request, up to limit, so that a response takes only a few
// progress intervals on this link. A longer transfer would delay the next request, which the peer
// uses as a sign that this node is alive.
func (p *Peer) ResponseBytes(limit int) int { return min(limit, p.responseBytes) }

// adaptResponseBytes adjusts the size limit after a response of the given size was in transit for
// the given number of progress checks.
func (p *Peer) adaptResponseBytes(size, checks int) {
	switch {
	case checks > responseChecks:
		p.responseBytes = max(responseBytesMin, size/checks*responseChecks)
	case checks <= responseChecks/2:
		p.responseBytes = max(p.responseBytes, 2*size)
	}
}
