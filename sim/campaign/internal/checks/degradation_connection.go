package checks

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/wire"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/exempt"
	"odradek/sim/internal/disturbance"
)

// windowBytesMin is how much a client can produce on a connection before the broker may stop
// reading it until the followers have caught up.
const windowBytesMin = 256 << 10

// backlogWork is the time that a broker may need for a batch that rolls and syncs a segment.
const backlogWork = 5 * time.Millisecond

// connection checks one connection of an actor. It implements client.Watcher.
type connection struct {
	*checker
	actor *harness.Actor
	node  *harness.Node
	to    env.Address
	// dialled is when the connection attempt began, and active when the last request was sent.
	dialled, active kafka.Instant
	// heard is when the last request was sent that the broker has responded to.
	heard kafka.Instant
	// pending are the requests that await a response, oldest first.
	pending []*call
	// withoutAcks is the scope of the latest requests with acks=0, for which the next request waits.
	withoutAcks scope
	// produced counts the bytes of the records sent.
	produced int
	// backlog counts the latest consecutive Produce requests that have timed out. The broker still
	// appends them before the connection's next batch.
	backlog int
	// misused is set once the client has sent raw bytes or stopped reading.
	misused bool
	// closable is set once the client has sent a request that a broker rejects by disconnecting.
	closable bool
	session  saslSession
	ended    bool
}

// call is a request that awaits its response.
type call struct {
	conn *connection
	// node is the index of the broker's node.
	node    int
	request kmsg.Request
	scope   scope
	// sent is when the client sent the request. since is when the broker could begin with it: at that
	// time, or after the previous response on the connection.
	sent, since kafka.Instant
	// metadata has the nodes' metadata offsets as of since.
	metadata []kafka.Offset
}

// begin notes that the broker can now begin with the request.
func (one *call) begin() {
	one.since = one.conn.now()
	one.metadata = one.conn.metadataOffsets()
}

// Sent implements client.Watcher.
func (c *connection) Sent(request kmsg.Request, expectResponse bool) {
	c.active = c.now()
	if produce, ok := request.(*kmsg.ProduceRequest); ok {
		c.produced += recordBytes(produce)
	}
	c.closable = c.closable || !expectResponse || c.isRejected(request)
	c.noteAuthentication(request)
	s := scopeOf(c.node, request)
	if !expectResponse {
		c.withoutAcks.controller = c.withoutAcks.controller || s.controller
		c.withoutAcks.cluster = c.withoutAcks.cluster || s.cluster
		return
	}
	s.controller = s.controller || c.withoutAcks.controller
	s.cluster = s.cluster || c.withoutAcks.cluster || c.produced >= windowBytesMin
	c.withoutAcks = scope{}
	one := &call{conn: c, node: c.node.Index(), request: request, scope: s, sent: c.now()}
	one.begin()
	c.pending = append(c.pending, one)
	c.deadlines.noteSent(request)
	c.requests.noteSent(one)
	if g := c.groupOf(request); g != nil {
		g.sent(one)
	}
}

// isRejected reports whether the listener may respond to a request by closing the connection.
func (c *connection) isRejected(request kmsg.Request) bool {
	key := request.Key()
	return wire.ForPeers(key) && c.to != c.node.PeersAddress() || wire.ForTelemetry(key)
}

// Misused implements client.Watcher.
func (c *connection) Misused() { c.misused = true }

// Received implements client.Watcher.
func (c *connection) Received(response kmsg.Response) {
	one := c.pending[0]
	c.heard = one.sent
	if c.pending = c.pending[1:]; len(c.pending) > 0 {
		c.pending[0].begin()
	}
	if late := one.lateness(); late != "" {
		c.run.Violation("delay-has-cause", "A response is late only because of an injected fault.",
			c.actor.Name, "%s responds to %s %s", c.node.Name(), one.name(), late)
	}
	c.noteSession(one, response)
	if produced, ok := response.(*kmsg.ProduceResponse); ok {
		c.countBacklog(produced)
	}
	if g := c.groupOf(one.request); g != nil {
		g.received(one, response)
		if ok, _ := confirmation(response); ok && c.inFaultPhase() {
			c.countJudged(g, c.node)
		}
	}
	if c.responses++; c.responses%sampledOneIn == 0 && c.inFaultPhase() && c.isTimed() {
		c.run.Sometimes(siteRequestJudged, len(one.explained()) == 0)
		c.run.Sometimes(siteCloseJudged, !c.hasCloseCause(env.ErrReset))
	}
}

// Ended implements client.Watcher.
func (c *connection) Ended(cause error) {
	if c.ended = true; len(c.pending) > 0 {
		if late := c.pending[0].lateness(); late != "" {
			c.run.Violation("response-has-cause",
				"A response is missing only because of an injected fault.", c.actor.Name,
				"%s has not responded to %s %s", c.node.Name(), c.pending[0].name(), late)
		}
	}
	if !errors.Is(cause, env.ErrClosed) && !c.hasCloseCause(cause) &&
		!saslClose.Excuses(c.run, c.mayLackSession()) {
		doing := "no request is pending"
		if len(c.pending) > 0 {
			doing = c.pending[0].name() + " is pending"
		}
		c.run.Violation("close-has-cause", "A broker closes a connection only because of an injected "+
			"fault or of what the client did.", c.actor.Name,
			"%s closes a connection after %v, while %s", c.node.Name(),
			c.now().Since(c.dialled).Round(time.Millisecond), doing)
	}
}

// Exemption from delay-has-cause: Responses may be late or missing on the connection of a
// throttled client, or of one that has sent raw bytes or stopped reading.
var untimedClient = exempt.New("untimed-client")

// isTimed reports whether the broker must respond promptly on this connection.
func (c *connection) isTimed() bool { return !c.misused && !c.actor.ExpectsDelays }

func (c *connection) broker() disturbance.Subject { return disturbance.Node(c.node.Index()) }

func (c *connection) link() disturbance.Subject {
	return disturbance.Link(c.actor.Node.Index(), c.node.Index())
}

// hasCloseCause reports whether the broker or the network may have ended the connection by now.
func (c *connection) hasCloseCause(how error) bool {
	since := func(kinds disturbance.Kind, s disturbance.Subject) bool {
		return len(c.ledger.During(c.dialled, c.now(), kinds, s)) > 0
	}
	p := c.processes[c.node]
	switch {
	case c.misused, c.closable:
		return true
	case since(disturbance.Down|disturbance.Shutdown, c.broker()), p.withdrawn:
		return true
	case c.mayBeIdle():
		return true
	case c.to == c.node.PeersAddress() && (p.servesFrom > c.dialled || p.deposedAt >= c.active ||
		c.control.During(c.active, c.now()).Has(disturbance.Down)):
		return true // the node has not found its cluster yet, or was deposed as the controller
	case !errors.Is(how, env.ErrReset):
		return false
	case since(disturbance.Reset, c.link()):
		return true
	}
	// A response cannot be completed if the records that it refers to are unreadable or truncated.
	return len(c.pending) > 0 && readsRecords(c.pending[0].request) &&
		(since(disturbance.DiskError, c.broker()) || p.truncatedAt >= c.pending[0].sent)
}

// mayBeIdle reports whether connections.max.idle.ms can have passed before the broker received the
// oldest pending request, if there is one.
func (c *connection) mayBeIdle() bool {
	due := max(c.dialled, c.heard).Plus(c.run.Lifetime(config.ConnectionsMaxIdleMs))
	if c.now() < due {
		return false
	}
	if len(c.pending) == 0 {
		return true
	}
	one := c.pending[0]
	if len(c.ledger.During(one.sent, c.now(), disturbance.MemoryWait, c.link())) > 0 {
		return true // as in Kafka, a request that waits for memory has not arrived
	}
	if untimedClient.Excuses(c.run, !c.isTimed()) {
		return true // nor has one on a connection that a quota has muted
	}
	return one.since.Plus(harness.LatencyMax+one.explained().Duration()) >= due
}

func (c *connection) countBacklog(response *kmsg.ProduceResponse) {
	for _, topic := range response.Topics {
		for _, p := range topic.Partitions {
			if p.ErrorCode == int16(kafka.ErrRequestTimedOut) {
				c.backlog++
				return
			}
		}
	}
	c.backlog = 0
}

func readsRecords(request kmsg.Request) bool {
	return request.Key() == wire.KeyFetch || request.Key() == wire.KeyShareFetch
}

func (one *call) name() string { return kmsg.NameForKey(one.request.Key()) }

// lateness describes the delay of a request that is overdue now, or returns "".
//
// Rule delay-has-cause: A fault on the nodes and links that the request involves explains as much
// delay as it lasts, plus the recovery from it.
func (one *call) lateness() string {
	c := one.conn
	took := c.now().Since(one.since)
	if took <= harness.LatencyMax {
		return ""
	}
	due := c.deadlines.due(one.request, took) + one.metadataFetching()
	if one.request.Key() == wire.KeyProduce {
		due += time.Duration(c.backlog) * backlogWork
	}
	if c.to == c.node.SecureAddress() {
		due += failedAuthenticationDelay
	}
	if took <= due {
		return ""
	}
	found := one.explained()
	if took-found.Duration() <= due || untimedClient.Excuses(c.run, !c.isTimed()) {
		return ""
	}
	return fmt.Sprintf("after %v. It was due after %v, and faults explain %v: %s",
		took.Round(time.Millisecond), due.Round(time.Millisecond),
		found.Duration().Round(time.Millisecond), c.describe(found))
}

// explained returns the parts of the request's wait that faults account for.
func (one *call) explained() disturbance.Entries {
	c, now := one.conn, one.conn.now()
	from := one.since.Plus(-lookback)
	s := one.scope
	// The requests that occupy the broker's request memory may be waiting for any node.
	memoryWaits := c.ledger.During(one.since, now, disturbance.MemoryWait, c.link())
	if len(memoryWaits) > 0 && len(c.run.Cluster.All) > 1 {
		s.cluster = true
	}
	peers, controller := s.peers(c.node)
	nodes := c.ledger.During(from, now, delaying, peers...)
	if controller {
		nodes = append(nodes, c.control.During(from, now, c.node)...)
	}
	own := c.ledger.During(from, now, delaying, c.broker())
	hasPeers := len(peers) > 0 || controller
	if booted := c.processes[c.node].booted; !hasPeers {
		// The faults of earlier processes are over.
		own = slices.DeleteFunc(own, func(e disturbance.Entry) bool { return e.To < booted })
	}
	found := append(explained(append(nodes, own...), one.since, now, hasPeers),
		explained(c.ledger.During(from, now, delaying, c.link()), one.since, now, false)...)
	found = append(found,
		c.opens.During(one.since, now, disturbance.Busy, append(peers, c.broker())...)...)
	found = append(found, slowSenders(c.ledger, memoryWaits, one.node, len(c.run.World.Nodes()))...)
	found = append(found, c.deadlines.wideFetches.during(memoryWaits, one.node)...)
	// After an unclean election a tiered partition needs the store, and so do its transactions.
	if until := c.run.StoreSlowUntil(); controller && until > one.since &&
		(c.recoveringAt >= one.since || c.run.RecoversTiered()) {
		found = append(found, disturbance.Entry{Subject: c.broker(), Kind: disturbance.Delay,
			From: one.since, To: min(now, until)})
	}
	// A process that has ended never responds, and one that is starting does not read requests yet.
	down := disturbance.Entry{Subject: c.broker(), Kind: disturbance.Down, From: one.since,
		To: min(now, c.processes[c.node].servesFrom)}
	if len(c.ledger.During(c.dialled, now, disturbance.Down, c.broker())) > 0 {
		down.To = now
	}
	if down.To > down.From {
		found = append(found, down)
	}
	return found
}
