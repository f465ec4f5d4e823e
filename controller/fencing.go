package controller

import (
	"slices"

	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
	"odradek/core/order"
)

// A broker that is fenced or in controlled shutdown leads no partition. It also leaves every ISR,
// except where it is the last member.

// leaveAll returns the changes that remove a broker from all leaderships and ISRs.
func (v View) leaveAll(id kafka.BrokerID) (records []record.Record) {
	for topic := range v.Image.Topics() {
		unclean := v.unclean(topic)
		for p, old := range topic.Partitions() {
			if old.Leader != id && !slices.Contains(old.ISR, id) {
				continue
			}
			c := v.changeOf(topic.ID, kafka.Partition(p), old)
			c.gone, c.unclean = id, unclean
			if rest := order.Without(old.ISR, id); len(rest) > 0 {
				c.isr = rest
			}
			if change := c.record(); change != nil {
				records = append(records, change)
			}
		}
	}
	return records
}

// unclean reports whether a topic allows unclean leader election.
func (v View) unclean(topic *image.Topic) bool {
	v.pace()
	overrides := v.Image.Config(image.TopicResource(topic.Name))
	return v.Layers().TopicValue(overrides, config.UncleanLeaderElection) == "true"
}

// Fence returns the records that fence a broker whose session has expired or that is known to be
// down. It returns nil if the broker is already fenced.
func (v View) Fence(id kafka.BrokerID) []record.Record {
	b := v.Image.Broker(id)
	if b == nil || b.Fenced {
		return nil
	}
	return append(v.leaveAll(id), &record.BrokerRegistrationChangeRecord{BrokerID: id,
		BrokerEpoch: b.Epoch, Fenced: record.Set})
}

// unfence returns the records that unfence a broker and elect leaders for its offline partitions.
func (v View) unfence(b *image.Broker) []record.Record {
	records := []record.Record{&record.BrokerRegistrationChangeRecord{BrokerID: b.ID,
		BrokerEpoch: b.Epoch, Fenced: record.Clear}}
	with := v.with(records)
	for topic := range v.Image.Topics() {
		for p, old := range topic.Partitions() {
			if old.Leader != kafka.NoBroker || !slices.Contains(old.Replicas, b.ID) {
				continue
			}
			c := with.changeOf(topic.ID, kafka.Partition(p), old)
			c.unclean = v.unclean(topic)
			if change := c.record(); change != nil {
				records = append(records, change)
			}
		}
	}
	return records
}

// with returns the view after applying records.
func (v View) with(records []record.Record) View {
	delta := v.Image.Begin()
	for _, r := range records {
		if delta.Apply(r) != nil {
			return v // invalid records; they will also be rejected when they are written
		}
	}
	if next, _, err := delta.Finish(v.Image.Provenance()); err == nil {
		v.Image = next
	}
	return v
}

// partitionsPerPass limits the preferred leader elections of one PreferLeaders call.
const partitionsPerPass = 1000

// PreferLeaders returns the records that move leadership back to preferred leaders in the ISR.
func (v View) PreferLeaders() (records []record.Record) {
	for topic := range v.Image.Topics() {
		for p, old := range topic.Partitions() {
			if old.Leader == kafka.NoBroker || old.Leader == old.Replicas[0] {
				continue
			}
			if v.isHealingCompacted(topic, kafka.Partition(p)) {
				continue
			}
			c := v.changeOf(topic.ID, kafka.Partition(p), old)
			c.preferred = true
			if change := c.record(); change != nil {
				records = append(records, change)
			}
			if len(records) == partitionsPerPass {
				return records
			}
		}
	}
	return records
}
