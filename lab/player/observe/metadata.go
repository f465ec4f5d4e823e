package observe

import (
	"fmt"
	"iter"
	"slices"
	"strings"

	"odradek/controller"
	"odradek/controller/ledger"
	"odradek/core/base/units"
	"odradek/core/kafka"
	"odradek/core/metadata/image"
)

// controllerActor is the actor of every metadata change.
const controllerActor = "controller"

// When many partitions change at once, changesNarrated limits the events, and partitionsNamed the
// names in each.
const (
	changesNarrated = 6
	partitionsNamed = 6
)

// change is something that has happened to several partitions alike.
type change struct {
	kind Kind
	// format takes the partitions' names.
	format     string
	partitions []string
}

// sampleMetadata adopts an image if it is the newest, and reports what has changed.
func (o *Observer) sampleMetadata(next *image.Image) {
	before := o.metadata
	if next.Provenance().LastOffset <= before.Provenance().LastOffset {
		return
	}
	o.metadata = next
	o.narrateFencing(before, next)
	var changes []change
	for id, p := range partitionsOf(next) {
		if p.Leader != kafka.NoBroker {
			o.lastLeaders[id] = p.Leader
		}
		old := before.Partition(id)
		topic := next.TopicByID(id.Topic).Name
		if old == nil || old == p || controller.IsInternal(topic) {
			continue
		}
		for _, added := range without(p.Replicas, old.Replicas) {
			delete(o.node(added).replicas, id) // an earlier replica on that node has been deleted
		}
		kind, text := o.describeChange(old, p)
		if text == "" {
			continue
		}
		if m, ok := ledger.MoveOf(next, id); ok && m.IsRunning(next) && !m.IsRunning(before) {
			name := partitionName(topic, id.Partition)
			if m.IsAddition() {
				o.narrate(KindISR, controllerActor, "starts to add a replica of %s on %s: %s", name,
					o.name(m.Target), m.Detail)
			} else {
				o.narrate(KindISR, controllerActor, "starts to move %s from %s to %s: %s", name,
					o.name(m.Source), o.name(m.Target), m.Detail)
			}
		}
		format := text + " (" + o.describeISR(p) + ")"
		i := slices.IndexFunc(changes, func(c change) bool { return c.format == format })
		if i < 0 {
			i = len(changes)
			changes = append(changes, change{kind: kind, format: format})
		}
		changes[i].partitions = append(changes[i].partitions, partitionName(topic, id.Partition))
	}
	o.narrateChanges(changes)
}

func (o *Observer) narrateChanges(changes []change) {
	omitted := 0
	for i, c := range changes {
		if i < changesNarrated {
			o.narrate(c.kind, controllerActor, c.format, listPartitions(c.partitions))
		} else {
			omitted += len(c.partitions)
		}
	}
	if omitted > 0 {
		o.narrate(KindISR, controllerActor, "changes the leader or the ISR of %s",
			units.Plural(int64(omitted), "more partition"))
	}
}

func listPartitions(names []string) string {
	if len(names) <= partitionsNamed {
		return strings.Join(names, ", ")
	}
	return fmt.Sprintf("%s, %s and %d more partitions", names[0], names[1], len(names)-2)
}

func (o *Observer) narrateFencing(before, next *image.Image) {
	if len(o.nodes) == 1 {
		return
	}
	for b := range next.Brokers() {
		old := before.Broker(b.ID)
		if old != nil && !old.Fenced && b.Fenced {
			o.node(b.ID).fencings++
		}
		switch {
		case old == nil || old.Fenced == b.Fenced:
		case !b.Fenced:
			o.narrate(KindFencing, controllerActor, "unfences %s", o.name(b.ID))
		case old.Epoch != b.Epoch:
			o.narrate(KindFencing, controllerActor, "fences %s, which has restarted", o.name(b.ID))
		case old.InControlledShutdown:
			o.narrate(KindFencing, controllerActor, "fences %s, which asked to shut down", o.name(b.ID))
		default:
			o.narrate(KindFencing, controllerActor, "fences %s", o.name(b.ID))
		}
	}
}

// describeChange returns the most important difference between two states of a partition, or "".
// The text is a format that takes the partition's name.
func (o *Observer) describeChange(old, p *image.Partition) (Kind, string) {
	const name = "%s"
	left := o.list(without(old.ISR, p.ISR))
	joined := o.list(without(p.ISR, old.ISR))
	switch {
	case p.Leader != old.Leader && p.Leader == kafka.NoBroker:
		return KindLeader, fmt.Sprintf("leaves %s without a leader", name)
	case p.Leader != old.Leader:
		return KindLeader, fmt.Sprintf("elects %s leader of %s in epoch %d%s",
			o.name(p.Leader), name, p.LeaderEpoch, o.electionKind(old, p))
	case !slices.Equal(old.Replicas, p.Replicas):
		return KindISR, fmt.Sprintf("sets the replicas of %s to %s", name, o.listInOrder(p.Replicas))
	case left != "" && joined != "":
		return KindISR, fmt.Sprintf("replaces %s with %s in the ISR of %s", left, joined, name)
	case left != "":
		return KindISR, fmt.Sprintf("removes %s from the ISR of %s", left, name)
	case joined != "":
		return KindISR, fmt.Sprintf("adds %s to the ISR of %s", joined, name)
	}
	if dropped := o.list(without(old.ELR, p.ELR)); dropped != "" {
		return KindISR, fmt.Sprintf("removes %s from the ELR of %s", dropped, name)
	}
	return KindISR, ""
}

// electionKind qualifies an election other than a failover within the ISR.
func (o *Observer) electionKind(old, p *image.Partition) string {
	reassigned := len(old.AddingReplicas) > 0 && len(p.AddingReplicas) == 0
	switch {
	case o.options.ElectsByRule:
		return ", by the variant's rule"
	case p.Leader == p.Replicas[0] && slices.Contains(p.ISR, old.Leader):
		return ", as the preferred leader"
	case slices.Contains(old.ISR, p.Leader), reassigned, len(p.Replicas) == 1:
		return ""
	case slices.Contains(old.ELR, p.Leader):
		return ", from the ELR"
	}
	return ", in an unclean election"
}

func (o *Observer) describeISR(p *image.Partition) string {
	text := "ISR: empty"
	if len(p.ISR) > 0 {
		text = "ISR: " + o.list(p.ISR)
	}
	if len(p.ELR) > 0 {
		text += "; ELR: " + o.list(p.ELR)
	}
	return text
}

func (o *Observer) list(ids []kafka.BrokerID) string { return strings.Join(o.names(ids), ", ") }

func (o *Observer) listInOrder(ids []kafka.BrokerID) string {
	var names []string
	for _, id := range ids {
		names = append(names, o.name(id))
	}
	return strings.Join(names, ", ")
}

// without returns the elements of all that are not in some.
func without(all, some []kafka.BrokerID) []kafka.BrokerID {
	return slices.DeleteFunc(slices.Clone(all), func(id kafka.BrokerID) bool {
		return slices.Contains(some, id)
	})
}

// partitionsOf yields an image's partitions in the order of topic name and index.
func partitionsOf(metadata *image.Image) iter.Seq2[kafka.TopicPartition, *image.Partition] {
	return func(yield func(kafka.TopicPartition, *image.Partition) bool) {
		for topic := range metadata.Topics() {
			for index, p := range topic.Partitions() {
				id := kafka.TopicPartition{Topic: topic.ID, Partition: kafka.Partition(index)}
				if p != nil && !yield(id, p) {
					return
				}
			}
		}
	}
}

func partitionName(topic string, index kafka.Partition) string {
	return fmt.Sprintf("%s-%d", topic, index)
}
