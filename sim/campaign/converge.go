package campaign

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

// convergesWithin is how long after the last fault, and the last client, every replica may take to
// have what its leader has.
const convergesWithin = 30 * time.Second

// unrest is what keeps a cluster from being at rest, and the rule by which that has to end. The
// zero value is nothing.
type unrest struct{ rule, why string }

func unrestBy(rule, format string, args ...any) unrest {
	return unrest{rule, fmt.Sprintf(format, args...)}
}

// awaitReplicas wants a cluster to come to rest: every node serves, every replica is in sync and
// knows what is committed, and what was to move has moved. Nodes may be behind with the metadata.
func (r *Run) awaitReplicas() {
	var judged restJudged
	r.awaitRest(allInSync, func() unrest { return r.restless(&judged) })
}

// allInSync is what awaitReplicas expects.
const allInSync = "every replica is in sync, and knows what is committed"

// awaitRest runs a cluster until nothing keeps it from rest; look is asked after every event.
func (r *Run) awaitRest(expected string, look func() unrest) {
	if r.shape.nodes < 2 || r.world.Failure() != nil {
		return
	}
	var left unrest
	rests := func() bool {
		left = look()
		return left == unrest{} || r.cluster.refused()
	}
	r.world.RunWhile(r.world.Now().Plus(convergesWithin), func() bool { return !rests() })
	if !rests() && r.world.Failure() == nil {
		if r.quorumLeader() == nil {
			left = r.noQuorumLeader() // the rest follows from that
		}
		expected = fmt.Sprintf("Within %v after all has healed %s.", convergesWithin, expected)
		// What is found first need not be all that is wrong.
		for _, one := range []unrest{left, r.restlessMetadata(r.newestImage()), r.unwritable(),
			r.lagging(), r.unanswered()} {
			if one != (unrest{}) {
				r.breaks(one.rule, expected, "world", "%s", one.why)
			}
		}
	}
}

// unwritable names a partition that takes no records, as its leader does not serve.
func (r *Run) unwritable() unrest {
	led := map[kafka.TopicPartition]bool{}
	for id := range r.replicas(true) {
		led[id] = true
	}
	for topic := range r.newestImage().Topics() {
		for i, p := range topic.Partitions() {
			if !led[kafka.TopicPartition{Topic: topic.ID, Partition: kafka.Partition(i)}] {
				return unrestBy("IL-WritesAcked", "%d is to lead %s-%d, and nobody does", p.Leader,
					topic.Name, i)
			}
		}
	}
	return unrest{}
}

// restJudged is what restlessMetadata has said of an image, and behind after some turns.
type restJudged struct {
	of           *image.Image
	turns        uint64
	left, behind unrest
}

// restless says what keeps the cluster from being at rest.
func (r *Run) restless(judged *restJudged) unrest {
	for _, n := range r.cluster.all {
		if len(n.Shards()) == 0 {
			return unrest{"IL-BrokerUnfences", n.Name() + " does not serve"}
		}
	}
	if n := r.unregistered(); n != nil {
		return unrest{"IL-BrokerUnfences", n.Name() + " is not registered"}
	}
	if why := r.misplaced(); why != "" {
		return unrest{"RL-ReconfigNotStuck", why}
	}
	if v := r.lostVoter(); v != nil && r.shape.joins {
		return unrestBy("RL-ReconfigNotStuck", "the disk of voter %d is gone, and it has its vote still",
			v.ID)
	}
	if newest := r.newestImage(); newest != judged.of {
		judged.of, judged.left = newest, r.restlessMetadata(newest)
	}
	if judged.left != (unrest{}) {
		return judged.left
	}
	if turns := r.lastTurns(); turns != judged.turns {
		judged.turns, judged.behind = turns, r.behind()
	}
	return judged.behind
}

// lastTurns is a number that changes when a shard has run: most events are not such turns.
func (r *Run) lastTurns() (digest uint64) {
	for _, n := range r.cluster.nodes {
		for _, shard := range n.Shards() {
			digest = chance.Combine(digest, uint64(shard.LastTurn()))
		}
	}
	return digest
}

// restlessMetadata names a node that is fenced, or a partition whose replicas are not where they
// belong and in sync.
func (r *Run) restlessMetadata(newest *image.Image) unrest {
	for b := range newest.Brokers() {
		if b.Fenced {
			return unrestBy("IL-BrokerUnfences", "node %d is fenced", b.ID)
		}
	}
	for _, id := range r.shape.roles.onlyControllers() {
		if newest.Controller(id) == nil {
			return unrestBy("IL-BrokerUnfences", "controller %d is not registered", id)
		}
	}
	for topic := range newest.Topics() {
		for i, p := range topic.Partitions() {
			if len(p.AddingReplicas)+len(p.RemovingReplicas) > 0 {
				return unrestBy("IL-ReassignmentCompletes",
					"%s-%d has replicas on %v, adding %v, removing %v, and %v are in sync",
					topic.Name, i, p.Replicas, p.AddingReplicas, p.RemovingReplicas, p.ISR)
			}
			if len(p.ISR) < len(p.Replicas) {
				return unrestBy("IL-ISRReturns", "%s-%d has replicas on %v; %v are in sync, %v eligible",
					topic.Name, i, p.Replicas, p.ISR, p.ELR)
			}
			id := kafka.TopicPartition{Topic: topic.ID, Partition: kafka.Partition(i)}
			if wanted := r.ledger.assigned[id]; wanted != nil && !slices.EqualFunc(wanted, p.Replicas,
				func(a int32, b kafka.BrokerID) bool { return a == int32(b) }) {
				return unrestBy("IL-ReassignmentCompletes",
					"%s-%d was to have replicas on %v, and has them on %v", topic.Name, i, wanted, p.Replicas)
			}
		}
	}
	return unrest{}
}

// behind names a follower that lacks what is committed, or does not know how far that is.
func (r *Run) behind() unrest {
	for id, f := range r.followers() {
		if has := f.Log.FlushedEndOffset(); has < f.committed {
			return unrestBy("IL-AckedFullyReplicated", "%s-%d is committed up to %d, and a follower has %d",
				f.Topic, id.Partition, f.committed, has)
		}
	}
	return r.lagging()
}

// lagging names a follower that does not know how far its partition is committed: who reads from
// it waits for it.
func (r *Run) lagging() unrest {
	for id, f := range r.followers() {
		if f.HighWatermark() != f.committed {
			return unrestBy("IL-FollowerCatchesUp",
				"%s-%d is committed up to %d, and a follower knows of %d", f.Topic, id.Partition,
				f.committed, f.HighWatermark())
		}
	}
	return unrest{}
}

// followerOf is a follower, and how far its leader has committed.
type followerOf struct {
	*replica.Replica
	committed kafka.Offset
}

// followers are those of all nodes whose partitions have a leader.
func (r *Run) followers() iter.Seq2[kafka.TopicPartition, followerOf] {
	return func(yield func(kafka.TopicPartition, followerOf) bool) {
		committed := map[kafka.TopicPartition]kafka.Offset{}
		for id, leader := range r.replicas(true) {
			committed[id] = leader.HighWatermark()
		}
		for id, follower := range r.replicas(false) {
			if end, led := committed[id]; led && !yield(id, followerOf{follower, end}) {
				return
			}
		}
	}
}

// replicas are those of all nodes that lead, or those that follow.
func (r *Run) replicas(leading bool) iter.Seq2[kafka.TopicPartition, *replica.Replica] {
	return func(yield func(kafka.TopicPartition, *replica.Replica) bool) {
		for _, n := range r.cluster.nodes {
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

// newestImage is the newest that a node has, of those that serve.
func (r *Run) newestImage() *image.Image {
	var newest *image.Image
	for _, n := range r.cluster.nodes {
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
