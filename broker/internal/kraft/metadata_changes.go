package kraft

import (
	"cmp"
	"slices"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"

	"github.com/twmb/franz-go/pkg/kmsg"
	"odradek/controller/ledger"
)

// This file logs committed metadata changes for operators: broker fencing, leader and ISR
// changes, reassignments, topics, configs and features.
//
// It never logs a value that DescribeConfigs hides, and never visits an unchanged topic. See
// docs/operate/monitor.md.

// changeLogger logs on behalf of one node.
type changeLogger struct {
	Log  env.Log
	Node kafka.BrokerID
	// Active is set on the active controller, which logs all partitions. Other nodes log only the
	// partitions that they replicate.
	Active bool
	// MayBeRestarting reports whether a broker's absence is part of a restart of the whole cluster.
	MayBeRestarting func(*image.Broker) bool
	// before and after are the images that write is comparing.
	before, after *image.Image
}

// write logs the changes between two images.
func (w changeLogger) write(before, after *image.Image, changes image.Changes) {
	w.before, w.after = before, after
	for _, id := range changes.Brokers {
		w.broker(before.Broker(id), after.Broker(id))
	}
	for _, change := range changes.Topics {
		w.topic(change.Old, change.New)
	}
	for _, r := range changes.Configs {
		if ledger.Has(r) {
			continue // the healer logs its own events
		}
		if r.Type != record.TopicResource || after.Topic(r.Name) != nil {
			w.configs(r, before.Config(r), after.Config(r))
		}
	}
	for name, level := range after.Features() {
		if previous, _ := before.Feature(name); previous != level {
			w.Log.Info("feature level changed", "feature", name, "from", previous, "to", level)
		}
	}
	for name, previous := range before.Features() {
		if _, ok := after.Feature(name); !ok {
			w.Log.Info("feature level changed", "feature", name, "from", previous, "to", 0)
		}
	}
	for old, q := range after.ChangedQuotas(before) {
		if q != nil {
			w.quota("quota set", q)
		} else {
			w.quota("quota removed", old)
		}
	}
	if from, to := imageVoters(before), imageVoters(after); !slices.Equal(from, to) {
		w.Log.Info("voter set changed", "from", from, "to", to)
	}
}

func (w changeLogger) quota(message string, q *record.ClientQuotaRecord) {
	attrs := []any{"name", q.Name}
	for _, e := range q.Entity {
		attrs = append(attrs, e.Type, *cmp.Or(e.Name, new("<default>")))
	}
	w.Log.Info(message, attrs...)
}

func imageVoters(img *image.Image) []kafka.BrokerID {
	ids := []kafka.BrokerID{}
	for _, v := range img.Quorum().Voters {
		ids = append(ids, v.ID)
	}
	return ids
}

func (w changeLogger) broker(old, b *image.Broker) {
	switch {
	case b == nil && old == nil:
	case b == nil:
		w.Log.Info("broker unregistered", "broker", old.ID)
	case old == nil || old.Epoch != b.Epoch:
		w.Log.Info("broker registered", "broker", b.ID, "epoch", b.Epoch)
	case b.Fenced && !old.Fenced && b.InControlledShutdown:
		w.Log.Info("broker fenced after controlled shutdown", "broker", b.ID, "epoch", b.Epoch)
	case b.Fenced && !old.Fenced:
		w.logOfDeparture(b.ID)("broker fenced", "broker", b.ID, "epoch", b.Epoch)
	case !b.Fenced && old.Fenced:
		w.Log.Info("broker unfenced", "broker", b.ID, "epoch", b.Epoch)
	case b.InControlledShutdown && !old.InControlledShutdown:
		w.Log.Info("broker began controlled shutdown", "broker", b.ID)
	}
}

func (w changeLogger) topic(old, t *image.Topic) {
	if old != nil && (t == nil || t.ID != old.ID) {
		w.Log.Info("topic deleted", "topic", old.Name, "topic_id", old.ID)
		old = nil
	}
	if t == nil {
		return
	}
	if old == nil {
		w.Log.Info("topic created", "topic", t.Name, "topic_id", t.ID, "partitions", t.PartitionCount())
		return
	}
	if t.PartitionCount() > old.PartitionCount() {
		w.Log.Info("partitions added", "topic", t.Name, "partitions", t.PartitionCount())
	}
	for i, before := range old.Partitions() {
		after := t.Partition(kafka.Partition(i))
		if after != before && after != nil && (w.Active ||
			slices.Contains(before.Replicas, w.Node) || slices.Contains(after.Replicas, w.Node)) {
			w.leadership(t.Name, i, before, after)
			w.reassignment(t.Name, i, before, after)
		}
	}
}

func (w changeLogger) leadership(topic string, index int, old, p *image.Partition) {
	if p.Leader != old.Leader {
		log, message := w.Log.Info, "partition leader changed"
		if p.Leader == kafka.NoBroker {
			log, message = w.logOfDeparture(old.Leader), "partition has no leader"
		} else if !slices.Contains(old.ISR, p.Leader) && !slices.Contains(old.ELR, p.Leader) &&
			!(reassigning(old) && !reassigning(p) && old.Leader != kafka.NoBroker) {
			// The last condition exempts a change that completes a reassignment. Such a change may add a
			// replica to the ISR and elect it at the same time, which is not an unclean election.
			log, message = w.Log.Warn, "leader elected from outside the ISR and ELR; records may be lost"
		}
		log(message, "topic", topic, "partition", index, "leader", p.Leader,
			"previous", old.Leader, "epoch", p.LeaderEpoch, "isr", p.ISR)
	} else if !containsAll(p.ISR, old.ISR) {
		left := slices.DeleteFunc(slices.Clone(old.ISR), func(id kafka.BrokerID) bool {
			return slices.Contains(p.ISR, id) || !slices.Contains(p.Replicas, id)
		})
		log := w.logOfDeparture(left...)
		log("ISR shrank", "topic", topic, "partition", index, "from", old.ISR, "to", p.ISR)
	} else if len(p.ISR) > len(old.ISR) {
		w.Log.Info("ISR expanded", "topic", topic, "partition", index, "from", old.ISR, "to", p.ISR)
	}
}

// logOfDeparture returns the log for a change that the departure of brokers has caused. It warns
// unless all of them were shut down on purpose. broker.Monitor warns if the consequences last.
func (w changeLogger) logOfDeparture(ids ...kafka.BrokerID) func(string, ...any) {
	for _, id := range ids {
		old, b := w.before.Broker(id), w.after.Broker(id)
		if old == nil || b == nil || !(b.InControlledShutdown || w.MayBeRestarting(old)) {
			return w.Log.Warn
		}
	}
	return w.Log.Info
}

func (w changeLogger) reassignment(topic string, index int, old, p *image.Partition) {
	switch {
	case slices.Equal(old.Replicas, p.Replicas) &&
		slices.Equal(old.AddingReplicas, p.AddingReplicas) &&
		slices.Equal(old.RemovingReplicas, p.RemovingReplicas):
	case reassigning(p):
		w.Log.Info("reassignment started", "topic", topic, "partition", index,
			"adding", p.AddingReplicas, "removing", p.RemovingReplicas)
	case !containsAll(p.Replicas, old.AddingReplicas) ||
		len(old.RemovingReplicas) > 0 && containsAll(p.Replicas, old.RemovingReplicas):
		w.Log.Info("reassignment cancelled", "topic", topic, "partition", index, "replicas", p.Replicas)
	default:
		w.Log.Info("reassignment completed", "topic", topic, "partition", index, "replicas", p.Replicas)
	}
}

func reassigning(p *image.Partition) bool {
	return len(p.AddingReplicas)+len(p.RemovingReplicas) > 0
}

func containsAll(set, ids []kafka.BrokerID) bool {
	return !slices.ContainsFunc(ids, func(id kafka.BrokerID) bool { return !slices.Contains(set, id) })
}

func (w changeLogger) configs(r image.Resource, before, after *image.Config) {
	kind := kmsg.ConfigResourceType(r.Type)
	for _, e := range after.Entries() {
		if previous, ok := before.Get(e.Name); ok && previous == e.Value {
			continue
		}
		if r.Type == record.BrokerResource && isSensitive(e.Name) {
			e.Value = "[hidden]"
		}
		w.Log.Info("config set", "type", kind, "resource", r.Name, "name", e.Name, "value", e.Value)
	}
	for _, e := range before.Entries() {
		if _, ok := after.Get(e.Name); !ok {
			w.Log.Info("config removed", "type", kind, "resource", r.Name, "name", e.Name)
		}
	}
}

// isSensitive reports whether a broker config may be a secret. Unknown configs count as sensitive.
func isSensitive(name string) bool {
	definition, known := config.Broker(name)
	if !known {
		definition, known = config.Dynamic(name)
	}
	return !known || definition.Type == config.Password
}
