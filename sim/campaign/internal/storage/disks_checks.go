package storage

import (
	"bytes"
	"encoding/base64"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
	"odradek/sim"
	"odradek/sim/campaign/internal/harness"
)

// The rules of this workload. Each must hold within 30 s.
const (
	// Rule D-OneCopy: Each replica is in exactly one directory, and is not recreated while its disk is
	// offline.
	ruleOneCopy = "D-OneCopy"
	// Rule D-Assignment: The metadata names the directory that really holds each replica.
	ruleAssignment = "D-Assignment"
	// Rule D-Described: DescribeLogDirs names the directory that really holds each replica.
	ruleDescribed = "D-Described"
	// Rule D-MoveCompletes: An accepted move reaches its target, and no interrupted move leaves files
	// behind.
	ruleMove = "D-MoveCompletes"
	// Rule D-Isolation: A node applies metadata, and serves every replica that is not on a failed,
	// hung or stalled disk. A hung or stalled disk returns without a restart.
	ruleIsolation = "D-Isolation"
	// Rule D-Failover: A replica on a failed disk loses its leadership, and leaves the ISR unless it
	// is the last member.
	ruleFailover = "D-Failover"
	// Rule D-Cordon: A cordoned directory is reported as such and gets no new replica. A broker with
	// only cordoned directories gets no new partition.
	ruleCordon = "D-Cordon"
	// Rule D-ReturnedCopy: A complete replica on a disk that was absent for a while can be elected,
	// and has all its records.
	ruleReturned = "D-ReturnedCopy"
	// Rule D-MountPoint: A node leaves the mount point of an unmounted disk empty, unless the operator
	// has initialized it.
	ruleMountPoint = "D-MountPoint"
)

// disksReplica is a partition that the metadata assigns to a node.
type disksReplica struct {
	*image.Partition
	node  *harness.Node
	topic string
	index kafka.Partition
}

func (r disksReplica) name() string { return log.DirName(r.topic, r.index) }

func (r disksReplica) isOn(dir sim.LogDir) bool { return slices.Contains(r.copies(), dir) }

// copies returns the log directories that hold the replica. An empty log may exist only in a
// journal. In that case the directory comes from the broker's state or, failing that, from the
// metadata.
func (r disksReplica) copies() []sim.LogDir {
	n, topic := r.node, r.node.Run.NewestImage().Topic(r.topic)
	if found := n.Copies(r.name()); len(found) > 0 || topic == nil {
		return found
	}
	holds := func(d sim.LogDir) bool { return HasID(d, topic.Partition(r.index).Directory(n.ID)) }
	for _, shard := range n.Shards() {
		if path, ok := shard.LogDirOf(kafka.TopicPartition{Topic: topic.ID, Partition: r.index}); ok {
			holds = func(d sim.LogDir) bool { return d.Path == path }
		}
	}
	return slices.DeleteFunc(slices.Clone(n.LogDirs), func(d sim.LogDir) bool { return !holds(d) })
}

// replicasOf returns a node's replicas in the newest metadata.
func replicasOf(n *harness.Node) (all []disksReplica) {
	for topic := range n.Run.NewestImage().Topics() {
		for i, p := range topic.Partitions() {
			if slices.Contains(p.Replicas, n.ID) {
				all = append(all, disksReplica{p, n, topic.Name, kafka.Partition(i)})
			}
		}
	}
	return all
}

// await runs the world until blocker returns the zero Blocker, and fails the run on timeout.
func (w *Disks) await(expected string, blocker func() harness.Blocker) {
	world := w.run.World
	for end := world.Now().Plus(harness.ConvergenceTimeout); world.Failure() == nil; {
		left := blocker()
		if left == (harness.Blocker{}) {
			return
		}
		if world.Now() >= end {
			w.run.Violation(left.Rule, fmt.Sprintf("Within %v, %s.", harness.ConvergenceTimeout, expected),
				"world", "%s", left.Reason)
			return
		}
		world.RunFor(harness.PollInterval)
	}
}

// awaitPlacement waits until the disks of all brokers agree with the metadata.
func (w *Disks) awaitPlacement() {
	for _, n := range w.run.Cluster.Brokers {
		w.await("each replica is served from the one directory that the metadata names",
			func() harness.Blocker { return misplaced(n) })
	}
}

// misplaced describes a difference between a healthy node's disks and the metadata.
func misplaced(n *harness.Node) harness.Blocker {
	if len(n.Shards()) == 0 {
		return harness.Blockerf(ruleIsolation, "%s does not serve: %v", n.Name(), n.LastWord())
	}
	for _, dir := range n.LogDirs {
		for _, name := range dir.Disk.Names("") {
			if strings.Contains(name, ".move") {
				return harness.Blockerf(ruleMove, "%s still has %s/%s", n.Name(), dir.Path, name)
			}
		}
	}
	for _, r := range replicasOf(n) {
		copies := r.copies()
		switch {
		case len(copies) != 1:
			return harness.Blockerf(ruleOneCopy, "%s has %s in [%s]", n.Name(), r.name(), pathsOf(copies))
		case !serves(n, r):
			return harness.Blockerf(ruleIsolation, "%s does not serve %s", n.Name(), r.name())
		case !HasID(copies[0], r.Directory(n.ID)):
			return harness.Blockerf(ruleAssignment, "%s has %s in %s, but replicas %v are assigned to %x",
				n.Name(), r.name(), copies[0].Path, r.Replicas, r.Directories)
		}
	}
	return harness.Blocker{}
}

// HasID reports whether a directory is formatted with an ID.
func HasID(dir sim.LogDir, id record.UUID) bool {
	text, _ := dir.Disk.Contents("meta.properties")
	return bytes.Contains(text, []byte("directory.id="+base64.RawURLEncoding.EncodeToString(id[:])))
}

// serves reports whether a node's replica is open and in the ISR, and leads if it should.
func serves(n *harness.Node, r disksReplica) bool {
	open := n.Replica(r.topic, r.index)
	return open != nil && open.Log.Failed() == nil && slices.Contains(r.ISR, n.ID) &&
		r.Leader != kafka.NoBroker && open.Leads() == (r.Leader == n.ID)
}

// notIsolated checks a node with one failed log directory: its replicas in that directory must be
// offline and have other leaders, and the rest must be served. It describes the first replica for
// which that is not so.
func notIsolated(n *harness.Node, failed sim.LogDir) harness.Blocker {
	if len(n.Shards()) == 0 {
		return harness.Blockerf(ruleIsolation, "%s does not serve: %v", n.Name(), n.LastWord())
	}
	for _, r := range replicasOf(n) {
		switch {
		case !r.isOn(failed):
			if !serves(n, r) {
				return harness.Blockerf(ruleIsolation, "%s does not serve %s, which is not in %s", n.Name(),
					r.name(), failed.Path)
			}
		case len(r.copies()) > 1 || serves(n, r):
			return harness.Blockerf(ruleOneCopy, "%s serves or has recreated %s, which is in %s",
				n.Name(), r.name(), failed.Path)
		case len(r.Replicas) == 1:
		case r.Leader == n.ID, len(r.ISR) > 1 && slices.Contains(r.ISR, n.ID),
			r.Leader == kafka.NoBroker && !slices.Contains(r.ISR, n.ID):
			return harness.Blockerf(ruleFailover, "%s is in %s of %s, and has leader %d and ISR %v",
				r.name(), failed.Path, n.Name(), r.Leader, r.ISR)
		}
	}
	return harness.Blocker{}
}

// descriptionMismatch compares a DescribeLogDirs response with the disks of a node that has no move
// in progress.
func descriptionMismatch(n *harness.Node, response kmsg.Response) harness.Blocker {
	var got, want []string
	if reply, ok := response.(*kmsg.DescribeLogDirsResponse); ok {
		for _, dir := range reply.Dirs {
			got = append(got, fmt.Sprint(dir.Dir, " offline=", dir.ErrorCode != 0))
			for _, topic := range dir.Topics {
				for _, p := range topic.Partitions {
					got = append(got, dir.Dir+"/"+log.DirName(topic.Topic, kafka.Partition(p.Partition)))
				}
			}
		}
	}
	for _, dir := range n.LogDirs {
		want = append(want, fmt.Sprint(dir.Path, " offline=", dir.Disk.Broken()))
		for _, r := range replicasOf(n) {
			if r.isOn(dir) && !dir.Disk.Broken() {
				want = append(want, dir.Path+"/"+r.name())
			}
		}
	}
	slices.Sort(got)
	if slices.Sort(want); !slices.Equal(got, want) {
		return harness.Blockerf(ruleDescribed, "%s describes %q, but has %q", n.Name(), got, want)
	}
	return harness.Blocker{}
}
