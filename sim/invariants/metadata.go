package invariants

import (
	"slices"

	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/sim/chance"
	"odradek/sim/exempt"
	"odradek/sim/server"
)

// imageSummary is a fingerprint of a metadata image.
type imageSummary struct {
	epoch                       kafka.LeaderEpoch
	topics, partitions, brokers int
	// digest covers each partition's replicas, leader and ISR, and the broker states.
	digest uint64
}

func summarizeImage(img *image.Image) imageSummary {
	seen := imageSummary{epoch: img.Provenance().LeaderEpoch, topics: img.TopicCount(),
		partitions: img.PartitionCount(), brokers: img.BrokerCount()}
	add := func(number int64) { seen.digest = chance.Combine(seen.digest, uint64(number)) }
	for b := range img.Brokers() {
		if add(int64(b.Epoch)); b.Active() {
			add(1)
		}
	}
	for topic := range img.Topics() {
		for _, p := range topic.Partitions() {
			add(int64(p.LeaderEpoch)<<40 + int64(p.PartitionEpoch)<<16 + int64(p.Leader))
			for _, list := range [...][]kafka.BrokerID{p.Replicas, p.ISR, p.ELR} {
				folded := int64(0)
				for _, id := range list {
					folded = folded<<8 + int64(id)
				}
				add(folded)
			}
		}
	}
	return seen
}

// checkImage compares a node's metadata with that of other nodes at the same offset.
//
// Rule R-StateMachineSafety: All nodes have the same metadata at an offset.
//
// Rule I-MetadataLogMatching: All nodes have applied a metadata record of the same epoch at an
// offset.
//
// Rule R-ReplayDeterministic: Two nodes that have applied the same metadata records have the same
// digest of the metadata.
func (c *Checker) checkImage(n *server.Node, img *image.Image) {
	at, now := img.Provenance(), summarizeImage(img)
	before, known := c.images[at.LastOffset]
	if known && before != now {
		rule := "R-StateMachineSafety"
		if before.epoch != now.epoch {
			rule = "I-MetadataLogMatching"
		} else if before.digest = now.digest; before == now {
			rule = "R-ReplayDeterministic"
		}
		c.violation(rule, "All nodes have the same metadata at an offset.", n,
			"at offset %d it has %+v, and %+v was seen there", at.LastOffset, now, c.images[at.LastOffset])
	}
	c.images[at.LastOffset] = now
	if at.LastOffset > c.newest.Provenance().LastOffset {
		c.checkReassignments(n, c.newest, img)
		c.checkCoordinatorTopics(n, c.newest, img)
		c.checkSuccession(n, c.newest, img)
		c.checkMembership(n, c.newest, img)
		if c.config.Unscripted {
			// Limit of I-NoCommittedLost: In a cluster that serves a user's application or scenario,
			// no rule inspects a partition's replicas after an unclean election. The same holds after a
			// power loss on all ISR and ELR members with flush.policy=background.
			c.exemptUncleanElections(c.newest, img)
			c.exemptLostCaches(img)
			c.dropHistory(c.newest, img)
		}
		c.newest = img
	}
}

var (
	// Exemption from I-UncleanExclusion: Any replica may be elected if the last known ELR member may
	// have lost records: with flush.policy=background, with a log directory or by a rollback.
	uncleanRecovery = exempt.New("unclean-recovery")
	// Exemption from I-UncleanExclusion: In the workload lost-writes, the operator may request an
	// unclean election for one leader epoch. The new leader must still have all committed records.
	requestedElection = exempt.New("requested-election")
)

// checkSuccession checks the epoch and leader changes between two images.
//
// Rule I-Epochs: Broker, partition and leader epochs never decrease.
func (c *Checker) checkSuccession(n *server.Node, before, now *image.Image) {
	const rise = "Broker, partition and leader epochs never decrease."
	for b := range now.Brokers() {
		if was := before.Broker(b.ID); was != nil && b.Epoch < was.Epoch {
			c.violation("I-Epochs", rise, n, "broker %d has epoch %d, and had %d", b.ID, b.Epoch, was.Epoch)
		}
	}
	for topic := range now.Topics() {
		old := before.TopicByID(topic.ID)
		for i := 0; old != nil && old != topic && i < old.PartitionCount(); i++ {
			p, was := topic.Partitions()[i], old.Partitions()[i]
			if p.PartitionEpoch < was.PartitionEpoch || p.LeaderEpoch < was.LeaderEpoch ||
				p.LeaderEpoch == was.LeaderEpoch && p.Leader != was.Leader {
				c.violation("I-Epochs", rise, n, "%s-%d is %+v, and was %+v", topic.Name, i, *p, *was)
			}
			// Skip the check while replicas are being removed: the change that completes a reassignment may
			// both add a replica to the ISR and elect it.
			if p.PartitionEpoch == was.PartitionEpoch+1 && p.Leader != kafka.NoBroker &&
				!mayBeElected(was, p.Leader) && len(was.RemovingReplicas) == 0 &&
				topic.Name != c.config.ExemptTopic &&
				!uncleanRecovery.Excuses(c.config.World, c.mayRecover(was)) &&
				!requestedElection.Excuses(c.config.World, c.awaitsUncleanElection(topic.ID, i, was)) &&
				!c.allowsUncleanElection(before, now, topic, i) {
				c.violation("I-UncleanExclusion", "A new leader comes from the ISR or the ELR.", n,
					"%s-%d: %d was elected from ISR %v, ELR %v", topic.Name, i, p.Leader, was.ISR,
					was.ELR)
			}
			if b := now.Broker(p.Leader); b != nil && b.Fenced && !slices.Contains(was.ISR, b.ID) {
				c.violation("I-FencedNotInISR", "A fenced broker does not join the ISR.", n,
					"%s-%d: ISR %v gained fenced broker %d", topic.Name, i, was.ISR, b.ID)
			}
		}
	}
}

func mayBeElected(p *image.Partition, id kafka.BrokerID) bool {
	return slices.Contains(p.ISR, id) || slices.Contains(p.ELR, id)
}

// checkMembership checks the leader, ISR and ELR in the metadata.
func (c *Checker) checkMembership(n *server.Node, before, img *image.Image) {
	for topic := range img.Topics() {
		for i, p := range topic.Partitions() {
			if p.Leader != kafka.NoBroker && !slices.Contains(p.ISR, p.Leader) {
				c.violation("I-LeaderInISR", "A partition's leader is in the ISR.", n,
					"%s-%d: leader %d is not in ISR %v", topic.Name, i, p.Leader, p.ISR)
			}
			if b := img.Broker(p.Leader); p.Leader != kafka.NoBroker && (b == nil || b.Fenced) {
				c.violation("I-LeaderServes", "A partition's leader is not fenced.", n,
					"%s-%d: leader %d is fenced", topic.Name, i, p.Leader)
			}
			for _, id := range p.ISR {
				if b := img.Broker(id); len(p.ISR) > 1 && (b == nil || b.Fenced) {
					c.violation("I-FencedNotInISR", "A fenced broker is not in the ISR, unless it is the only "+
						"member.", n, "%s-%d: ISR %v contains fenced broker %d", topic.Name, i, p.ISR, id)
				}
			}
			if len(p.ISR) == 0 && !c.mayRecover(p) {
				c.violation("I-MinISRRecoveryQuorum", "At least one replica is known to have all committed "+
					"records.", n,
					"%s-%d has an empty ISR", topic.Name, i)
			}
			for _, id := range p.ELR {
				// The ELR must be empty once the ISR has min.insync.replicas members. The scripted clusters
				// set it for all nodes, but the transaction log may use another value and is skipped.
				enough := len(p.ISR) >= max(2, c.config.MinISR) && topic.Name != kafka.TransactionStateTopic
				if c.config.Unscripted {
					enough = c.reachedMinISR(before, img, topic, i)
				}
				if slices.Contains(p.ISR, id) || !slices.Contains(p.Replicas, id) || enough {
					c.violation("I-ELRShape", "The ELR is disjoint from the ISR, and empty unless the ISR is "+
						"below its minimum size.", n,
						"%s-%d: replicas %v, ISR %v, ELR %v", topic.Name, i, p.Replicas, p.ISR, p.ELR)
				}
			}
		}
	}
}

// checkCoordinatorTopics checks the replication factor of the coordinator topics created between
// two images. If more brokers are certain to come, the controller must not create them on only
// those that registered first.
func (c *Checker) checkCoordinatorTopics(n *server.Node, before, now *image.Image) {
	want := c.config.CoordinatorReplicas
	for _, name := range []string{kafka.ConsumerOffsetsTopic, kafka.TransactionStateTopic,
		kafka.ShareGroupStateTopic} {
		created := now.Topic(name)
		if created == nil || before.Topic(name) != nil {
			continue
		}
		if p := created.Partition(0); p != nil && len(p.Replicas) < want {
			c.violation("I-CoordinatorsCopied", "Coordinator topics are created with three replicas.",
				n, "%s has %v, instead of %d replicas", name, p.Replicas, want)
		}
	}
}
