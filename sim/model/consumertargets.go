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

// unassigned is the owner of a partition that has none yet.
const unassigned = -1

// division is an assignment being computed. owner[i] is the index of the member that gets parts[i].
type division struct {
	members []*Consumer
	// wants holds each member's subscribed topics.
	wants [][]TopicSize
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
	d := division{members: c.Members, topics: k.allTopics(c)}
	for _, m := range c.Members {
		d.wants = append(d.wants, k.topicsOf(m.Topics))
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

// reads reports whether a member subscribes to a topic.
func (d *division) reads(member int, topic kafka.TopicID) bool {
	return slices.ContainsFunc(d.wants[member], func(t TopicSize) bool { return t.ID == topic })
}

// readers returns the members that subscribe to a topic.
func (d *division) readers(topic kafka.TopicID) []int {
	var all []int
	for i := range d.members {
		if d.reads(i, topic) {
			all = append(all, i)
		}
	}
	return all
}

// count returns the number of partitions assigned to a member.
func (d *division) count(member int) int {
	count := 0
	for _, owner := range d.owner {
		if owner == member {
			count++
		}
	}
	return count
}

// assignRange splits each topic into one range per subscriber, with the larger ranges first. Static
// members come first, ordered by instance ID.
func (d *division) assignRange() {
	for _, t := range d.topics {
		readers := d.readers(t.ID)
		slices.SortStableFunc(readers, func(a, b int) int {
			x, y := d.members[a].InstanceID, d.members[b].InstanceID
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
		for at, part := range d.parts {
			if part.Topic != t.ID {
				continue
			}
			size, larger := t.Partitions/len(readers), t.Partitions%len(readers)
			range0 := int(part.Partition) / (size + 1)
			if range0 >= larger {
				range0 = larger + (int(part.Partition)-larger*(size+1))/size
			}
			d.owner[at] = readers[range0]
		}
	}
}

// assignUniform balances the partition counts while preserving existing targets where possible.
func (d *division) assignUniform() {
	for i, m := range d.members {
		for at, part := range d.parts {
			if d.owner[at] == unassigned && d.reads(i, part.Topic) && slices.Contains(m.Target, part) {
				d.owner[at] = i
			}
		}
	}
	for i := range d.members {
		if !slices.Equal(d.wants[i], d.wants[0]) {
			d.assignHeterogeneous()
			return
		}
	}
	d.assignHomogeneous()
}

// assignHomogeneous balances identical subscriptions to within one partition. Members that already
// exceed the minimum get the extra partitions first. A member over its quota loses its last
// partitions.
func (d *division) assignHomogeneous() {
	size, larger := len(d.parts)/len(d.members), len(d.parts)%len(d.members)
	quota := slices.Repeat([]int{size}, len(d.members))
	for _, hasMore := range []bool{true, false} {
		for i := range d.members {
			if larger > 0 && quota[i] == size && (!hasMore || d.count(i) > size) {
				quota[i]++
				larger--
			}
		}
	}
	for at := len(d.parts) - 1; at >= 0; at-- {
		if owner := d.owner[at]; owner != unassigned && d.count(owner) > quota[owner] {
			d.owner[at] = unassigned
		}
	}
	for at := range d.parts {
		for i := 0; d.owner[at] == unassigned; i++ {
			if d.count(i) < quota[i] {
				d.owner[at] = i
			}
		}
	}
}

// assignHeterogeneous balances differing subscriptions, starting with the topics that have the most
// partitions per subscriber. It gives unassigned partitions to the least loaded subscriber. Then it
// moves partitions from the most to the least loaded while that improves the balance.
func (d *division) assignHeterogeneous() {
	topics := slices.Clone(d.topics)
	order.SortStable(topics, func(a, b TopicSize) int {
		ofA, ofB := len(d.readers(a.ID)), len(d.readers(b.ID))
		return cmp.Or(cmp.Compare(b.Partitions*ofA, a.Partitions*ofB), cmp.Compare(ofA, ofB))
	})
	for _, t := range topics {
		for at, part := range d.parts {
			if part.Topic == t.ID && d.owner[at] == unassigned {
				d.owner[at] = d.leastLoaded(t.ID)
			}
		}
	}
	const roundsMax = 16
	for moved, round := true, 0; moved && round < roundsMax; round++ {
		moved = false
		for _, t := range topics {
			moved = d.balance(t.ID) || moved
		}
	}
}

// leastLoaded returns the first of a topic's subscribers with the fewest partitions.
func (d *division) leastLoaded(topic kafka.TopicID) int {
	return slices.MinFunc(d.readers(topic), func(a, b int) int {
		return cmp.Compare(d.count(a), d.count(b))
	})
}

// balance moves a topic's partitions while that improves the balance. Each move takes the last
// partition of the last of the most loaded members.
func (d *division) balance(topic kafka.TopicID) (moved bool) {
	for {
		from := unassigned
		for at, part := range d.parts {
			if owner := d.owner[at]; part.Topic == topic && (from == unassigned ||
				d.count(owner) > d.count(d.owner[from]) ||
				d.count(owner) == d.count(d.owner[from]) && owner >= d.owner[from]) {
				from = at
			}
		}
		to := d.leastLoaded(topic)
		if from == unassigned || d.count(d.owner[from])-d.count(to) <= 1 {
			return moved
		}
		d.owner[from], moved = to, true
	}
}
