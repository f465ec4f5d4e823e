package takeover

import (
	"fmt"
	"slices"
	"strings"

	"odradek/core/kafka"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/chance"
)

// In some runs Apache Kafka has had the log directory before the clients begin: the broker is
// stopped in good order, and starts again on a directory in which Kafka has made topics and was
// stopped, or killed. Nothing else brings transactions, as this broker has no coordinator of them:
//
//	taken            logs with transactions that were committed, aborted and not ended yet
//	taken-compacted  the same, some of them compacted by Kafka, and compacted further here
//	taken-refused    logs that this broker must refuse to serve, and must leave as they are
//
// A client of its own reads them while the faults go on, and ends transactions: reader.go.

const (
	takenPrefix = "taken"
	// cleanStopsMax is how often the broker is asked to stop until it has done so in good order: a
	// fault may keep it from that.
	cleanStopsMax = 5
)

// directory is what Kafka has left in a broker's log directory.
type directory struct {
	// clean is set when Kafka was stopped in good order, and not killed.
	clean   bool
	logs    []*kafkaLog
	refused []*offlineLog
	// groups are those of __consumer_offsets, or nil; see groups.go.
	groups *kafkaGroups
	// spread is what it has left of other brokers, or nil; see lost_brokers.go.
	spread *lostBrokers
}

// isTaken reports whether a topic is one of Kafka's.
func isTaken(name string) bool { return strings.HasPrefix(name, takenPrefix) }

// Setup has the broker find what Kafka has left. It does nothing if no stop comes to its end.
func (w *Workload) Setup() {
	r := w.run
	n := r.Cluster.Brokers[0]
	for range cleanStopsMax {
		r.AwaitOrHeal("the broker serves", func() bool { return n.Up() && n.Serves() })
		if r.World.Failure() != nil {
			return
		}
		before := n.Incarnations()
		n.Stop()
		r.AwaitOrHeal("the broker stops",
			func() bool { return !n.Up() || n.Incarnations() > before })
		if !n.Up() && n.Disk().Names("journal") == nil {
			w.taken = newDirectory(r.Shape.Takeover, n)
			w.taken.leave(n)
			r.AwaitOrHeal("the broker serves Kafka's log directory",
				func() bool { return n.Up() && n.Serves() })
			return
		}
	}
}

// newDirectory draws the logs.
func newDirectory(seed uint64, n *harness.Node) *directory {
	draw := chance.New(seed, "takeover")
	k := &directory{clean: draw.OneIn(2)}
	for i, name := range []string{takenPrefix, takenPrefix + "-compacted"} {
		topic := kafka.TopicID{201, byte(i)}
		for partition := range 1 + draw.Below(2) {
			k.logs = append(k.logs, drawLog(&draw, kafkaLog{topic: name, compacted: i == 1,
				id: kafka.TopicPartition{Topic: topic, Partition: kafka.Partition(partition)}}, n.Wall()))
		}
	}
	k.refused = drawRefused(&draw, k.clean, n.Wall())
	if more := draw.Fork("groups"); keepsOffsets(n.Run.Shape) && !more.OneIn(4) {
		k.groups = drawTakenGroups(&more, n.Wall())
		for _, g := range k.groups.all {
			g.members.heard = n.Run.World.Now() // their sessions begin when the broker starts
		}
	}
	if more := draw.Fork("other brokers"); more.OneIn(spreadOneIn) {
		k.spread = drawSpread(&more, n.ID)
	}
	return k
}

// leave puts everything on the disk, while the broker is down.
func (k *directory) leave(n *harness.Node) {
	disk := n.Disk()
	disk.RemoveAll(".kafka_cleanshutdown")
	if k.clean {
		disk.Put(".kafka_cleanshutdown", []byte(`{"version":0,"brokerEpoch":3}`))
	}
	var recovery, starts []string
	for _, l := range k.allLogs() {
		l.leave(disk, k.clean)
		name := fmt.Sprint(l.topic, " ", l.id.Partition, " ")
		recovery = append(recovery, fmt.Sprint(name, l.recoveryPoint(k.clean)))
		if l.start > 0 {
			starts = append(starts, fmt.Sprint(name, l.start))
		}
	}
	for _, l := range k.refused {
		l.leave(disk)
		recovery = append(recovery, fmt.Sprint(refusedTopic, " ", l.id.Partition, " ", l.durable))
	}
	if k.spread != nil {
		k.spread.leave(n)
	}
	addLines(disk, "recovery-point-offset-checkpoint", recovery)
	addLines(disk, "log-start-offset-checkpoint", starts)
	k.leaveMetadata(n)
	if k.spread != nil {
		k.spread.begins()
	}
}

// forgetEnds enters that a loss of power may have taken end markers.
func (k *directory) forgetEnds() {
	for _, l := range k.allLogs() {
		for _, t := range l.transactions {
			if t.endedHere {
				t.state = mayHaveEnded
			}
		}
	}
	if k.groups != nil {
		k.groups.forget()
	}
	k.spread = nil // nor is it known which changes are left
}

// allLogs are those that the broker serves.
func (k *directory) allLogs() []*kafkaLog {
	if k.groups == nil {
		return k.logs
	}
	return slices.Concat(k.logs, k.groups.logs, []*kafkaLog{k.groups.deleted})
}
