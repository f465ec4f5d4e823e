package scenarios

import (
	"time"

	"odradek/core/log"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/fault"
)

// cases returns the failover cases; see failover.go.
func (f *failover) cases() []func() {
	with := func(play func(), kinds ...fault.Kind) func() {
		return func() { f.Run.WithFaults(play, kinds...) }
	}
	return []func(){
		with(f.leadInTurn, fault.LinkPartition),
		with(f.respondLate, fault.NodeKill, fault.NetworkSlowLink),
		with(f.joinEarly, fault.NodeKill, fault.NetworkSlowLink, fault.LinkPartition),
		with(f.readDivergent, fault.NodeKill, fault.LinkPartition),
		with(f.reassignWhileDown, fault.NodeKill),
		with(f.loseEligibleLog, fault.NodeKill, fault.DiskBitRot),
	}
}

// leadInTurn rotates leadership, with optional writes, while replication is blocked, so the logs
// diverge several times. Source: KIP-279, KAFKA-10706.
func (f *failover) leadInTurn() {
	nodes := []*harness.Node{f.a, f.b, f.c}
	f.partitionLink(f.a, f.b)
	f.partitionLink(f.b, f.c)
	f.partitionLink(f.c, f.a)
	at := uint64(0)
	for left := 2 + f.draw.Below(3); left > 0; left-- {
		f.writeTo(nodes[at], f.draw.Below(3))
		if at = (at + 1 + f.draw.Below(2)) % 3; !f.elect(nodes[at]) {
			return
		}
	}
	f.writeTo(nodes[at], f.draw.Below(3))
}

// respondLate elects b while it lacks some records, so that b tells its followers to truncate them:
// its Fetch response has a diverging epoch. b is stopped while that response is in flight. By the
// time the response arrives, the other replicas have committed the records. Source: KAFKA-13207,
// KAFKA-18991.
func (f *failover) respondLate() {
	// The one-way network trips until a follower has the response: two each for connecting,
	// ApiVersions and Fetch, and one spare.
	const tripsToResponse = 7
	f.slow(f.a, f.b)
	f.slow(f.c, f.b)
	f.writeTo(f.a, 1+f.draw.Below(2))
	if f.elect(f.b) {
		f.Run.World.RunFor(f.draw.Between(0, tripsToResponse*slowLatency))
		f.takeDown(f.b)
		f.Run.World.RunFor(2 * slowLatency)
	}
}

// joinEarly elects b with a stale high watermark. Then c returns, lacking exactly the last
// committed records. Source: KAFKA-7128.
func (f *failover) joinEarly() {
	leader := f.replicaOn(f.a)
	if leader == nil {
		return
	}
	f.takeDown(f.c)
	f.slow(f.a, f.b)
	f.writeTo(f.a, 1)
	f.Run.Within(stepTimeout,
		func() bool { return leader.HighWatermark() == leader.Log.LogEndOffset() })
	f.partitionLink(f.a, f.b)
	if f.elect(f.b) {
		f.slow(f.b, f.c)
		f.c.ComeBack()
		f.Run.Within(stepTimeout, func() bool { return len(f.partition().ISR) == 3 })
	}
}

// readDivergent restarts node a with uncommitted records at offsets where the new leader has
// committed other records. The consumer of node a fetches before that node truncates its log.
// Source: KAFKA-14704.
func (f *failover) readDivergent() {
	f.partitionLink(f.a, f.b)
	f.partitionLink(f.a, f.c)
	f.writeTo(f.a, 1+f.draw.Below(2))
	f.takeDown(f.a)
	f.commit()
	f.a.ComeBack()
	f.Run.Within(stepTimeout, func() bool { return f.replicaOn(f.a) != nil })
	f.Run.World.RunFor(time.Second)
}

// reassignWhileDown removes a replica while c is down. If the new replica set excludes c, the
// reassignment must complete. If it includes c, the reassignment must wait for c. Source:
// KAFKA-15665, KAFKA-19975.
func (f *failover) reassignWhileDown() {
	f.takeDown(f.c)
	f.commit()
	if f.draw.OneIn(2) {
		f.Reassign(f.a, f.c)
		f.Run.World.RunFor(slowLatency)
	} else {
		f.Reassign(f.a, f.b)
		if !f.Run.Within(harness.ConvergenceTimeout,
			func() bool { return len(f.partition().Replicas) == 2 }) {
			f.Run.Violation("IL-ReassignmentCompletes", "A partition can be moved off a node that is down.",
				"world", "%s-0 is %+v", failoverTopic, *f.partition())
		}
	}
	f.commit()
	f.Reassign(f.a, f.b, f.c)
}

// loseEligibleLog restarts b without its log while it is in the ELR. Source: KAFKA-16234.
func (f *failover) loseEligibleLog() {
	f.takeDown(f.c)
	f.commit()
	f.takeDown(f.b)
	f.b.Disk().RemoveAll(log.DirName(failoverTopic, 0))
	f.b.ComeBack()
	f.Run.World.RunFor(time.Second)
}
