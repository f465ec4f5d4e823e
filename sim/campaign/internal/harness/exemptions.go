package harness

import (
	"path"
	"slices"

	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/sim/disk"
	"odradek/sim/exempt"
	"odradek/sim/internal/disturbance"
)

var (
	// Exemption from sound-answer: A consumer may receive a batch that fails its CRC, from a partition
	// in which a bit has flipped.
	corruptBatch = exempt.New("corrupt-batch")
	// Exemption from storage-error-has-cause: A single node cannot repair a partition if its files
	// have rotted, or those that all partitions depend on. That partition may stay offline, and
	// its retention and uploads may stop.
	RottenPartition = exempt.New("rotten-partition")
	// Exemption from acknowledged-kept: If a bit flips in the last journal frame just before a crash,
	// a single node may lose the effects of requests that were sent before its next startup.
	LostLastFrame = exempt.New("lost-last-frame")
	// Exemption from halt-has-cause: A broker may lose its registration while data that an earlier
	// process has sent is still in flight. A new active controller cannot recognize a late
	// registration as such.
	lateRegistration = exempt.New("late-registration")
)

// dirOf returns the directory name of a partition that the clients know, or "".
func (r *Run) dirOf(id kafka.TopicPartition) string {
	if t := r.Ledger.ByID[id.Topic]; t != nil {
		return log.DirName(t.Name, id.Partition)
	}
	return ""
}

// MayBeCorrupt reports whether a fault excuses a batch that a consumer cannot decode.
func (r *Run) MayBeCorrupt(id kafka.TopicPartition) bool {
	dir := r.dirOf(id)
	isHit := func(b disk.FlippedBit) bool {
		return dir == "" || path.Dir(b.Name) == dir || IsCacheFile(b.Name)
	}
	hasFlip := slices.ContainsFunc(r.Cluster.Brokers[0].Disk().FlippedBits(), isHit)
	return corruptBatch.Excuses(r, hasFlip || r.Corruption.Affects(id))
}

// HasRotted reports whether a single node may be unable to use a partition's directory.
func (r *Run) HasRotted(dir string) bool {
	on := r.Cluster.Brokers[0].DiskOf(dir)
	return r.Shape.Nodes == 1 && (on.Garbled(dir) || (r.Shape.BitRot && on.IsCorrupt(dir)))
}

// MayHaveLostData reports whether the node may have lost stored data of a replica. It may discover
// that at any later time.
func (n *Node) MayHaveLostData(dir string) bool {
	isHit := func(d *disk.Disk) bool { return d.IsCorrupt(dir) }
	return n.LostLogDir || slices.ContainsFunc(n.Disks(), isHit)
}

// Booted returns when the node's current or last process started.
func (n *Node) Booted() kafka.Instant { return n.booted }

// Had reports whether the node has had one of the disturbances since an instant.
func (n *Node) Had(kinds disturbance.Kind, since kafka.Instant) bool {
	w := n.Run.World
	return len(w.Trace().Disturbances.During(since, w.Now(), kinds, disturbance.Node(n.Index()))) > 0
}

// hasLingeringData reports whether data between the node and another one was delayed from before
// the current process started until afterwards.
func (n *Node) hasLingeringData() bool {
	ledger := n.Run.World.Trace().Disturbances
	return n.Run.Cluster.Any(func(other *Node) bool {
		link := disturbance.Link(n.Index(), other.Index())
		return len(ledger.During(n.booted, n.booted, disturbance.Delay, link)) > 0
	})
}
