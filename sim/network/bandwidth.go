package network

import (
	"time"

	"odradek/sim/internal/disturbance"
	"odradek/sim/internal/schedule"
)

// A link with a bandwidth limit carries one segment of each stream at a time, and streams that send
// at the same time share it equally.
const (
	// A segment on a bandwidth-limited link holds as much data as the link carries in
	// 1/segmentsPerSecond seconds, but at least segmentMin bytes, so that frames arrive gradually.
	segmentsPerSecond = 100
	segmentMin        = 256
)

// LimitBandwidth limits the bytes per second from one node to another. Zero removes the limit.
func (n *Network) LimitBandwidth(from, to int, bytesPerSecond int64) {
	n.link(n.hosts[from], n.hosts[to]).bandwidth = bytesPerSecond
}

// bandwidth returns the limit on the bytes per second that the endpoint sends, or 0.
func (e *endpoint) bandwidth() int64 {
	n := e.network()
	if n.pacer != nil && n.directs(e.host, e.peer.host) {
		return n.pacer.Bandwidth(e.host.node, e.peer.host.node)
	}
	return n.link(e.host, e.peer.host).bandwidth
}

// segmentBytes returns the size of the largest segment that may be sent now. It returns 0 while the
// previous segment still occupies a bandwidth-limited link.
func (e *endpoint) segmentBytes() int {
	n := e.network()
	bandwidth := e.bandwidth()
	if bandwidth == 0 {
		return segmentMax
	}
	if e.out.busyUntil > n.scheduler.Now() {
		return 0
	}
	return int(min(max(bandwidth/segmentsPerSecond, segmentMin), segmentMax))
}

// serialize occupies the link with a segment and returns its transmission time.
func (e *endpoint) serialize(bytes int) time.Duration {
	n := e.network()
	d := e.transmissionTime(bytes)
	e.out.busyUntil = n.scheduler.Now().Plus(d)
	e.host.disturb(e.peer.host, disturbance.Delay, d)
	n.scheduler.After(d, schedule.Window, (*window)(e), e.laneOf(), e.number, 0)
	return d
}

func (e *endpoint) transmissionTime(bytes int) time.Duration {
	n, sharing := e.network(), 1
	if n.pacer != nil {
		return n.pacer.Transmit(e.host.node, e.peer.host.node, bytes)
	}
	for _, other := range e.host.endpoints {
		if other != e && other.peer.host == e.peer.host && other.out.busyUntil >= n.scheduler.Now() {
			sharing++
		}
	}
	return time.Duration(int64(bytes*sharing) * int64(time.Second) / e.bandwidth())
}
