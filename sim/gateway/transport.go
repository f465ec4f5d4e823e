package gateway

import (
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/client/gateway/calls"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/sim/client"
)

// resendsMax is how often Send repeats a request, as kgo does in production.
const resendsMax = 3

// transport implements calls.Transport for one task.
type transport struct {
	gateway    *Gateway
	task       *task.Task
	deadline   kafka.Instant
	stoppable  bool        // it ends when the process is asked to stop
	background *background // nil unless Go has started the task
}

// flight is a request that awaits its response.
type flight struct {
	transport *transport
	conn      *client.Conn
}

// newTransport returns a transport that does not end.
func (g *Gateway) newTransport(t *task.Task) *transport {
	return &transport{gateway: g, task: t, deadline: kafka.Never}
}

// interrupt wakes the tasks whose transports have ended. Their requests may still take effect.
func (g *Gateway) interrupt() {
	g.interrupted.Broadcast()
	for _, f := range g.inFlight {
		if f.transport.Ended() {
			f.conn.Close()
		}
	}
}

// in returns a copy of the transport for another task.
func (t *transport) in(other *task.Task) *transport {
	moved := *t
	moved.task = other
	return &moved
}

// after returns the end of a wait that lasts for d at most.
func (t *transport) after(d time.Duration) kafka.Instant {
	return min(t.task.Now().Plus(d), t.deadline)
}

// Now implements calls.Transport.
func (t *transport) Now() time.Time { return time.Unix(0, int64(t.task.Now())) }

// Ended implements calls.Transport.
func (t *transport) Ended() bool {
	stopped := t.stoppable && t.gateway.stopped
	cancelled := t.background != nil && t.background.cancelled
	return stopped || cancelled || t.task.Now() >= t.deadline
}

// Sleep implements calls.Transport.
func (t *transport) Sleep(d time.Duration) bool {
	for end := t.after(d); !t.Ended(); {
		if t.gateway.interrupted.Wait(t.task, end, task.Sleeping) != nil {
			break
		}
	}
	return !t.Ended()
}

// WithTimeout implements calls.Transport.
func (t *transport) WithTimeout(d time.Duration) (calls.Transport, func()) {
	limited := *t
	limited.deadline = t.after(d)
	return &limited, func() {}
}

// Send implements calls.Transport.
func (t *transport) Send(to *kmsg.MetadataResponseBroker, q kmsg.Request) (kmsg.Response, error) {
	q.SetVersion(versionOf(q))
	if to != nil {
		return call[kmsg.Response](t, address(to.Host, to.Port), q)
	}
	if end, ok := q.(*kmsg.EndTxnRequest); ok && end.Commit {
		return t.commitTransaction(end)
	}
	if sync, ok := q.(*kmsg.SyncGroupRequest); ok {
		return t.syncGroup(sync)
	}
	return t.deliver(q)
}

// deliver routes a request, and repeats it if that fails or the coordinator has changed.
func (t *transport) deliver(q kmsg.Request) (kmsg.Response, error) {
	for failures := 1; ; failures++ {
		response, err := t.route(q)
		if !needsResend(response, err) || failures > resendsMax || !t.Sleep(backoff(failures)) {
			return response, err
		}
	}
}

func needsResend(response kmsg.Response, err error) bool {
	if err != nil {
		return calls.Transient(err, 0)
	}
	return wrongCoordinator(response)
}
