package sim

import (
	"time"

	"odradek/sim/disk"
	"odradek/sim/fault"
	"odradek/sim/internal/schedule"
)

// PartitionLink creates a network partition between two nodes, which lasts until RepairLink.
func (w *World) PartitionLink(a, b *Node) {
	w.recordLink(fault.LinkPartition, a, b, "", true)
	defer w.directed().Mute()()
	w.PartitionOneWay(a, b)
	w.PartitionOneWay(b, a)
}

// RepairLink undoes a PartitionLink.
func (w *World) RepairLink(a, b *Node) {
	w.recordLink(fault.LinkPartition, a, b, "", false)
	w.RepairOneWay(a, b)
	w.RepairOneWay(b, a)
}

// PartitionOneWay drops the traffic from one node to another until RepairOneWay. After that, the
// surviving connections retransmit the dropped data, as TCP does.
func (w *World) PartitionOneWay(from, to *Node) {
	w.directed().Set(fault.LinkPartitionOneWay, from.name, "to "+to.name, true)
	w.network.PartitionLink(from.index, to.index)
}

// RepairOneWay undoes a PartitionOneWay.
func (w *World) RepairOneWay(from, to *Node) {
	w.directed().Set(fault.LinkPartitionOneWay, from.name, "to "+to.name, false)
	w.network.RepairLink(from.index, to.index)
}

// Slow multiplies the latency between two nodes by factor. A factor of 0 restores it.
func (w *World) Slow(a, b *Node, factor int) {
	w.recordLink(fault.NetworkSlowLink, a, b, "", factor > 0)
	w.network.Slow(a.index, b.index, factor)
}

// AddLatency adds d to the latency between two nodes, in each direction. Zero removes the delay.
// Unlike Slow, it does not scale the random part of the latency.
func (w *World) AddLatency(a, b *Node, d time.Duration) {
	w.recordLink(fault.NetworkSlowLink, a, b, " (added latency)", d > 0)
	w.network.AddLatency(a.index, b.index, d)
	w.network.AddLatency(b.index, a.index, d)
}

// LimitBandwidth limits the bytes per second between two nodes, in each direction. Zero removes the
// limit.
func (w *World) LimitBandwidth(a, b *Node, bytesPerSecond int64) {
	w.recordLink(fault.NetworkSlowLink, a, b, " (limited bandwidth)", bytesPerSecond > 0)
	w.network.LimitBandwidth(a.index, b.index, bytesPerSecond)
	w.network.LimitBandwidth(b.index, a.index, bytesPerSecond)
}

// PointName simulates a stale DNS record. When the node "from" looks up the host name of the node
// "of", it gets the address of the node "at". Open connections are unaffected. To restore the
// record, pass the same node for "of" and "at".
func (w *World) PointName(from, of, at *Node) {
	w.directed().Set(fault.LinkPartitionOneWay, from.name, "to "+of.name+" (stale DNS)", of != at)
	w.network.PointName(from.index, of.index, at.index)
}

// recordLink records the beginning or the end of a directed fault in both directions of a link.
func (w *World) recordLink(kind fault.Kind, a, b *Node, detail string, on bool) {
	if a.index > b.index {
		a, b = b, a
	}
	w.directed().Set(kind, a.name, "to "+b.name+detail, on)
}

// Latency returns the minimum one-way latency between two nodes on a healthy link.
func (w *World) Latency() time.Duration { return w.config.Network.Latency }

// Relieve ends the current outage early, but fault injection continues. It undoes one PartitionLink
// on each link. It also heals the disks of the nodes that are waiting to restart, and starts those
// nodes.
func (w *World) Relieve() {
	w.alarm("", "relief", "cut links are mended, crashed nodes restart", 0, 0)
	for i, n := range w.nodes {
		for _, other := range w.nodes[:i] {
			w.RepairLink(n, other)
		}
		if n.restarts && !n.Up() {
			n.eachDisk((*disk.Disk).Heal)
			n.dropFailing(fault.DiskErrorAtPlace)
			w.scheduler.After(0, schedule.Start, n, nil, uint64(n.index), 0)
		}
	}
}
