package healing

import (
	"fmt"
	"slices"

	"odradek/controller/ledger"
	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/order"
	"odradek/core/placement"
	"odradek/core/protocol/healing/healingconfig"
)

// loss is what the healer's replacements have taken from a partition. It comes from the observed
// moves, not from the ledger's debts.
type loss struct {
	// from has the brokers that lost a replica.
	from []kafka.BrokerID
	// original has the replicas before the first loss. It is nil once anything but a replacement or a
	// return has changed the assignment, after which the rules do not know what is owed.
	original []kafka.BrokerID
}

// noteLoss follows a move that starts.
func (c change) noteLoss(m ledger.Move) {
	l, known := c.losses[c.now.id]
	switch {
	case m.IsLocal(), m.Reason == placement.ForReturn:
		return
	case m.Reason == placement.ForReplication:
		if !known {
			l.original = c.was.origin()
		}
		l.from = append(l.from, m.Source)
	case known:
		l.original = nil
	default:
		return
	}
	c.losses[c.now.id] = l
}

// dropLosses ends the expectations that a decision has made obsolete.
func (c *checker) dropLosses(img *image.Image) {
	for p := range partitions(img) {
		l, known := c.losses[p.id]
		switch {
		case !known:
		case !p.isReassigning() && l.original != nil && sameSet(p.Replicas, l.original):
			delete(c.losses, p.id)
		case c.mode(img) == healingconfig.Balance, c.orders.mayPin(p.id):
			c.losses[p.id] = loss{from: l.from}
		}
	}
}

// checkReturn checks that a replica returns only to a broker that lost it, and in its old position.
func (c change) checkReturn(m ledger.Move) {
	l := c.losses[c.now.id]
	active := c.At.Since(c.presence.returnedAt[m.Target])
	switch {
	case !slices.Contains(l.from, m.Target):
		c.fail(returnsRule, "%v returns to broker %d, which has not lost it", c.was, m.Target)
	case active < c.settings.Delay:
		c.fail(returnsRule, "%v returns to broker %d, which has been back for only %v", c.was,
			m.Target, active)
	case sameSet(c.now.goal(), l.original) && !slices.Equal(c.now.goal(), l.original):
		c.fail(returnsRule, "%v returns to %v instead of %v", c.was, c.now.goal(), l.original)
	}
}

// unreturned describes a replica that a broker could get back, or returns "".
func (a audit) unreturned(p partition) string {
	original := a.losses[p.id].original
	if original == nil || a.mode(a.img) != healingconfig.Repair {
		return ""
	}
	for _, id := range order.Without(original, p.Replicas...) {
		isBack := mayReceive(a.img, id) && !a.run.Cluster.Node(id).HasFailedLogDir()
		if !isBack || a.hasFullDisk(id) || !a.fits(p, id, lowPercent) {
			continue
		}
		keepsRacks := func(substitute kafka.BrokerID) bool { return a.keepsRacks(p, substitute, id) }
		if slices.ContainsFunc(order.Without(p.Replicas, original...), keepsRacks) {
			return fmt.Sprintf("does not return to broker %d", id)
		}
	}
	return ""
}
