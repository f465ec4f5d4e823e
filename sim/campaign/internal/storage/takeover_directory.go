package storage

import (
	"fmt"
	"slices"
	"strings"

	"odradek/core/kafka"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/chance"
	"odradek/sim/fault"
)

// In some runs the broker shuts down cleanly before the clients begin, and restarts on a directory
// as Apache Kafka would leave it after a shutdown or kill. This is called a takeover. The directory
// has these topics:
//
//	taken            logs with committed, aborted and open transactions
//	taken-compacted  similar logs, which Kafka may have compacted and the broker compacts further
//	taken-refused    logs that the broker must keep offline and unmodified
//
// The client in takeover_reader.go reads them and ends transactions during the fault phase.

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
	offline []*offlineLog
	// groups holds the contents of __consumer_offsets, or is nil; see takeover_groups.go.
	groups *kafkaGroups
	// lost is the state of the other brokers, or nil; see takeover_lost_brokers.go.
	lost *lostBrokers
}

// isTaken reports whether a topic comes from the generated Kafka directory.
func isTaken(name string) bool { return strings.HasPrefix(name, takenPrefix) }

// Setup restarts the broker on Kafka's directory. It does nothing if no clean shutdown completes.
func (w *Takeover) Setup() {
	r := w.run
	n := r.Cluster.Brokers[0]
	for range cleanStopsMax {
		r.AwaitOrHeal("the broker serves", func() bool { return n.Up() && n.Serves() })
		if r.World.Failure() != nil {
			return
		}
		before := n.Incarnations()
		r.WithFaults(n.Stop, fault.NodeTerminate)
		r.AwaitOrHeal("the broker stops",
			func() bool { return !n.Up() || n.Incarnations() > before })
		if !n.Up() && n.Disk().Names("journal") == nil {
			w.taken = newDirectory(r.Shape.Takeover, n)
			r.Maintain(func() { w.taken.write(n) })
			r.AwaitOrHeal("the broker serves Kafka's log directory",
				func() bool { return n.Up() && n.Serves() })
			return
		}
	}
}

// newDirectory generates a random directory.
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
	k.offline = drawOffline(&draw, k.clean, n.Wall())
	if more := draw.Fork("groups"); !more.OneIn(4) {
		k.groups = drawGroups(&more, n.Wall())
		for _, g := range k.groups.all {
			// the broker is about to start, which begins the members' sessions
			g.members.lastHeartbeat = n.Run.World.Now()
		}
	}
	if more := draw.Fork("other brokers"); more.OneIn(lostBrokersOneIn) {
		k.lost = drawLostBrokers(&more, n.ID)
	}
	return k
}

// write writes the directory while the broker is down.
func (d *directory) write(n *harness.Node) {
	disk := n.Disk()
	disk.RemoveAll(".kafka_cleanshutdown")
	if d.clean {
		disk.Put(".kafka_cleanshutdown", []byte(`{"version":0,"brokerEpoch":3}`))
	}
	var recovery, starts []string
	for _, l := range d.allLogs() {
		l.write(disk, d.clean)
		name := fmt.Sprint(l.topic, " ", l.id.Partition, " ")
		recovery = append(recovery, fmt.Sprint(name, l.recoveryPoint(d.clean)))
		if l.start > 0 {
			starts = append(starts, fmt.Sprint(name, l.start))
		}
	}
	for _, l := range d.offline {
		l.write(disk)
		recovery = append(recovery, fmt.Sprint(offlineTopic, " ", l.id.Partition, " ", l.durable))
	}
	if d.lost != nil {
		d.lost.write(n)
	}
	addLines(disk, "recovery-point-offset-checkpoint", recovery)
	addLines(disk, "log-start-offset-checkpoint", starts)
	d.writeMetadata(n)
	if d.lost != nil {
		d.lost.modelStartup()
	}
}

// markersMayBeLost records that a power loss may have dropped transaction markers.
func (d *directory) markersMayBeLost() {
	for _, l := range d.allLogs() {
		for _, t := range l.transactions {
			if t.endedByClient {
				t.state = mayHaveEnded
			}
		}
	}
	if d.groups != nil {
		d.groups.markUnsure()
	}
	d.lost = nil // stop checking the lost brokers' partitions: their changes may be lost too
}

// allLogs returns the logs that the broker serves.
func (d *directory) allLogs() []*kafkaLog {
	if d.groups == nil {
		return d.logs
	}
	return slices.Concat(d.logs, d.groups.logs, []*kafkaLog{d.groups.deleted})
}
