package harness

import (
	"odradek/broker"
	"odradek/controller/quorum"
	"odradek/sim/cluster"
	"odradek/sim/fault"
)

// Unmount kills the node and replaces its metadata disk with an empty mount point. The node stays
// down until ComeBack.
func (n *Node) Unmount() {
	n.TakeDown()
	n.unmounted, n.LostLogDir = n.CopyFiles(), true
	n.Inject(fault.DiskBitRot, "the disk is not mounted", func() { n.RestoreFiles(nil) })
}

// Remount kills the node and mounts its disk over whatever it has written since Unmount.
func (n *Node) Remount() {
	n.Kill()
	n.Run.Maintain(func() { n.RestoreFiles(n.unmounted) })
	n.unmounted = nil
	n.Note("gets back", "its disk")
}

// Quorum wraps server.Node.Quorum. It returns nil while the disk is unmounted, because the
// invariants apply only to the metadata on the real disk.
func (n *Node) Quorum() *quorum.Quorum {
	if n.unmounted != nil {
		return nil
	}
	return n.Node.Quorum()
}

// Shards wraps server.Node.Shards. Like Quorum, it returns nil while the disk is unmounted.
func (n *Node) Shards() []*broker.Shard {
	if n.unmounted != nil {
		return nil
	}
	return n.Node.Shards()
}

// CopyFiles returns the contents of all files by name.
func (n *Node) CopyFiles() map[string][]byte { return cluster.CopyFiles(n.Disk()) }

// RestoreFiles replaces the disk's contents with a copy.
func (n *Node) RestoreFiles(copied map[string][]byte) { cluster.RestoreFiles(n.Disk(), copied) }
