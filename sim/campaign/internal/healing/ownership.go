package healing

import (
	"slices"
	"strings"
	"time"

	"odradek/controller/ledger"
	"odradek/core/kafka"
	"odradek/core/order"
	"odradek/core/placement"
	"odradek/core/protocol/healing/healingconfig"
	"odradek/sim/campaign/internal/harness"
)

// orders is what the operator has requested.
type orders struct {
	// open lists the requests that may have taken effect, or may yet do so. confirmed lists those
	// that have succeeded since the last unpinning.
	open, confirmed []*reassignment
	// unpinsInFlight includes the requests whose response was lost.
	unpinsInFlight int
	settings       map[setting]bool
	pausedUntil    kafka.Instant
}

// reassignment is a reassignment, or a cancellation if replicas is nil.
type reassignment struct {
	id       kafka.TopicPartition
	replicas []kafka.BrokerID
	// pins is set once the order has reassigned the partition or cancelled the healer's move.
	pins bool
	// cancelled is the move that the order has cancelled, and at is when it did.
	cancelled ledger.Move
	at        kafka.Instant
}

func newOrders() orders { return orders{settings: map[setting]bool{}} }

func (o *orders) send(id kafka.TopicPartition, replicas []kafka.BrokerID) *reassignment {
	sent := &reassignment{id: id, replicas: replicas}
	o.open = append(o.open, sent)
	return sent
}

func (o *orders) confirm(sent *reassignment) {
	o.open = slices.DeleteFunc(o.open, func(other *reassignment) bool { return other == sent })
	o.confirmed = append(o.confirmed, sent)
}

func (o *orders) confirmUnpin() {
	o.unpinsInFlight--
	o.confirmed = nil
}

// pin returns the latest order that certainly pins a partition, or nil.
func (o *orders) pin(id kafka.TopicPartition) *reassignment {
	for _, one := range slices.Backward(o.confirmed) {
		if one.id == id && one.pins && o.unpinsInFlight == 0 {
			return one
		}
	}
	return nil
}

// mayPin reports whether any order may apply to a partition.
func (o *orders) mayPin(id kafka.TopicPartition) bool {
	return slices.ContainsFunc(slices.Concat(o.open, o.confirmed),
		func(one *reassignment) bool { return one.id == id })
}

// mayKeep reports whether an order may have cancelled the replacement of a lost replica, either
// explicitly or by naming that replica.
func (o *orders) mayKeep(id kafka.TopicPartition, lost []kafka.BrokerID) bool {
	return slices.ContainsFunc(slices.Concat(o.open, o.confirmed), func(one *reassignment) bool {
		namesLost := len(order.Without(lost, one.replicas...)) < len(lost)
		return one.id == id && (one.replicas == nil || namesLost)
	})
}

// attributeToOperator reports whether an open order explains the change, and records its effect.
func (c change) attributeToOperator() bool {
	// A cancellation retains an added replica for a while if no other is complete.
	reverts := c.was.isReassigning() && sameSet(c.now.goal(), c.was.origin())
	for _, one := range slices.Backward(c.orders.open) {
		switch {
		case one.id != c.now.id:
			continue
		case one.replicas == nil && reverts:
			one.cancelled, one.pins = runningMove(c.Before, one.id)
		case slices.Equal(one.replicas, c.now.goal()):
			one.pins = true
		default:
			continue
		}
		one.at = c.At
		delete(c.left, one.id)
		return true
	}
	return false
}

// checkOwnership checks that the operator's decisions allow a move to start.
func (c change) checkOwnership(m ledger.Move) {
	mode := c.mode(c.Before)
	replaces := m.Reason == placement.ForReplication
	repairs := replaces || m.Reason == placement.ForRacks || m.Reason == placement.ForDisk ||
		m.Reason == placement.ForReturn
	_, wasOwned := runningMove(c.Before, c.was.id)
	pin := c.orders.pin(c.was.id)
	var despite string
	switch {
	case mode != healingconfig.Balance && (mode != healingconfig.Repair || !repairs):
		despite = "the mode " + mode
	case c.At < c.orders.pausedUntil:
		despite = "a pause for another " + c.orders.pausedUntil.Since(c.At).String()
	case excludes(c.Before, healingconfig.ExcludedTopics, c.was.topic):
		despite = "the exclusion of its topic"
	case c.was.isReassigning() && !wasOwned:
		despite = "the operator's reassignment"
	case pin != nil && !replaces:
		despite = "the operator's placement"
	case pin != nil && pin.cancelled.Reason == m.Reason && pin.cancelled.Source == m.Source &&
		c.presence.lastSeen(c.was, m.Source) < pin.at:
		despite = "the operator's cancellation"
	default:
		return
	}
	c.fail(ownershipRule, "%v moves to %v for %s despite %s", c.was, c.now.goal(), m.Reason, despite)
}

// checkSettings checks that only the operator changes throttles and the healer's settings, and
// notes the start of a pause.
func (c *checker) checkSettings(d harness.Decision) {
	for _, resource := range d.Changes.Configs {
		before, after := d.Before.Config(resource), d.After.Config(resource)
		for _, e := range slices.Concat(before.Entries(), after.Entries()) {
			old, _ := before.Get(e.Name)
			value, _ := after.Get(e.Name)
			requested := c.orders.settings[setting{resource, e.Name, value}]
			switch {
			case old == value:
			case requested && e.Name == healingconfig.Pause:
				lasts, _ := time.ParseDuration(value + "ms") // the operator sends only numbers
				c.orders.pausedUntil = d.At.Plus(lasts)
			case requested:
				clear(c.left)
			case e.Name == healingconfig.Pause: // the healer counts it down
			case strings.Contains(e.Name, ".throttled."), strings.HasPrefix(e.Name, "cluster.healing."):
				c.fail(ownershipRule, "%s of %q changes from %q to %q without a request", e.Name,
					resource.Name, old, value)
			}
		}
	}
}
