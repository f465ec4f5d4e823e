package testbed

import (
	"odradek/sim/cluster"
	"odradek/sim/server"
)

// BackUpDisks copies the disks of all brokers, and returns a function that puts the copies back.
// Every log then loses its end, but keeps its topic ID. The auditor reads the partitions of Follow
// from their start again, and Committed lacks the lost transactions.
func (b *Bed) BackUpDisks() (restore func()) {
	saved := map[*server.Node]map[string][]byte{}
	b.whileBrokersAreDown(func(n *server.Node) { saved[n] = cluster.CopyFiles(n.Disk()) })
	return func() {
		b.audit.stopped = true
		b.require("stop the auditor", b.audit.done)
		b.audit.dropTopics()
		b.whileBrokersAreDown(func(n *server.Node) {
			cluster.RestoreFiles(n.Disk(), saved[n])
			b.cluster.BeginHistory()
		})
		b.disaster.attempts = len(b.commits)
		b.startAuditor()
	}
}

func (b *Bed) whileBrokersAreDown(visit func(*server.Node)) {
	b.suspendFaults()
	for _, n := range b.cluster.Nodes {
		n.Kill()
		n.Disk().Heal()
		visit(n)
	}
	for _, n := range b.cluster.Nodes {
		n.Start()
	}
	b.Wait(tick)
	b.awaitBrokers()
	b.disaster.calm = false
}
