package campaign

import (
	"fmt"
	"iter"
	"slices"
	"time"

	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/replica"
	"odradek/sim"
)

// convergesWithin is how long after the last fault, and the last client, every replica may take to
// have what its leader has.
const convergesWithin = 30 * time.Second

// awaitReplicas wants a cluster to come to rest: every node serves, every replica is in sync and
// knows what is committed, and what was to move has moved.
func (r *Run) awaitReplicas() {
	if r.shape.nodes < 2 || r.world.Failure() != nil {
		return
	}
	why, judged := "", metadataAtRest{}
	rests := func() bool {
		why = r.restless(&judged)
		return why == "" || r.cluster.refused()
	}
	r.world.RunWhile(r.world.Now().Plus(convergesWithin), func() bool { return !rests() })
	if !rests() && r.world.Failure() == nil {
		r.world.FailWith(&sim.Failure{Who: "world", Reason: "IL-Converges: " + why, Rule: "IL-Converges",
			Expected: fmt.Sprintf("Within %v after all has healed every replica is in sync, and knows"+
				" what is committed.", convergesWithin), Came: why})
	}
}

// metadataAtRest is what restlessMetadata has said of an image: it is asked after every event.
type metadataAtRest struct {
	of  *image.Image
	why string
}

// restless says what keeps the cluster from being at rest; it is empty if nothing does.
func (r *Run) restless(judged *metadataAtRest) string {
	for _, n := range r.cluster.nodes {
		if len(n.Shards()) == 0 {
			return n.Name() + " does not serve"
		}
	}
	if n := r.unregistered(); n != nil {
		return n.Name() + " is not registered"
	}
	if why := r.misplaced(); why != "" {
		return why
	}
	if v := r.lostVoter(); v != nil && r.shape.joins {
		return fmt.Sprintf("the disk of voter %d is gone, and it has its vote still", v.ID)
	}
	if newest := r.newestImage(); newest != judged.of {
		*judged = metadataAtRest{newest, r.restlessMetadata(newest)}
	}
	if judged.why != "" {
		return judged.why
	}
	return r.behind()
}

// restlessMetadata names a node that is fenced, or a partition whose replicas are not where they
// belong and in sync.
func (r *Run) restlessMetadata(newest *image.Image) string {
	for b := range newest.Brokers() {
		if b.Fenced {
			return fmt.Sprintf("node %d is fenced", b.ID)
		}
	}
	for topic := range newest.Topics() {
		for i, p := range topic.Partitions() {
			if len(p.ISR) < len(p.Replicas) || len(p.AddingReplicas)+len(p.RemovingReplicas) > 0 {
				return fmt.Sprintf("%s-%d has replicas on %v, adding %v, removing %v, and %v are in sync",
					topic.Name, i, p.Replicas, p.AddingReplicas, p.RemovingReplicas, p.ISR)
			}
			id := kafka.TopicPartition{Topic: topic.ID, Partition: kafka.Partition(i)}
			if wanted := r.ledger.assigned[id]; wanted != nil && !slices.EqualFunc(wanted, p.Replicas,
				func(a int32, b kafka.BrokerID) bool { return a == int32(b) }) {
				return fmt.Sprintf("%s-%d was to have replicas on %v, and has them on %v", topic.Name, i,
					wanted, p.Replicas)
			}
		}
	}
	return ""
}

// behind names a follower that does not know how far its partition's records are committed: who
// reads from it waits for them.
func (r *Run) behind() string {
	committed := map[kafka.TopicPartition]kafka.Offset{}
	for id, leader := range r.replicas(true) {
		committed[id] = leader.HighWatermark()
	}
	for id, follower := range r.replicas(false) {
		if end, led := committed[id]; led && follower.HighWatermark() != end {
			return fmt.Sprintf("%s-%d is committed up to %d, and a follower knows of %d",
				follower.Topic, id.Partition, end, follower.HighWatermark())
		}
	}
	return ""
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
