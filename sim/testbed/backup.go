package testbed

import (
	"path"

	"odradek/sim/server"
)

type savedFile struct {
	name     string
	contents []byte
}

// BackUpDisks copies the disks of all brokers, and returns a function that puts the copies back.
// Every log then loses its end, but keeps its topic ID. The auditor reads the partitions of Follow
// from their start again, and Committed lacks the lost transactions.
func (b *Bed) BackUpDisks() (restore func()) {
	saved := map[*server.Node][]savedFile{}
	b.whileBrokersAreDown(func(n *server.Node) { saved[n] = filesIn(n, "") })
	return func() {
		b.audit.stopped = true
		b.require("stop the auditor", b.audit.done)
		b.audit.forget()
		b.whileBrokersAreDown(func(n *server.Node) {
			for _, name := range n.Disk().Names("") {
				n.Disk().RemoveAll(name)
			}
			for _, f := range saved[n] {
				n.Disk().Put(f.name, f.contents)
			}
		})
		b.disaster.attempts = len(b.commits)
		b.startAuditor()
	}
}

func (b *Bed) whileBrokersAreDown(visit func(*server.Node)) {
	b.suspendFaults()
	for _, n := range b.brokers {
		n.Kill()
		n.Disk().Heal()
		visit(n)
	}
	for _, n := range b.brokers {
		n.Start()
	}
	b.Wait(tick)
	b.awaitBrokers()
	b.disaster.calm = false
}

func filesIn(n *server.Node, name string) (files []savedFile) {
	for _, child := range n.Disk().Names(name) {
		child = path.Join(name, child)
		if contents, isFile := n.Disk().Contents(child); isFile {
			files = append(files, savedFile{child, contents})
		} else {
			files = append(files, filesIn(n, child)...)
		}
	}
	return files
}
