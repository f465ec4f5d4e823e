package controller

import (
	"slices"

	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
)

// A fenced broker leads nothing and is in sync with nothing, unless it is the last that was. So is
// one that is about to stop.

// leaveAll are the changes of all partitions when a broker is not there any more.
func (v View) leaveAll(id kafka.BrokerID) (records []record.Record) {
	for topic := range v.Image.Topics() {
		unclean := v.unclean(topic)
		for p, old := range topic.Partitions() {
			if old.Leader != id && !slices.Contains(old.ISR, id) {
				continue
			}
			c := v.changeOf(topic.ID, kafka.Partition(p), old)
			c.gone, c.unclean = id, unclean
			if rest := without(old.ISR, id); len(rest) > 0 {
				c.isr = rest
			}
			if change := c.record(); change != nil {
				records = append(records, change)
			}
		}
	}
	return records
}

// unclean reports whether a topic rather loses records than to have no leader.
func (v View) unclean(topic *image.Topic) bool {
	overrides := v.Image.Config(image.TopicResource(topic.Name))
	return v.Layers().TopicValue(overrides, config.UncleanLeaderElection) == "true"
}

// Fence returns the records by which a broker is fenced that has not been heard of for too long, or
// is known to be gone. They are nil if it is fenced already.
func (v View) Fence(id kafka.BrokerID) []record.Record {
	b := v.Image.Broker(id)
	if b == nil || b.Fenced {
		return nil
	}
	return append(v.leaveAll(id), &record.BrokerRegistrationChangeRecord{BrokerID: id,
		BrokerEpoch: b.Epoch, Fenced: record.Set})
}

// unfence returns the records by which a broker may lead, and does so where nobody else can.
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

// with is the view once records have been applied.
func (v View) with(records []record.Record) View {
	delta := v.Image.Begin()
	for _, r := range records {
		if delta.Apply(r) != nil {
			return v // the records are refused where they are written
		}
	}
	if next, _, err := delta.Finish(v.Image.Provenance()); err == nil {
		v.Image = next
	}
	return v
}

// partitionsPerPass is how many partitions get their preferred leader at a time.
const partitionsPerPass = 1000

// PreferLeaders returns the records by which partitions are led by their first replica again, where
// that is in sync.
func (v View) PreferLeaders() (records []record.Record) {
	for topic := range v.Image.Topics() {
		for p, old := range topic.Partitions() {
			if old.Leader == kafka.NoBroker || old.Leader == old.Replicas[0] {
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

// replicasOf is the number of replicas that a setting says for new topics. Where nobody has set it,
// it follows the size of the cluster: three if as many brokers have registered, or are expected.
func (v View) replicasOf(setting string, expected int) int16 {
	layers := v.Layers()
	if _, source, _ := layers.BrokerValue(setting); source != config.FromDefault ||
		!layers.Clustered() {
		return int16(v.setting(setting))
	}
	return int16(min(3, max(1, expected, v.Image.BrokerCount())))
}
