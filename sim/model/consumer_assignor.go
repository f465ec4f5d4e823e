package model

import (
	"cmp"
	"slices"
	"strings"

	"odradek/core/kafka"
	"odradek/core/order"
)

// This file computes the target assignment of a consumer-protocol group. Where Kafka depends on
// hash table order, the model uses ID order.

// unassigned marks a partition without an owner in assignmentBuilder.owner.
const unassigned = -1

// assignmentBuilder is an assignment being computed. owner[i] is the index of the member that gets
// parts[i].
type assignmentBuilder struct {
	members []*Consumer
	// subscriptions holds each member's subscribed topics.
	subscriptions [][]TopicSize
	// topics holds all subscribed topics, and parts their partitions in order.
	topics []TopicSize
	parts  []Part
	owner  []int
}

// assignor returns the assignor that most members request, breaking ties by name. The default is
// the broker's first assignor.
func (k *Kafka) assignor(c *Consumers) string {
	names := strings.Split(k.Broker.value("group.consumer.assignors"), ",")
	best, most := strings.TrimSpace(names[0]), 0
	slices.Sort(names)
	for _, name := range names {
		count := 0
		for _, m := range c.Members {
			if m.AssignorID != nil && *m.AssignorID == strings.TrimSpace(name) {
				count++
			}
		}
		if count > most {
			best, most = strings.TrimSpace(name), count
		}
	}
	return best
}

// assign gives every member its new target.
func (k *Kafka) assign(c *Consumers, x *Exchange) {
	d := assignmentBuilder{members: c.Members, topics: k.allTopics(c)}
	for _, m := range c.Members {
		d.subscriptions = append(d.subscriptions, k.topicsOf(m.Topics))
	}
	for _, t := range d.topics {
		for p := range t.Partitions {
			d.parts = append(d.parts, Part{t.ID, int32(p)})
			d.owner = append(d.owner, unassigned)
		}
	}
	if k.assignor(c) == "range" {
		d.assignRange()
	} else {
		d.assignUniform()
	}
	for i, m := range c.Members {
		m.Target = nil
		for at, part := range d.parts {
			if d.owner[at] == i {
				m.Target = append(m.Target, part)
			}
		}
	}
	c.AssignmentEpoch, c.AssignedFrom, c.AssignedUntil = c.Epoch, x.WallFrom, x.WallUntil
}

// subscribes reports whether a member subscribes to a topic.
func (ab *assignmentBuilder) subscribes(member int, topic kafka.TopicID) bool {
	return slices.ContainsFunc(ab.subscriptions[member],
		func(t TopicSize) bool { return t.ID == topic })
}

// subscribers returns the members that subscribe to a topic.
func (ab *assignmentBuilder) subscribers(topic kafka.TopicID) []int {
	var all []int
	for i := range ab.members {
		if ab.subscribes(i, topic) {
			all = append(all, i)
		}
	}
	return all
}

// count returns the number of partitions assigned to a member.
func (ab *assignmentBuilder) count(member int) int {
	count := 0
	for _, owner := range ab.owner {
		if owner == member {
			count++
		}
	}
	return count
}

// assignRange splits each topic into one range per subscriber, with the larger ranges first. Static
// members come first, ordered by instance ID.
func (ab *assignmentBuilder) assignRange() {
	for _, t := range ab.topics {
		readers := ab.subscribers(t.ID)
		slices.SortStableFunc(readers, func(a, b int) int {
			x, y := ab.members[a].InstanceID, ab.members[b].InstanceID
			switch {
			case x != nil && y != nil:
				return cmp.Compare(*x, *y)
			case x != nil:
				return -1
			case y != nil:
				return 1
			}
			return 0
		})
		for at, part := range ab.parts {
			if part.Topic != t.ID {
				continue
			}
			size, larger := t.Partitions/len(readers), t.Partitions%len(readers)
			range0 := int(part.Partition) / (size + 1)
			if range0 >= larger {
				range0 = larger + (int(part.Partition)-larger*(size+1))/size
			}
			ab.owner[at] = readers[range0]
		}
	}
}

// assignUniform balances the partition counts while preserving existing targets where possible.
func (ab *assignmentBuilder) assignUniform() {
	for i, m := range ab.members {
		for at, part := range ab.parts {
			if ab.owner[at] == unassigned && ab.subscribes(i, part.Topic) &&
				slices.Contains(m.Target, part) {
				ab.owner[at] = i
			}
		}
	}
	for i := range ab.members {
		if !slices.Equal(ab.subscriptions[i], ab.subscriptions[0]) {
			ab.assignHeterogeneous()
			return
		}
	}
	ab.assignHomogeneous()
}

// assignHomogeneous balances identical subscriptions to within one partition. Members that already
// exceed the minimum get the extra partitions first. A member over its quota loses its last
// partitions.
func (ab *assignmentBuilder) assignHomogeneous() {
	size, larger := len(ab.parts)/len(ab.members), len(ab.parts)%len(ab.members)
	quota := slices.Repeat([]int{size}, len(ab.members))
	for _, hasMore := range []bool{true, false} {
		for i := range ab.members {
			if larger > 0 && quota[i] == size && (!hasMore || ab.count(i) > size) {
				quota[i]++
				larger--
			}
		}
	}
	for at := len(ab.parts) - 1; at >= 0; at-- {
		if owner := ab.owner[at]; owner != unassigned && ab.count(owner) > quota[owner] {
			ab.owner[at] = unassigned
		}
	}
	for at := range ab.parts {
		for i := 0; ab.owner[at] == unassigned; i++ {
			if ab.count(i) < quota[i] {
				ab.owner[at] = i
			}
		}
	}
}

// assignHeterogeneous balances differing subscriptions, starting with the topics that have the most
// partitions per subscriber. It gives unassigned partitions to the least loaded subscriber. Then it
// moves partitions from the most to the least loaded while that improves the balance.
func (ab *assignmentBuilder) assignHeterogeneous() {
	topics := slices.Clone(ab.topics)
	order.SortStable(topics, func(a, b TopicSize) int {
		ofA, ofB := len(ab.subscribers(a.ID)), len(ab.subscribers(b.ID))
		return cmp.Or(cmp.Compare(b.Partitions*ofA, a.Partitions*ofB), cmp.Compare(ofA, ofB))
	})
	for _, t := range topics {
		for at, part := range ab.parts {
			if part.Topic == t.ID && ab.owner[at] == unassigned {
				ab.owner[at] = ab.leastLoaded(t.ID)
			}
		}
	}
	const roundsMax = 16
	for moved, round := true, 0; moved && round < roundsMax; round++ {
		moved = false
		for _, t := range topics {
			moved = ab.balance(t.ID) || moved
		}
	}
}

// leastLoaded returns the first of a topic's subscribers with the fewest partitions.
func (ab *assignmentBuilder) leastLoaded(topic kafka.TopicID) int {
	return slices.MinFunc(ab.subscribers(topic), func(a, b int) int {
		return cmp.Compare(ab.count(a), ab.count(b))
	})
}

// balance moves a topic's partitions from the most loaded member to the least loaded while that
// improves the balance. It moves the highest-numbered partition first, and if several members have
// the highest load, it takes the partition from the last of them.
func (ab *assignmentBuilder) balance(topic kafka.TopicID) (moved bool) {
	for {
		from := unassigned
		for at, part := range ab.parts {
			if owner := ab.owner[at]; part.Topic == topic && (from == unassigned ||
				ab.count(owner) > ab.count(ab.owner[from]) ||
				ab.count(owner) == ab.count(ab.owner[from]) && owner >= ab.owner[from]) {
				from = at
			}
		}
		to := ab.leastLoaded(topic)
		if from == unassigned || ab.count(ab.owner[from])-ab.count(to) <= 1 {
			return moved
		}
		ab.owner[from], moved = to, true
	}
}
