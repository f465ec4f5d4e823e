package takeover

import (
	"fmt"
	"slices"
	"strings"

	"odradek/core/kafka"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/chance"
)

// In some runs the broker shuts down cleanly before the clients begin, and restarts on a directory
// as Apache Kafka leaves it after a shutdown or kill. It has these topics:
//
//	taken            logs with committed, aborted and open transactions
//	taken-compacted  the same, some compacted by Kafka, and compacted further here
//	taken-refused    logs that the broker must keep offline and unmodified
//
// The client in reader.go reads them and ends transactions during the fault phase.

const (
	takenPrefix = "taken"
	// cleanStopsMax limits the attempts at a clean shutdown, which faults may interrupt.
	cleanStopsMax = 5
)

// directory is a log directory as written by Kafka.
type directory struct {
	// clean is set if Kafka shut down cleanly.
	clean   bool
	logs    []*kafkaLog
	refused []*offlineLog
	// groups are those of __consumer_offsets, or nil; see groups.go.
	groups *kafkaGroups
	// lost is the state of the other brokers, or nil; see lost_brokers.go.
	lost *lostBrokers
}

// isTaken reports whether a topic is one of Kafka's.
func isTaken(name string) bool { return strings.HasPrefix(name, takenPrefix) }

// Setup restarts the broker on Kafka's directory. It does nothing if no clean shutdown completes.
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
			w.taken.write(n)
			r.AwaitOrHeal("the broker serves Kafka's log directory",
				func() bool { return n.Up() && n.Serves() })
			return
		}
	}
}

// newDirectory picks the logs.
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
	k.refused = drawOffline(&draw, k.clean, n.Wall())
	if more := draw.Fork("groups"); keepsOffsets(n.Run.Shape) && !more.OneIn(4) {
		k.groups = drawGroups(&more, n.Wall())
		for _, g := range k.groups.all {
			g.members.heard = n.Run.World.Now() // their sessions begin when the broker starts
		}
	}
	if more := draw.Fork("other brokers"); more.OneIn(lostBrokersOneIn) {
		k.lost = drawLostBrokers(&more, n.ID)
	}
	return k
}

// write writes the directory while the broker is down.
func (k *directory) write(n *harness.Node) {
	disk := n.Disk()
	disk.RemoveAll(".kafka_cleanshutdown")
	if k.clean {
		disk.Put(".kafka_cleanshutdown", []byte(`{"version":0,"brokerEpoch":3}`))
	}
	var recovery, starts []string
	for _, l := range k.allLogs() {
		l.write(disk, k.clean)
		name := fmt.Sprint(l.topic, " ", l.id.Partition, " ")
		recovery = append(recovery, fmt.Sprint(name, l.recoveryPoint(k.clean)))
		if l.start > 0 {
			starts = append(starts, fmt.Sprint(name, l.start))
		}
	}
	for _, l := range k.refused {
		l.write(disk)
		recovery = append(recovery, fmt.Sprint(offlineTopic, " ", l.id.Partition, " ", l.durable))
	}
	if k.lost != nil {
		k.lost.write(n)
	}
	addLines(disk, "recovery-point-offset-checkpoint", recovery)
	addLines(disk, "log-start-offset-checkpoint", starts)
	k.writeMetadata(n)
	if k.lost != nil {
		k.lost.begins()
	}
}

// markersMayBeLost records that a power loss may have dropped transaction markers.
func (k *directory) markersMayBeLost() {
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
	k.lost = nil // nor is it known which changes are left
}

// allLogs returns the logs that the broker serves.
func (k *directory) allLogs() []*kafkaLog {
	if k.groups == nil {
		return k.logs
	}
	return slices.Concat(k.logs, k.groups.logs, []*kafkaLog{k.groups.deleted})
}
