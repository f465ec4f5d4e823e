package harness

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/coordinators"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/wire"
	"odradek/sim/chance"
	"odradek/sim/fault"
	"odradek/sim/internal/directed"
	"odradek/sim/network"
)

// A random delay rarely keeps a message in flight just until the epoch, ISR or registration to
// which it refers has changed, so it hardly tests the code that rejects stale messages. The fault
// network.hold holds one request or response between two nodes, and releases it just after its
// receiver has seen such a change. Meanwhile it provokes one: it cues the operators (cue.go), and
// may also stop a node or make the sender retry.
//
// The fault's other form holds a replica's progress: a Fetch, and those that replace it after a
// timeout. That stops the metadata log of one node, or the partitions that one of its shards
// follows from one leader.
const (
	// A run holds messages of one API in heldOneIn.
	heldOneIn = 2
	// Without a change, a hold typically lasts for holdMin plus holdTime, and at most for holdMax.
	holdMin  = 200 * time.Millisecond
	holdTime = time.Second
	holdMax  = 3 * time.Second
	// A hold waits for at most 1<<changeBits changes, so that the state may also change back.
	changeBits = 3
	// closeDelay is how long a receiver may work on a request whose sender has given up.
	closeDelay = 50 * time.Millisecond
	// metadataFetch names the Fetch requests of the quorum.
	metadataFetch = "metadata Fetch"

	siteHoldOutlasted = "campaign: a held message has become stale"
)

// holder injects fault.NetworkHold.
type holder struct {
	run     *Run
	sampler sampler
	active  []*hold
	// connection is the newest connection between nodes.
	connection uint64
	// writes counts the writes of all transaction and share coordinators.
	writes uint64
}

// exchange is a request between two nodes, and its response.
type exchange struct {
	client, server *Node
	key            int16
	// toController is set on the controller listener.
	toController bool
}

// hold is one fault in progress.
type hold struct {
	exchange
	// response is set if the responses are held instead of the requests.
	response bool
	// progress is set if the hold extends to the connections after newest, which replace connection.
	progress           bool
	connection, newest uint64
	// outlasted, if not 0, is the process that has sent the request. It is killed, and no change
	// counts until its successor serves.
	outlasted int
	// awaited is the connection whose next response is held.
	awaited uint64
	frames  []network.Frame
	// partitions are those that the exchange may concern.
	partitions []kafka.TopicPartition
	// The hold ends once the related state on observer has changed another changes times. state is
	// its latest digest, or 0.
	observer *Node
	state    uint64
	changes  uint64
	changed  bool
	pick     chance.Stream
}

// HoldMessages enables fault.NetworkHold in the fault phase. Call it before the nodes boot.
func (r *Run) HoldMessages() {
	if !r.World.Plan().On(fault.NetworkHold) {
		return
	}
	h := &holder{run: r, sampler: newSampler(r.Shape.Seed, "held messages", heldOneIn)}
	r.World.Network().Intercept(h.intercept)
	r.OnBoot(func(n *Node, w *env.World) {
		if w.Shards.Self() == 0 {
			n.AfterTurn(0, func() { h.observe(n) })
		}
	})
	r.OnEvent(func(_ *Node, e Event) {
		if e.Kind == coordinators.Writes && e.Subject != kafka.ConsumerOffsetsTopic {
			h.writes++
		}
	})
	r.hooks.heal = append(r.hooks.heal, func() {
		for len(h.active) > 0 {
			h.release(h.active[0])
		}
	})
}

// intercept is called for every message that is sent. The nodes are the world's first machines.
func (h *holder) intercept(f network.Frame) {
	r, nodes := h.run, h.run.Cluster.All
	if !r.InFaultPhase() || f.From == f.To || max(f.From, f.To) >= len(nodes) {
		return
	}
	h.connection = max(h.connection, f.Connection)
	if f.Response {
		for _, one := range h.active {
			if one.awaited == f.Connection {
				one.awaited = 0
				h.capture(one, f)
			}
		}
		return
	}
	if len(f.Payload) < 2 {
		return
	}
	e := exchange{client: nodes[f.From], server: nodes[f.To],
		key: int16(binary.BigEndian.Uint16(f.Payload))}
	e.toController = f.Dialled == e.server.PeersAddress()
	if e.key == wire.KeyAPIVersions || e.key == wire.KeySASLHandshake ||
		e.key == wire.KeySASLAuthenticate {
		return // a handshake cannot become stale
	}
	for _, one := range h.active {
		if one.connection == f.Connection {
			return
		}
		if one.progress && f.Connection > one.newest && one.isRetriedBy(e) {
			h.take(one, f)
			return
		}
	}
	// A reassignment lasts for milliseconds, unless the request for its last step is held.
	completes := e.key == wire.KeyAlterPartition &&
		slices.ContainsFunc(e.client.proposals(), r.IsReassigning)
	if completes || h.sampler.takes(e.api(), r.World.Now()) {
		if value, happens := r.World.Plan().Draw(fault.NetworkHold, f.From); happens {
			h.begin(e, f, chance.New(value, "hold"))
		}
	}
}

func (e exchange) api() string {
	if e.key == wire.KeyFetch && e.toController {
		return metadataFetch
	}
	return kmsg.NameForKey(e.key)
}

// isRetriedBy reports whether another exchange continues a Fetch. The quorum's leader may change.
func (e exchange) isRetriedBy(other exchange) bool {
	if e.toController {
		other.server = e.server
	}
	return e == other
}

// begin starts a hold at a request.
func (h *holder) begin(e exchange, request network.Frame, pick chance.Stream) {
	one := &hold{exchange: e, newest: h.connection, observer: e.server}
	one.response = pick.OneIn(3)
	one.progress = e.key == wire.KeyFetch && pick.OneIn(2)
	if one.response && !one.progress {
		one.observer = e.client
	}
	one.partitions = e.concerns(request.Payload)
	one.changes = 1 + pick.Below(1<<pick.Below(changeBits+1))
	bound := min(holdMin+pick.Tail(holdTime), holdMax)
	if !one.response && !one.progress && pick.OneIn(4) && h.run.Shape.Allows(fault.NodeKill) {
		one.outlasted = e.client.Incarnations()
		bound = holdMax
	}
	one.pick = pick
	h.active = append(h.active, one)
	h.take(one, request)
	h.after(bound, func() { h.release(one) })
}

// concerns estimates the partitions of a request without decoding it. They are those that the
// server leads or, if it acts as a controller, those that the client leads. If the request names
// topics, only their partitions count.
func (e exchange) concerns(request []byte) []kafka.TopicPartition {
	if e.key == wire.KeyAlterPartition {
		return e.client.proposals()
	}
	leader := e.server
	if e.toController {
		leader = e.client
	}
	var led, named []kafka.TopicPartition
	for topic := range leader.Run.NewestImage().Topics() {
		isNamed := bytes.Contains(request, topic.ID[:]) || bytes.Contains(request, []byte(topic.Name))
		for i, p := range topic.Partitions() {
			id := kafka.TopicPartition{Topic: topic.ID, Partition: kafka.Partition(i)}
			if p.Leader == leader.ID {
				led = append(led, id)
			}
			if isNamed && (p.Leader == leader.ID || e.key == wire.KeyEnvelope) {
				named = append(named, id)
			}
		}
	}
	if len(named) > 0 {
		return named
	}
	return led
}

// take holds a request, or waits for its response.
func (h *holder) take(one *hold, request network.Frame) {
	one.connection = request.Connection
	if one.response {
		one.awaited = request.Connection
	} else {
		h.capture(one, request)
	}
}

// capture holds a message. The first one starts the wait for a change.
func (h *holder) capture(one *hold, f network.Frame) {
	f.Hold()
	f.Payload = nil
	one.frames = append(one.frames, f)
	if len(one.frames) > 1 {
		return
	}
	one.state = h.relatedState(one)
	h.run.World.Plan().Fired(fault.NetworkHold)
	one.note(fault.NetworkHold.String(), one.String())
	h.after(time.Millisecond+drawReaction(&one.pick), func() { h.provoke(one) })
}

// provoke makes a related change likely. It spares the receiver, which would lose the message.
func (h *holder) provoke(one *hold) {
	r, pick := h.run, &one.pick
	if !slices.Contains(h.active, one) {
		return
	}
	victim, spared := one.ends()
	if one.progress || pick.OneIn(4) {
		victim = r.Cluster.All[pick.Below(uint64(len(r.Cluster.All)))]
	}
	canStop := victim != spared && (!one.progress || victim != one.client)
	switch how := pick.Below(6); {
	case one.outlasted == one.client.Incarnations():
		r.WithFaults(one.client.Kill, fault.NodeKill)
	case how == 0 && canStop:
		r.WithFaults(victim.Kill, fault.NodeKill)
	case how == 1 && canStop:
		r.WithFaults(victim.Stop, fault.NodeTerminate)
	case how <= 3 && !one.response && r.Shape.Allows(fault.NetworkReset):
		one.note(fault.NetworkReset.String(), "behind the held "+one.String())
		one.frames[0].ResetSender()
	}
	r.giveCue(one.client, one.partitions, pick)
}

// ends returns the sender and the receiver of the held messages.
func (one *hold) ends() (sender, receiver *Node) {
	if one.response {
		return one.server, one.client
	}
	return one.client, one.server
}

// observe is called after each turn of a node's first shard.
func (h *holder) observe(n *Node) {
	for _, one := range h.active {
		if one.observer != n || len(one.frames) == 0 || one.changes == 0 {
			continue
		}
		if one.outlasted != 0 && (one.outlasted == one.client.Incarnations() || !one.client.Serves()) {
			continue
		}
		before := one.state
		one.state = h.relatedState(one)
		if one.state == before {
			continue
		}
		one.changed = true
		one.changes--
		if one.changes == 0 {
			h.after(drawReaction(&one.pick), func() { h.release(one) })
		}
	}
}

// relatedState returns a digest of the state to which the held message refers, as the observer
// knows it.
func (h *holder) relatedState(one *hold) (digest uint64) {
	quorum, shard := one.observer.Quorum(), one.observer.Shard(0)
	if quorum == nil || shard == nil {
		return 0
	}
	add := func(part int64) { digest = chance.Combine(digest, uint64(part)) }
	metadata := shard.Metadata()
	if one.toController {
		add(int64(quorum.Epoch()))
		add(int64(quorum.Leader()))
	}
	switch one.key {
	case wire.KeyVote, wire.KeyBeginQuorumEpoch, wire.KeyEndQuorumEpoch, wire.KeyFetchSnapshot:
		return digest
	case wire.KeyBrokerRegistration, wire.KeyBrokerHeartbeat, wire.KeyAllocateProducerIDs:
		if b := metadata.Broker(one.client.ID); b != nil && b.Active() {
			add(int64(b.Epoch))
		}
		return digest
	case wire.KeyEnvelope, wire.KeyControllerRegistration, wire.KeyUpdateRaftVoter:
		add(int64(metadata.Provenance().LastOffset))
		return digest
	case wire.KeyWriteTxnMarkers, wire.KeyAddPartitionsToTxn, wire.KeyInitializeShareGroupState,
		wire.KeyReadShareGroupState, wire.KeyWriteShareGroupState, wire.KeyDeleteShareGroupState:
		add(int64(h.writes))
	}
	for _, id := range one.partitions {
		if p := metadata.Partition(id); p != nil {
			add(int64(p.PartitionEpoch))
		}
	}
	return digest
}

// release ends a hold, unless it has ended.
func (h *holder) release(one *hold) {
	i := slices.Index(h.active, one)
	if i < 0 {
		return
	}
	h.active = slices.Delete(h.active, i, i+1)
	if len(one.frames) == 0 {
		h.run.World.Plan().Void(fault.NetworkHold)
		return
	}
	one.note(directed.Ends, fault.NetworkHold.String()+" "+one.String())
	h.run.Sometimes(siteHoldOutlasted, one.changed)
	for _, f := range one.frames {
		f.Release(closeDelay)
	}
}

func (h *holder) after(d time.Duration, do func()) {
	h.run.World.RunAt(h.run.World.Now().Plus(d), do)
}

// String returns a text such as "Vote request to broker-2".
func (one *hold) String() string {
	what := "request"
	if one.response {
		what = "response"
	}
	if one.progress {
		what += "s"
	}
	_, receiver := one.ends()
	return fmt.Sprintf("%s %s to %s", one.api(), what, receiver.Name())
}

// note adds a line about a hold to the story.
func (one *hold) note(kind, subject string) {
	sender, _ := one.ends()
	sender.Note(kind, subject)
}
