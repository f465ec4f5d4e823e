package groups

import (
	"odradek/broker/coordinators"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/jepsen/check"
	"odradek/jepsen/check/queues"
	"odradek/sim/campaign/internal/harness"
)

// loadedEvent is the trace event of a leader that has read a share partition's durable state.
const loadedEvent = "share partition loaded"

// terms tracks the terms of share partitions on all brokers. A term begins each time a leader loads
// a share partition's state; see queues.Request.Term.
type terms struct {
	count   uint64
	current map[termKey]term
	// lost holds each broker's fetches with an unknown outcome. They are marked as ended when the
	// broker next starts, because they can then no longer take effect.
	lost map[kafka.BrokerID][]*queues.Fetch
}

type termKey struct {
	broker    kafka.BrokerID
	group     string
	partition int32
}

type term struct {
	// previous is the number of the term that this one replaced on its broker.
	number, previous uint64
	incarnation      int
	leaderEpoch      kafka.LeaderEpoch
}

func (w *queueWorkload) watchNodes() {
	w.terms = terms{current: map[termKey]term{}, lost: map[kafka.BrokerID][]*queues.Fetch{}}
	w.run.OnEvent(func(n *harness.Node, e harness.Event) {
		switch {
		case e.Kind == loadedEvent:
			w.beginTerm(n, e.Subject, int32(e.A))
		case e.Kind == coordinators.Writes && e.Subject == kafka.ShareGroupStateTopic:
			n.HasWritten() // makes this moment a target for faults
		}
	})
	w.run.OnBoot(func(n *harness.Node, _ *env.World) {
		for _, f := range w.terms.lost[n.ID] {
			f.Return = check.Event(w.run.Recorder.Stamp())
		}
		delete(w.terms.lost, n.ID)
	})
}

func (w *queueWorkload) beginTerm(n *harness.Node, group string, partition int32) {
	key := termKey{n.ID, group, partition}
	w.terms.count++
	w.terms.current[key] = term{number: w.terms.count, previous: w.terms.current[key].number,
		incarnation: n.Incarnations()}
}

// termOf returns a broker's last term of a share partition, or the zero term if it does not lead.
func (w *queueWorkload) termOf(broker kafka.BrokerID, g *queueGroup, partition int32) term {
	last, n := w.terms.current[termKey{broker, g.id, partition}], w.run.Cluster.Node(broker)
	if n.Incarnations() != last.incarnation {
		return term{}
	}
	r := n.Replica(jobsTopic, kafka.Partition(partition))
	if r == nil || !r.Leads() {
		return term{}
	}
	last.leaderEpoch = r.Epoch()
	return last
}

// hasDeposedLeader reports whether a broker still acts as the leader of the source topic or of a
// coordinator in an old epoch. Its reads can be stale.
func (w *queueWorkload) hasDeposedLeader() bool {
	if w.run.Commits == nil {
		return false
	}
	for _, name := range []string{jobsTopic, kafka.ShareGroupStateTopic, kafka.ConsumerOffsetsTopic} {
		topic := w.run.Commits.LatestImage().Topic(name)
		if topic == nil {
			continue
		}
		for index, p := range topic.Partitions() {
			for _, n := range w.run.Cluster.Brokers {
				r := n.Replica(name, kafka.Partition(index))
				if r != nil && r.Leads() && r.Epoch() < p.LeaderEpoch {
					return true
				}
			}
		}
	}
	return false
}
