package healing

import (
	"cmp"
	"fmt"
	"slices"

	"odradek/controller/ledger"
	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/order"
	"odradek/core/placement"
	"odradek/core/protocol/healing/healingconfig"
	"odradek/sim/campaign/internal/checks"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/campaign/internal/shape"
)

// rule is a named guarantee; see docs/reference/simulation-rules.md.
type rule struct{ name, expected string }

var (
	// Rule H-Redundancy: A partition that is added during a move has the replication factor of its
	// topic.
	redundancyRule = rule{"H-Redundancy",
		"A move neither changes a replication factor nor removes the last complete replica."}
	// Rule H-Delay: Nothing moves during a mass failure or because of a rolling restart.
	delayRule = rule{"H-Delay",
		"A replacement waits for the delay, and balancing for a settled cluster."}
	// Rule H-Destination: The target is not excluded or cordoned, and stays below its watermark with
	// the moves in flight.
	destinationRule = rule{"H-Destination",
		"A move's target is available and has space, and only a replacement reduces rack diversity."}
	// Rule H-Budget: The limits also hold across controller failovers.
	budgetRule    = rule{"H-Budget", "The healer's moves stay within their number and rate."}
	ownershipRule = rule{"H-Ownership",
		"An operator's moves, pins, exclusions, pauses and throttles hold."}
	healsRule = rule{"H-Heals",
		"The healer repairs replication, racks and full disks, or reports a real obstacle."}
	// Rule H-Returns: The broker must have been back for the delay. The replicas regain their order.
	returnsRule = rule{"H-Returns",
		"The mode repair gives a replaced replica back to the broker that lost it, and to no other."}
	reliefRule  = rule{"H-Relief", "The relief of a disk ends once enough replicas have left it."}
	settlesRule = rule{"H-Settles", "With steady input, moves end and no assignment repeats."}
)

// The coverage sites. siteMove is followed by a reason, and siteObstacle by a kind.
const (
	siteMove      = "healing: a move for "
	siteObstacle  = "healing: the obstacle "
	siteLocal     = "healing: a move between directories"
	siteCancelled = "healing: the healer cancels a move"
	siteOverruled = "healing: an operator changes the healer's move"
	siteRolled    = "healing: a rolling restart of a settled cluster"
	siteUnresized = "healing: a rolling restart in mode balance changes no size"
	siteSurplus   = "healing: the moves exceed their limit"
	siteRelieved  = "healing: the relief of a disk in a settled cluster"
	siteGrown     = "healing: a topic grows during a move"
)

// Sites returns the coverage sites that a campaign of this workload must reach.
func Sites() []string {
	return []string{siteMove + "replication", siteMove + "racks", siteMove + "disk",
		siteMove + "spread", siteMove + "bytes", siteMove + "leaders", siteMove + "return", siteLocal,
		siteCancelled, siteOverruled, siteRolled, siteUnresized, siteSurplus, siteRelieved, siteGrown}
}

// checker applies the safety rules to each decision of the controller.
type checker struct {
	run          *harness.Run
	settings     *shape.Healer
	log          *harness.MetadataFollower
	controlPlane *checks.ControlPlane
	orders       orders
	presence     presence
	traffic      traffic
	samples      []sample
	// relief is nil except during fillOneDisk.
	relief *relief
	// left has the assignments from which each partition has moved since the input last changed.
	left map[kafka.TopicPartition][]string
	// losses has the partitions whose replicas the healer has replaced.
	losses map[kafka.TopicPartition]loss
	// sizes has each partition's largest size, and resized is set if any may have changed since
	// the healer made a plan that it has executed with steady input.
	sizes   map[kafka.TopicPartition]int64
	resized bool
	// moves counts the moves that the healer has started.
	moves int
	// movedAt is when the healer last started a move, and loadedAt when the ballast was complete.
	movedAt, loadedAt kafka.Instant
	// withinLimitAt is when the moves were last within their limit, and offAt when the mode was off.
	withinLimitAt, offAt kafka.Instant
	// resizedAt is when a change of sizes was last seen.
	resizedAt kafka.Instant
	// sizesAtRoll has the sizes before the rolling restart.
	sizesAtRoll      map[replicaID]int64
	resizedSinceRoll bool
	// steady is set while there are neither incidents nor clients, and rolling during the rolling
	// restart of a settled cluster.
	steady, rolling bool
}

func newChecker(r *harness.Run) *checker {
	c := &checker{run: r, settings: r.Shape.Healer, orders: newOrders(), presence: newPresence(),
		left: map[kafka.TopicPartition][]string{}, loadedAt: kafka.Never,
		losses:       map[kafka.TopicPartition]loss{},
		controlPlane: checks.WatchControlPlane(r), traffic: traffic{excess: map[flow]int64{}}}
	c.log = harness.FollowMetadata(r, c.observe)
	return c
}

func (c *checker) fail(r rule, format string, args ...any) {
	c.run.Violation(r.name, r.expected, "controller", format, args...)
}

func (c *checker) mode(img *image.Image) string {
	return cmp.Or(clusterSetting(img, healingconfig.Mode), c.settings.Mode)
}

// rackCount counts the racks of some brokers. Without racks, each broker is its own.
func (c *checker) rackCount(brokers []kafka.BrokerID) int {
	racks := map[string]bool{}
	for _, id := range brokers {
		racks[cmp.Or(c.settings.Racks[id], fmt.Sprint(id))] = true
	}
	return len(racks)
}

// change is what one decision does to one partition.
type change struct {
	*checker
	harness.Decision
	was, now partition
}

func (c *checker) observe(d harness.Decision) {
	c.presence.update(d)
	c.checkSettings(d)
	if !c.steady || d.At.Since(c.presence.changedAt) < c.settings.Delay {
		clear(c.left)
		c.resized = len(ledger.Moves(d.After)) > 0 // their plan is older than the steady input
	}
	claims := ledger.MovesChanged(d.Changes.Configs)
	c.measure(d.Before)
	c.measure(d.After)
	c.checkSurplus(d.After)
	for now := range partitions(d.After) {
		was := partition{d.Before.Partition(now.id), now.id, now.topic}
		if was.Partition == nil {
			c.checkAdded(d.Before, now)
		} else if claims || was.Partition != now.Partition {
			change{c, d, was, now}.check()
		}
	}
	c.dropLosses(d.After)
}

// checkAdded checks that a topic's new partition has the replication factor of its first one.
func (c *checker) checkAdded(before *image.Image, added partition) {
	id := kafka.TopicPartition{Topic: added.id.Topic}
	first := partition{before.Partition(id), id, added.topic}
	if first.Partition == nil {
		return
	}
	c.run.Sometimes(siteGrown, first.isReassigning())
	if len(added.Replicas) != len(first.goal()) {
		c.fail(redundancyRule, "the new partition %v lacks the replication factor of %v", added, first)
	}
}

// check works out who has made a change, and applies the rules if it was the healer.
func (c change) check() {
	old, wasOwned := runningMove(c.Before, c.now.id)
	m, isOwned := runningMove(c.After, c.now.id)
	switch {
	case isOwned && (!wasOwned || m.Source != old.Source || m.Target != old.Target):
		c.narrate("healer", "moves", "from broker %d to %d for %s: %s", m.Source, m.Target, m.Reason,
			m.Detail)
		c.run.Sometimes(siteLocal, m.IsLocal())
		c.moves++
		c.checkStart(m)
		c.checkDestination(m)
		c.checkConcurrency()
		c.checkRelief(m)
		if m.Reason == placement.ForReturn {
			c.checkReturn(m)
		}
		c.noteLoss(m)
	case slices.Equal(c.was.goal(), c.now.goal()):
		if !wasOwned {
			return
		}
		if !isOwned {
			c.narrate("healer", "ends the move of", "on %v", c.now.Replicas)
		}
	case c.attributeToOperator():
		c.narrate("operator", "assigns", "to %v", c.now.goal())
		c.run.Sometimes(siteOverruled, wasOwned)
		return
	case wasOwned && sameSet(c.now.Replicas, c.was.origin()):
		c.narrate("healer", "cancels the move of", "to broker %d", old.Target)
		c.run.Sometimes(siteCancelled, true)
	case sameSet(c.now.goal(), c.was.goal()):
		c.narrate("healer", "reorders", "to %v", c.now.goal())
		c.checkStart(ledger.Move{Reason: placement.ForLeaders})
	default:
		c.checkRedundancy()
		c.fail(ownershipRule, "%v becomes %v without a request or a ledger entry", c.was, c.now)
	}
	c.checkRedundancy()
}

// narrate adds a change to the run's story.
func (c change) narrate(who, verb, format string, args ...any) {
	c.run.Note(who, verb, c.was.String()+" "+fmt.Sprintf(format, args...))
}

// checkStart applies the rules for both moves and changes of the replicas' order.
func (c change) checkStart(m ledger.Move) {
	c.run.Sometimes(siteMove+string(m.Reason), true)
	c.movedAt = c.At
	c.checkOwnership(m)
	c.checkDelay(m)
	c.checkRepetition(m)
}

func (c change) checkRedundancy() {
	complete := slices.Concat(c.was.ISR, c.was.ELR)
	removed := order.Without(c.was.Replicas, c.now.Replicas...)
	// A reassignment completes in the decision that adds its target to the ISR.
	completes := slices.Equal(c.was.goal(), c.now.Replicas) && len(c.now.ISR) > 0
	switch {
	case len(c.now.goal()) != len(c.was.goal()):
		c.fail(redundancyRule, "%v becomes %v, with another replication factor", c.was, c.now)
	case len(removed) > 0 && !completes && len(order.Without(complete, removed...)) == 0:
		c.fail(redundancyRule, "%v becomes %v, without a complete replica", c.was, c.now)
	}
}
