package replication

import (
	"fmt"
	"slices"
	"time"

	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/dev/testkit/enumerate"
)

// model is one partition on three brokers, as an enumerate.System. The logs, replicas, ISR loops
// and controller decisions are the production code. The network, the fetch loop and the application
// of metadata are models; sim/internal/steptest runs the real ones, with smaller bounds.
type model struct {
	c       *enumerate.Case
	order   enumerate.Order
	now     kafka.Instant
	brokers []*modelBroker
	// images is the metadata after each decision, and history a fingerprint of the decisions.
	history uint64
	images  []*image.Image
	// late holds the messages that a fault has taken out of inFlight for later delivery.
	inFlight, late []*message
	// committed is the longest log that has been below a high watermark or acknowledged.
	committed []modelRecord
	// produced counts the records, and unanswered those whose producer still waits.
	produced, waiting int
}

// message is a request or a response.
type message struct {
	kind string
	// requester is the broker that waits for the response.
	requester kafka.BrokerID
	body      any
	// abandoned is set if the requester has timed out or crashed. A request may still arrive.
	abandoned bool
	// deliver passes the message to its recipient, and fail reports its loss to the requester.
	deliver, fail func()
	// ready is set for a parked Fetch, and reports whether the leader completes it.
	ready func() bool
}

func (m *message) String() string {
	return fmt.Sprintf("%s of %d %+v", m.kind, m.requester, m.body)
}

func (m *message) isDue() bool { return m.ready == nil || m.ready() }

// respond sends the response to a request. receive handles it at the requester.
func (w *model) respond(request *message, body any, receive func()) {
	if !request.abandoned {
		w.inFlight = append(w.inFlight, &message{kind: responseKind, requester: request.requester,
			body: body, deliver: receive, fail: request.fail})
	}
}

const responseKind = "response"

func newModel(c *enumerate.Case, order enumerate.Order, minISR string) *model {
	w := &model{c: c, order: order, now: 1, images: []*image.Image{firstImage(minISR)}}
	for id := kafka.BrokerID(1); id <= 3; id++ {
		b := &modelBroker{model: w, id: id}
		w.brokers = append(w.brokers, b)
		b.start()
		c.Cleanup(b.dropReplica)
	}
	return w
}

func (w *model) broker(id kafka.BrokerID) *modelBroker { return w.brokers[id-1] }

// Events adds the flushes, the metadata updates and the deliveries.
func (w *model) Events(events *enumerate.Actions) {
	for _, b := range w.brokers {
		if b.canFlush() {
			events.Add("flush", b, b.disk.flush)
		}
		if b.canApply() {
			events.Add("apply metadata on", b, func() { b.apply(b.applied + 1) })
		}
	}
	for _, m := range w.inFlight {
		if m.isDue() {
			events.Add("deliver", m, func() { w.deliver(m) })
		}
	}
}

// Faults adds the faults, and the requests of clients and operators. In the default order, it
// offers only the faults of the next message, and those of the brokers only while no event is due.
func (w *model) Faults(faults *enumerate.Actions) {
	for _, m := range w.late {
		faults.Add("deliver late", m, func() { w.deliver(m) })
	}
	isReduced := w.order == enumerate.DefaultOrder
	if isReduced && slices.ContainsFunc(w.brokers, (*modelBroker).isBusy) {
		return
	}
	for _, m := range w.inFlight {
		if !m.isDue() {
			continue
		}
		w.addMessageFaults(faults, m)
		if isReduced {
			return
		}
	}
	for _, b := range w.brokers {
		for _, verb := range []string{"restart", "wipe", "fence", "outdate", "stall"} {
			faults.Add(verb, b, func() { b.command(verb) })
		}
		if b.leads() {
			faults.Add("produce", b, b.produce)
			faults.Add("hand-over", b, b.handOver)
		}
	}
	faults.Add("lag", nil, func() { w.wait(2 * modelLag) })
}

func (w *model) addMessageFaults(faults *enumerate.Actions, m *message) {
	faults.Add("lose", m, func() { w.abandon(m) })
	faults.Add("hold", m, func() { w.hold(m) })
	if m.kind != responseKind {
		faults.Add("time out, but hold", m, func() {
			w.abandon(m)
			w.hold(m)
		})
	}
	switch body := m.body.(type) {
	case *alterCall:
		w.addControllerFaults(faults, m, body)
	case *modelFetched:
		// A response is sent from the file, which a deposed leader may have overwritten by then.
		if len(body.records) > 0 {
			faults.Add("overwrite the records of", m, func() {
				body.records[0] = modelRecord{epoch: w.partition().LeaderEpoch + 1}
			})
		}
	}
}

func (w *model) remove(m *message) {
	is := func(other *message) bool { return other == m }
	w.inFlight = slices.DeleteFunc(w.inFlight, is)
	w.late = slices.DeleteFunc(w.late, is)
}

func (w *model) deliver(m *message) {
	w.remove(m)
	if !m.abandoned || m.kind != responseKind {
		m.deliver()
	}
}

func (w *model) hold(m *message) {
	w.remove(m)
	w.late = append(w.late, m)
}

func (w *model) abandon(m *message) {
	w.remove(m)
	if !m.abandoned {
		m.abandoned = true
		m.fail()
	}
}

// wait advances the time, which ends the fetchers' backoffs and the long polls outside the ISR.
func (w *model) wait(d time.Duration) {
	w.now = w.now.Plus(d)
	for _, b := range w.brokers {
		b.backsOff = false
	}
}

// settle performs the events in the default order.
func (w *model) settle() {
	var events enumerate.Actions
	for range 1000 {
		w.Check()
		events = events[:0]
		w.Events(&events)
		if len(events) == 0 {
			return
		}
		events[0].Do()
	}
	w.c.Fatal("the brokers never become idle")
}

// Check lets the brokers react to the last action, and checks the invariants.
func (w *model) Check() {
	for _, b := range w.brokers {
		if b.replica != nil {
			b.run()
			w.commit(b, int(b.replica.HighWatermark()))
		}
	}
	p := w.partition()
	for _, id := range slices.Concat(p.ISR, p.ELR) {
		b := w.broker(id)
		if !hasPrefix(b.records[:b.flushed()], w.committed) {
			w.fail("I-LeaderCandidateCompleteness: %d can be elected without committed records", id)
		}
		if p.Leader == kafka.NoBroker || p.Leader == id {
			continue
		}
		leader := w.broker(p.Leader)
		if !leader.leads() || leader.replica.Epoch() != p.LeaderEpoch {
			continue
		}
		if !leader.replica.WaitsFor(id) {
			w.fail("I-QuorumSuperset: %d can be elected, but the leader does not wait for it", id)
		}
		_, end, _ := leader.replica.FollowerLog(id)
		if !hasPrefix(b.records[:b.flushed()], leader.records[:end]) {
			w.fail("the leader relies on %d for the records below offset %d", id, end)
		}
	}
}

// commit records that a broker has shown a client its records below end.
func (w *model) commit(b *modelBroker, end int) {
	if hasPrefix(w.committed, b.records[:end]) {
		return
	}
	if !hasPrefix(b.records[:end], w.committed) {
		w.fail("I-LogMatching: %d has committed other records", b.id)
	}
	w.committed = slices.Clone(b.records[:end])
}

func hasPrefix(records, prefix []modelRecord) bool {
	return len(records) >= len(prefix) && slices.Equal(records[:len(prefix)], prefix)
}

// checkLiveness ends all faults. The ISR must then become complete and commit a new record, and
// every producer must get a response.
func (w *model) checkLiveness() {
	for len(w.late) > 0 {
		w.deliver(w.late[0])
		w.Check()
	}
	for _, b := range w.brokers {
		b.command("heal")
	}
	w.settle()
	for round := 0; !w.hasConverged(); round++ {
		if round == 5 {
			w.fail("the ISR does not converge after the faults have ended")
		}
		w.wait(joinBackoffMax)
		w.settle()
	}
	leader := w.broker(w.partition().Leader)
	leader.produce()
	w.wait(joinBackoffMax)
	w.settle()
	if len(w.committed) != len(leader.records) || w.waiting != 0 {
		w.fail("%d producers wait after the faults have ended", w.waiting)
	}
}

func (w *model) hasConverged() bool {
	p := w.partition()
	return p.Leader != kafka.NoBroker && len(p.ISR) == len(p.Replicas) &&
		w.broker(p.Leader).replica.Proposed() == nil
}

func (w *model) fail(format string, args ...any) {
	state := fmt.Sprintf("%s, committed %v", w.describePartition(), w.committed)
	for _, b := range w.brokers {
		state += fmt.Sprintf("\n%d has flushed %d of %v", b.id, b.flushed(), b.records)
	}
	w.c.Fatalf("%s\n%s", fmt.Sprintf(format, args...), state)
}

// hasher ignores the references to the environment. Fingerprint adds the relevant parts.
var hasher = enumerate.NewHasher("modelBroker.model", "modelBroker.disk", "modelBroker.loop",
	"modelBroker.hosted", "Replica.Log", "Replica.Partition", "Replica.waiting",
	"Replica.changeWatches", "alterCall.response",
	"AlterPartitionRequestTopic.TopicID")

// Fingerprint implements enumerate.System.
func (w *model) Fingerprint() uint64 {
	sum := hasher.Sum(w.now, w.brokers, w.late, w.committed, w.produced, w.waiting, w.history)
	for _, b := range w.brokers {
		if p := b.hosted; p != nil {
			sum = hasher.Sum(sum, b.flushed(), p.joins, p.isrCheckQueued, len(p.manager.mayLag),
				p.inDoubt, b.loop.NextDeadline())
		}
	}
	for i, m := range w.inFlight {
		if w.order == enumerate.EveryOrder {
			i = 0 // the position in the queue does not matter
		}
		sum += hasher.Sum(i, m)
	}
	return sum
}
