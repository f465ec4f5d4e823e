package network

import (
	"math/bits"
	"time"

	"odradek/core/kafka"
	"odradek/sim/chance"
	"odradek/sim/fault"
	"odradek/sim/internal/disturbance"
	"odradek/sim/internal/schedule"
)

// Config sets the network's speed.
type Config struct {
	// Latency is the minimum delay between two nodes, and Local the minimum within one node.
	Latency, Local time.Duration
	// WindowMax limits the bytes of a stream that are sent but not yet read.
	WindowMax int
}

// DefaultConfig returns a local area network.
func DefaultConfig() Config {
	return Config{
		Latency: 200 * time.Microsecond, Local: 20 * time.Microsecond, WindowMax: 1 << 20,
	}
}

// Network connects the hosts of a world.
type Network struct {
	scheduler *schedule.Scheduler
	plan      *fault.Plan
	config    Config
	noise     chance.Stream
	hosts     []*Host
	buffers   bufferPool
	endpoints uint64
	director  Director // usually nil
	pacer     pacer    // the director, if it is one
	// intercept is nil until Intercept is called.
	intercept func(Frame)

	// closed has the closed endpoints that await Trim. It stays empty until trimmed is set.
	closed  []*endpoint
	trimmed bool
}

// New creates a network without hosts.
func New(s *schedule.Scheduler, plan *fault.Plan, c Config, noise chance.Stream) *Network {
	return &Network{scheduler: s, plan: plan, config: c, noise: noise}
}

// link is one direction between two hosts.
type link struct {
	partitions int
	slow       int // latency multiplier, or 0 for none
	noise      chance.Stream
	// added is a constant delay that is added to the random latency.
	added time.Duration
	// bandwidth is in bytes per second, 0 for no limit.
	bandwidth int64
	// resolvesTo simulates a stale DNS record. If it is set, the sender reaches this host when it
	// dials the receiver's name.
	resolvesTo *Host
}

func (n *Network) link(from, to *Host) *link {
	for len(from.links) <= to.node {
		from.links = append(from.links, nil)
	}
	l := from.links[to.node]
	if l == nil {
		l = &link{noise: n.noise.ForkNumber("link", uint64(from.key)<<32|uint64(to.key))}
		from.links[to.node] = l
	}
	return l
}

// latencyMax caps the latency, which a spike on a slow link could make very long. Longer outages
// are better modelled by PartitionLink.
const latencyMax = 10 * time.Second

// latency returns a random delay from one host to another.
func (n *Network) latency(from, to *Host) time.Duration {
	if n.directs(from, to) {
		return n.director.Latency(from.node, to.node)
	}
	l := n.link(from, to)
	base := n.config.Latency
	if from == to {
		base = n.config.Local
	}
	healthy := base + l.noise.Tail(base/4)
	d := healthy
	if l.slow > 0 {
		d *= time.Duration(l.slow)
	}
	if v, spike := n.plan.Draw(fault.NetworkSpike, from.node); spike {
		n.plan.Fired(fault.NetworkSpike)
		d *= time.Duration(10 + v%1000)
	}
	d = min(d+l.added, latencyMax)
	if d > healthy {
		from.disturb(to, disturbance.Delay, d)
	} else if d-base >= disturbance.JitterMin {
		from.disturb(to, disturbance.Jitter, d)
	}
	return d
}

// PartitionLink blocks the traffic from one node to another until a matching RepairLink. Cuts nest.
// It returns false unless from and to are distinct nodes.
func (n *Network) PartitionLink(from, to int) bool {
	if from == to || from >= len(n.hosts) || to >= len(n.hosts) {
		return false
	}
	n.link(n.hosts[from], n.hosts[to]).partitions++
	n.hosts[from].disturbUntil(n.hosts[to], disturbance.NetworkPartition, from, kafka.Never)
	return true
}

// RepairLink undoes a PartitionLink. Held data arrives after a retransmission delay.
func (n *Network) RepairLink(from, to int) {
	l := n.link(n.hosts[from], n.hosts[to])
	l.partitions = max(0, l.partitions-1)
	if l.partitions > 0 {
		return
	}
	n.hosts[from].disturbUntil(n.hosts[to], disturbance.NetworkPartition, from, 0)
	n.release(n.hosts[from], n.hosts[to])
	n.release(n.hosts[to], n.hosts[from])
}

// release resumes the held streams from one host to another. That includes the streams of a dead
// process, because its kernel keeps retransmitting. release also resends lost window updates.
func (n *Network) release(from, to *Host) {
	for _, e := range to.endpoints {
		if e.peer.host == from {
			e.peer.out.release(n.retransmit(from, to))
		}
	}
	for _, e := range from.endpoints {
		if e.peer.host != to {
			continue
		}
		if e.peer.stack == nil {
			e.out.release(n.retransmit(from, to))
		}
		after := n.retransmit(from, to)
		if e.openWindow(after); e.unsent > 0 {
			from.disturb(to, disturbance.Delay, after)
		}
	}
}

// retransmit returns a random retransmission delay.
func (n *Network) retransmit(from, to *Host) time.Duration {
	if n.directs(from, to) {
		return n.latency(from, to)
	}
	return n.link(from, to).noise.Between(time.Millisecond, time.Second)
}

// AddLatency adds a constant delay to all traffic from one node to another. Zero removes the delay.
func (n *Network) AddLatency(from, to int, d time.Duration) {
	n.link(n.hosts[from], n.hosts[to]).added = d
}

// Slow multiplies the latency between two nodes by factor. A factor of 0 restores it. It returns
// false unless a and b are distinct nodes.
func (n *Network) Slow(a, b, factor int) bool {
	if a == b || a >= len(n.hosts) || b >= len(n.hosts) {
		return false
	}
	n.link(n.hosts[a], n.hosts[b]).slow = factor
	n.link(n.hosts[b], n.hosts[a]).slow = factor
	return true
}

// PointName simulates a stale DNS record: on node `from`, the name of node `of` resolves to node
// `at`. Passing at == of restores the record.
func (n *Network) PointName(from, of, at int) {
	n.link(n.hosts[from], n.hosts[of]).resolvesTo = n.hosts[at]
	stale := at != of
	n.scheduler.Trace.Disturbances.Set(disturbance.Link(from, of), disturbance.StaleDNS, from, stale)
}

// Delay holds the data on one connection from one node to another for d. pick is a random number
// that selects the connection. Delay reports whether such a connection exists.
func (n *Network) Delay(from, to int, pick uint64, d time.Duration) bool {
	var between []*stream
	for _, e := range n.hosts[from].endpoints {
		if from != to && e.peer.host == n.hosts[to] && !e.out.silent {
			between = append(between, &e.out)
		}
	}
	if len(between) == 0 {
		return false
	}
	between[pick%uint64(len(between))].delay(d)
	return true
}

// Heal undoes every PartitionLink, Delay, Slow, AddLatency, LimitBandwidth and PointName.
func (n *Network) Heal() {
	for _, h := range n.hosts {
		for _, e := range h.endpoints {
			e.out.endDelay()
		}
	}
	for _, from := range n.hosts {
		for _, to := range n.hosts {
			l := n.link(from, to)
			from.disturbUntil(to, disturbance.StaleDNS, from.node, 0)
			l.slow, l.added, l.bandwidth, l.resolvesTo = 0, 0, 0, nil
			if l.partitions > 0 {
				l.partitions = 1
				n.RepairLink(from.node, to.node)
			}
		}
	}
}

// blocked reports whether traffic between the hosts is blocked in this direction.
func (n *Network) blocked(from, to *Host) bool {
	return from != to && (n.link(from, to).partitions > 0 || !to.up)
}

// bufferPool reuses buffers in power-of-two size classes.
type bufferPool struct{ free [33][][]byte }

const (
	bufferMin = 256
	// keptBuffersMax limits the pooled buffers per size class.
	keptBuffersMax = 256
)

// classOf returns the exponent of the smallest size class that holds size bytes.
func classOf(size int) int { return bits.Len(uint(max(size, bufferMin) - 1)) }

func (p *bufferPool) take(size int) []byte {
	class := classOf(size)
	list := p.free[class]
	if n := len(list); n > 0 {
		b := list[n-1]
		list[n-1] = nil
		p.free[class] = list[:n-1]
		return b[:size]
	}
	return make([]byte, size, 1<<class)
}

func (p *bufferPool) put(b []byte) {
	class := bits.Len(uint(cap(b)) - 1)
	if cap(b) >= bufferMin && cap(b) == 1<<class && len(p.free[class]) < keptBuffersMax {
		p.free[class] = append(p.free[class], b)
	}
}
