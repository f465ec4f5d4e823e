package sim

import (
	"time"

	"odradek/sim/disk"
	"odradek/sim/fault"
	"odradek/sim/schedule"
)

// Cut partitions two nodes from each other until Mend.
func (w *World) Cut(a, b *Node) {
	w.CutOneWay(a, b)
	w.CutOneWay(b, a)
}

// Mend undoes a Cut.
func (w *World) Mend(a, b *Node) {
	w.MendOneWay(a, b)
	w.MendOneWay(b, a)
}

// CutOneWay drops the traffic from one node to another until MendOneWay. TCP then retransmits it on
// the connections that survived.
func (w *World) CutOneWay(from, to *Node) { w.network.Cut(from.index, to.index) }

// MendOneWay undoes a CutOneWay.
func (w *World) MendOneWay(from, to *Node) { w.network.Mend(from.index, to.index) }

// Slow makes everything between two nodes factor times slower; 0 ends that.
func (w *World) Slow(a, b *Node, factor int) { w.network.Slow(a.index, b.index, factor) }

// AddLatency delays everything between two nodes by d, in each direction; 0 ends that. Unlike Slow,
// it does not stretch the tail of the latency.
func (w *World) AddLatency(a, b *Node, d time.Duration) {
	w.network.AddLatency(a.index, b.index, d)
	w.network.AddLatency(b.index, a.index, d)
}

// LimitBandwidth bounds the bytes per second between two nodes, in each direction; 0 ends that.
func (w *World) LimitBandwidth(a, b *Node, bytesPerSecond int64) {
	w.network.LimitBandwidth(a.index, b.index, bytesPerSecond)
	w.network.LimitBandwidth(b.index, a.index, bytesPerSecond)
}

// PointName makes new connections from a node to the name of a second one reach a third, as a stale
// DNS record does. Pointing the name at its own node ends that. Open connections stay.
func (w *World) PointName(from, of, at *Node) {
	w.network.PointName(from.index, of.index, at.index)
}

// Latency is how long bytes take at least from one node to another, unless the link is slow.
func (w *World) Latency() time.Duration { return w.config.Network.Latency }

// Relieve ends the current outage early without ending the faults: it heals one cut of each link,
// and starts the nodes that are waiting to restart, with healed disks.
func (w *World) Relieve() {
	w.alarm("", "relief", "cut links are mended, crashed nodes restart", 0, 0)
	for i, n := range w.nodes {
		for _, other := range w.nodes[:i] {
			w.Mend(n, other)
		}
		if n.restarts && !n.Up() {
			n.eachDisk((*disk.Disk).Heal)
			n.dropFailing(fault.DiskErrorAtPlace)
			w.scheduler.After(0, schedule.Start, n, nil, uint64(n.index), 0)
		}
	}
}
