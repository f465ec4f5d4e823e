package checks

import (
	"time"

	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/sim/internal/disturbance"
)

// Rule fencing-has-cause: A shutdown, UnregisterBroker and a controller failover count too. Delays
// must be long enough to explain a session timeout.
var fencingRule = causeRule{"fencing-has-cause",
	"A broker is fenced only because of a fault on it, on the controller or between them."}

// probeTime bounds the delay from a refused probe of a broker to the controller's decision.
const probeTime = time.Second

// checkBrokers checks the brokers that are no longer active.
func (c change) checkBrokers() {
	for b := range c.before.Brokers() {
		if n := c.run.Cluster.Node(b.ID); n != nil && b.Active() && c.wasInactive(b.ID) {
			if found, ok := c.explainFencing(b); !ok {
				c.fail(fencingRule, n, found, "is fenced, with a session timeout of %d ms and a "+
					"heartbeat interval of %d ms", c.settings.SessionMs, c.settings.HeartbeatMs)
			}
		}
	}
}

// wasInactive reports whether a broker is known to have been fenced, shutting down or unregistered
// at some point of the change.
func (c change) wasInactive(id kafka.BrokerID) bool {
	before, after := c.before.Broker(id), c.after.Broker(id)
	return before == nil || after == nil || !before.Active() || !after.Active() ||
		before.Epoch != after.Epoch
}

// explainFencing reports whether the controller had a reason to fence a registered broker.
func (c change) explainFencing(b *image.Broker) (found disturbance.Entries, ok bool) {
	const (
		exits     = disturbance.Down | disturbance.Shutdown
		rejection = disturbance.Reset | disturbance.StaleDNS
	)
	n := c.run.Cluster.Node(b.ID)
	// A broker's epoch is the offset of its registration.
	if c.since(c.appendedAt(kafka.Offset(b.Epoch)), exits, causeNode(n)).Has(exits) ||
		n.HaltCauses.Unregistered {
		return nil, true
	}
	session := timeout{limit: kafka.Milliseconds(c.settings.SessionMs),
		healthy: kafka.Milliseconds(c.settings.HeartbeatMs) + roundTripTime}
	from := session.since(c.decided)
	found = append(c.During(from, c.now(), n), c.since(from, disturbance.All, causeNode(n))...)
	for _, e := range found.During(c.decided.Plus(-probeTime), c.now(), rejection) {
		if e.Subject.A == n.Index() || e.Subject.B == n.Index() {
			return found, true // the controller takes a refused connection for an exit
		}
	}
	return found, session.explainedBy(found, c.decided, c.now()) ||
		c.impaired(n, c.decided.Plus(-session.limit))
}
