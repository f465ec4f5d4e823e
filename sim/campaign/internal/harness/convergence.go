package harness

import (
	"fmt"
	"iter"
	"slices"
	"time"

	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/replica"
	"odradek/sim/chance"
)

// ConvergenceTimeout is how long replicas may take to catch up after faults and clients have
// stopped.
const ConvergenceTimeout = 30 * time.Second

// Blocker is a reason why a cluster has not converged, with the name of the liveness rule that it
// would violate. The zero value means that the cluster has converged.
type Blocker struct{ Rule, Reason string }

// Blockerf returns a Blocker with a formatted reason.
func Blockerf(rule, format string, args ...any) Blocker {
	return Blocker{rule, fmt.Sprintf(format, args...)}
}

// AwaitReplicas waits until every node serves, every replica is in the ISR and knows the high
// watermark, and all reassignments are complete. Metadata may still lag.
func (r *Run) AwaitReplicas() {
	var cache BlockerCache
	r.AwaitConvergence(AllInSync, func() Blocker { return r.ReplicaBlocker(&cache) })
}

// AllInSync describes the state that AwaitReplicas waits for.
const AllInSync = "every replica is in the ISR and knows the high watermark"

// AwaitConvergence runs the cluster until nothing blocks convergence, checking after every event.
func (r *Run) AwaitConvergence(expected string, blocker func() Blocker) {
	if r.Shape.Nodes < 2 || r.World.Failure() != nil {
		return
	}
	var left Blocker
	converged := func() bool {
		left = blocker()
		return left == Blocker{}
	}
	r.Within(ConvergenceTimeout, converged)
	if !converged() && r.World.Failure() == nil {
		if r.QuorumLeader() == nil {
			left = r.noQuorumLeader() // report the missing quorum leader, which explains any other blocker
		}
		expected = fmt.Sprintf("Within %v after the faults end, %s.", ConvergenceTimeout, expected)
		// Several rules may be violated at once, so report each kind of blocker.
		for _, one := range []Blocker{left, r.metadataBlocker(r.NewestImage()), r.unwritable(),
			r.lagging(), r.pendingISRChange()} {
			if one != (Blocker{}) {
				r.Violation(one.Rule, expected, "world", "%s", one.Reason)
			}
		}
	}
}

// unwritable describes a partition whose leader is not serving it.
//
// Rule IL-WritesAcked: Every partition's leader serves it.
func (r *Run) unwritable() Blocker {
	led := map[kafka.TopicPartition]bool{}
	for id := range r.Replicas(true) {
		led[id] = true
	}
	for topic := range r.NewestImage().Topics() {
		for i, p := range topic.Partitions() {
			if !led[kafka.TopicPartition{Topic: topic.ID, Partition: kafka.Partition(i)}] {
				return Blockerf("IL-WritesAcked", "node %d is the leader of %s-%d but does not serve it",
					p.Leader,
					topic.Name, i)
			}
		}
	}
	return Blocker{}
}

// BlockerCache lets ReplicaBlocker skip its scans while the metadata image is unchanged and no
// shard has run.
type BlockerCache struct {
	image                 *image.Image
	turns                 uint64
	metadata, replication Blocker
}

// ReplicaBlocker returns the reason why AwaitReplicas would still wait, or the zero Blocker.
//
// Rule IL-BrokerUnfences: Every node serves, and is registered and unfenced.
//
// Rule RL-ReconfigNotStuck: The voter set has each voter's current address. A dynamic quorum
// replaces a voter that has lost its disk.
func (r *Run) ReplicaBlocker(cache *BlockerCache) Blocker {
	for _, n := range r.Cluster.All {
		if len(n.Shards()) == 0 {
			return Blocker{"IL-BrokerUnfences", n.Name() + " does not serve"}
		}
	}
	if n := r.Unregistered(); n != nil {
		return Blocker{"IL-BrokerUnfences", n.Name() + " is not registered"}
	}
	if reason := r.staleVoterAddress(); reason != "" {
		return Blocker{"RL-ReconfigNotStuck", reason}
	}
	if v := r.lostVoter(); v != nil && r.Shape.DynamicQuorum {
		return Blockerf("RL-ReconfigNotStuck", "voter %d lost its disk but is still in the voter set",
			v.ID)
	}
	if newest := r.NewestImage(); newest != cache.image {
		cache.image, cache.metadata = newest, r.metadataBlocker(newest)
	}
	if cache.metadata != (Blocker{}) {
		return cache.metadata
	}
	if turns := r.lastTurns(); turns != cache.turns {
		cache.turns, cache.replication = turns, r.Unreplicated()
	}
	return cache.replication
}

// lastTurns returns a digest that changes whenever a shard runs. Most events do not run a shard.
func (r *Run) lastTurns() (digest uint64) {
	for _, n := range r.Cluster.Brokers {
		for _, shard := range n.Shards() {
			digest = chance.Combine(digest, uint64(shard.LastTurn()))
		}
	}
	return digest
}

// metadataBlocker describes a fenced node, or a partition with a wrong assignment or an incomplete
// ISR.
//
// Rule IL-ReassignmentCompletes: Every reassignment completes, with the replicas that were
// requested.
//
// Rule IL-ISRReturns: Every replica returns to the ISR.
func (r *Run) metadataBlocker(newest *image.Image) Blocker {
	for b := range newest.Brokers() {
		if b.Fenced {
			return Blockerf("IL-BrokerUnfences", "node %d is fenced", b.ID)
		}
	}
	for _, id := range r.Shape.Roles.OnlyControllers() {
		if newest.Controller(id) == nil {
			return Blockerf("IL-BrokerUnfences", "controller %d is not registered", id)
		}
	}
	for topic := range newest.Topics() {
		for i, p := range topic.Partitions() {
			if len(p.AddingReplicas)+len(p.RemovingReplicas) > 0 {
				return Blockerf("IL-ReassignmentCompletes",
					"%s-%d has replicas %v, adding %v, removing %v, ISR %v",
					topic.Name, i, p.Replicas, p.AddingReplicas, p.RemovingReplicas, p.ISR)
			}
			if len(p.ISR) < len(p.Replicas) {
				return Blockerf("IL-ISRReturns", "%s-%d has replicas %v, ISR %v, ELR %v",
					topic.Name, i, p.Replicas, p.ISR, p.ELR)
			}
			id := kafka.TopicPartition{Topic: topic.ID, Partition: kafka.Partition(i)}
			if wanted := r.Ledger.Assigned[id]; wanted != nil && !slices.EqualFunc(wanted, p.Replicas,
				func(a int32, b kafka.BrokerID) bool { return a == int32(b) }) {
				return Blockerf("IL-ReassignmentCompletes",
					"%s-%d was assigned to %v but has replicas %v", topic.Name, i, wanted, p.Replicas)
			}
		}
	}
	return Blocker{}
}

// Unreplicated describes a follower that lacks committed records or has a stale high watermark.
//
// Rule IL-AckedFullyReplicated: Every follower has flushed all committed records.
func (r *Run) Unreplicated() Blocker {
	for id, f := range r.followers() {
		if has := f.replica.Log.FlushedEndOffset(); has < f.committed {
			return Blockerf("IL-AckedFullyReplicated", "%s-%d is committed up to %d, and a follower has %d",
				f.replica.Topic, id.Partition, f.committed, has)
		}
	}
	return r.lagging()
}

// lagging describes a follower with a stale high watermark, which delays its consumers.
//
// Rule IL-FollowerCatchesUp: Every follower learns its leader's high watermark.
func (r *Run) lagging() Blocker {
	for id, f := range r.followers() {
		if f.replica.HighWatermark() != f.committed {
			return Blockerf("IL-FollowerCatchesUp",
				"%s-%d is committed up to %d, but a follower's high watermark is %d",
				f.replica.Topic, id.Partition, f.committed, f.replica.HighWatermark())
		}
	}
	return Blocker{}
}

// followerOf is a follower and its leader's high watermark.
type followerOf struct {
	replica   *replica.Replica
	committed kafka.Offset
}

// followers returns the followers of all partitions that have a leader.
func (r *Run) followers() iter.Seq2[kafka.TopicPartition, followerOf] {
	return func(yield func(kafka.TopicPartition, followerOf) bool) {
		committed := map[kafka.TopicPartition]kafka.Offset{}
		for id, leader := range r.Replicas(true) {
			committed[id] = leader.HighWatermark()
		}
		for id, follower := range r.Replicas(false) {
			if end, led := committed[id]; led && !yield(id, followerOf{follower, end}) {
				return
			}
		}
	}
}

// Replicas returns either all leader or all follower replicas.
func (r *Run) Replicas(leading bool) iter.Seq2[kafka.TopicPartition, *replica.Replica] {
	return func(yield func(kafka.TopicPartition, *replica.Replica) bool) {
		for _, n := range r.Cluster.Brokers {
			for _, shard := range n.Shards() {
				for id, one := range shard.Replicas() {
					if one.Leads() == leading && !yield(id, one) {
						return
					}
				}
			}
		}
	}
}

// NewestImage returns the newest metadata image of any serving node.
func (r *Run) NewestImage() *image.Image {
	var newest *image.Image
	for _, n := range r.Cluster.Brokers {
		if shards := n.Shards(); len(shards) > 0 && (newest == nil ||
			shards[0].Metadata().Provenance().LastOffset > newest.Provenance().LastOffset) {
			newest = shards[0].Metadata()
		}
	}
	if newest == nil {
		return image.Empty()
	}
	return newest
}

// Unregistered returns a broker that is not registered, or nil.
func (r *Run) Unregistered() *Node {
	newest := r.NewestImage()
	for _, n := range r.Cluster.Brokers {
		if newest.Broker(n.ID) == nil {
			return n
		}
	}
	return nil
}
