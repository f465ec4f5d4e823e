package healer

import (
	"odradek/controller"
	"odradek/controller/ledger"
	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
	"odradek/core/protocol/healing/healingconfig"
)

// Observe must be called for all records that the controller has appended. after includes them.
// Steps alone could miss a short event, such as a broker that returns for a moment.
func (h *Healer) Observe(before *image.Image, after controller.View, records []record.Record) {
	var resources []image.Resource
	for _, entry := range records {
		switch r := entry.(type) {
		case *record.RegisterBrokerRecord:
			h.observeBroker(before, after, r.BrokerID)
			for _, place := range restoredDirs(before, r) {
				h.returnedAt[place] = after.Now
			}
		case *record.BrokerRegistrationChangeRecord:
			h.observeBroker(before, after, r.BrokerID)
		case *record.UnregisterBrokerRecord:
			h.observeBroker(before, after, r.BrokerID)
			delete(h.reports, r.BrokerID)
		case *record.ConfigRecord:
			resource := image.Resource{Type: r.ResourceType, Name: r.ResourceName}
			resources = append(resources, resource)
			if resource == image.ClusterResource() && r.Name == healingconfig.Pause {
				h.pausedUntil = after.Now.Plus(SettingsOf(after).pause)
			}
		}
	}
	if ledger.MovesChanged(resources) {
		h.mirrorLedger(before, after)
	}
}

func (h *Healer) observeBroker(before *image.Image, after controller.View, id kafka.BrokerID) {
	old, b := before.Broker(id), after.Image.Broker(id)
	wasActive := old != nil && old.Active()
	isActive := b != nil && b.Active()
	if isActive != wasActive {
		h.changedAt = after.Now
	}
	if isActive && !wasActive {
		h.returnedAt[ledger.Place{Broker: id}] = after.Now
	}
	if old != nil && b != nil && rackOf(old) != rackOf(b) {
		h.relabelledAt = after.Now
	}
}

// OperatorActed must be called when a client has changed reassignments or pins.
func (h *Healer) OperatorActed(now kafka.Instant) {
	h.changedAt = now
	h.revision++
}
