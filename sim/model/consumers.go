package model

import (
	"cmp"
	"slices"

	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/order"
)

// Consumers is the membership and assignment state of a consumer-protocol group (KIP-848).
type Consumers struct {
	// Epoch is the group epoch. AssignmentEpoch is the epoch of the members' target assignment.
	Epoch, AssignmentEpoch int32
	// Members is sorted by ID.
	Members []*Consumer
	// Topics holds the subscribed topics as of Epoch.
	Topics []TopicSize
	// AssignedFrom and AssignedUntil bound the broker's wall-clock time when the target assignment was
	// computed. They are 0 before the first assignment.
	AssignedFrom, AssignedUntil kafka.Timestamp
	// Waits is set if the assignment interval has not elapsed, so the next heartbeat must keep the
	// current target assignment. It is used only if the bounds on the broker's clock do not determine
	// whether the interval has elapsed.
	Waits bool
	// Silenced is set if the group's last change was the removal of a member that timed out. Kafka may
	// have removed further timed-out members at the same time, without bumping the epoch again.
	Silenced bool
}

// TopicSize is the ID and partition count of an existing topic.
type TopicSize struct {
	ID         kafka.TopicID
	Partitions int
}

// ConsumerState is a member's reconciliation state.
type ConsumerState string

// The states of a member.
const (
	// Reached means that the member owns all partitions of its target assignment.
	Reached ConsumerState = ""
	// Revoking means that the member has yet to acknowledge a revocation. It keeps its epoch until
	// then.
	Revoking ConsumerState = "revoking"
	// Waiting means that other members have yet to release some partitions of the member's target
	// assignment.
	Waiting ConsumerState = "waiting"
)

// Consumer is a member of a group of the consumer protocol.
type Consumer struct {
	ID                             string
	InstanceID, RackID, AssignorID *string
	ClientID, Host                 string
	RebalanceMillis                int32
	// Topics holds the subscribed topic names, sorted and without duplicates.
	Topics []string
	// Epoch is the member epoch, and PreviousEpoch its value before the last reconciliation step.
	Epoch, PreviousEpoch int32
	State                ConsumerState
	// Has holds the assigned partitions, and GivesUp the partitions pending revocation.
	Has, GivesUp []Held
	// Target is the member's target assignment.
	Target []Part
	// Until is the earliest time at which the session can expire.
	Until kafka.Instant
	// RevokeUntil is the earliest time at which the member can be removed for not completing the
	// revocation begun at RevokeEpoch.
	RevokeUntil kafka.Instant
	RevokeEpoch int32
}

// Part identifies a partition by topic ID.
type Part struct {
	Topic     kafka.TopicID
	Partition int32
}

// Held is a partition and the epoch at which it was assigned to a member.
type Held struct {
	Part  Part
	Epoch int32
}

// member returns the member with the given ID, or nil.
func (c *Consumers) member(id string) *Consumer {
	at := slices.IndexFunc(c.Members, func(m *Consumer) bool { return m.ID == id })
	if at < 0 {
		return nil
	}
	return c.Members[at]
}

// instance returns the static member with the given instance ID, or nil.
func (c *Consumers) instance(id string) *Consumer {
	at := slices.IndexFunc(c.Members,
		func(m *Consumer) bool { return m.InstanceID != nil && *m.InstanceID == id })
	if at < 0 {
		return nil
	}
	return c.Members[at]
}

func (c *Consumers) add(m *Consumer) {
	c.Members = append(c.Members, m)
	slices.SortFunc(c.Members, func(a, b *Consumer) int { return cmp.Compare(a.ID, b.ID) })
}

// state returns Kafka's name for the group's state.
func (c *Consumers) state() string {
	switch {
	case len(c.Members) == 0:
		return "Empty"
	case c.Epoch > c.AssignmentEpoch:
		return "Assigning"
	case slices.ContainsFunc(c.Members, func(m *Consumer) bool { return !m.isReconciled(c) }):
		return "Reconciling"
	}
	return "Stable"
}

// isReconciled reports whether a member is fully reconciled with the current target.
func (m *Consumer) isReconciled(c *Consumers) bool {
	return m.State == Reached && m.Epoch == c.AssignmentEpoch
}

// subscribesTo reports whether any member subscribes to a topic.
func (c *Consumers) subscribesTo(topic string) bool {
	return slices.ContainsFunc(c.Members,
		func(m *Consumer) bool { return slices.Contains(m.Topics, topic) })
}

// learnTopic fills in a topic ID that was unknown when the group subscribed to the topic.
func (c *Consumers) learnTopic(t *Topic) {
	if c == nil || !c.subscribesTo(t.Name) {
		return
	}
	at := slices.Index(c.Topics, TopicSize{Partitions: len(t.Partitions)})
	if at < 0 {
		return
	}
	c.Topics[at].ID = t.ID
	order.Sort(c.Topics, func(a, b TopicSize) int { return a.ID.Compare(b.ID) })
}

// topicsOf returns the existing topics with the given names, sorted by ID.
func (k *Kafka) topicsOf(names []string) []TopicSize {
	var all []TopicSize
	for _, t := range k.Topics {
		if slices.Contains(names, t.Name) {
			all = append(all, TopicSize{t.ID, len(t.Partitions)})
		}
	}
	order.Sort(all, func(a, b TopicSize) int { return a.ID.Compare(b.ID) })
	return all
}

// allTopics returns the existing topics that any member subscribes to.
func (k *Kafka) allTopics(c *Consumers) []TopicSize {
	var names []string
	for _, m := range c.Members {
		names = append(names, m.Topics...)
	}
	return k.topicsOf(names)
}

// removeConsumers removes members and bumps the group epoch.
func (k *Kafka) removeConsumers(c *Consumers, ids ...string) {
	c.Members = slices.DeleteFunc(c.Members,
		func(m *Consumer) bool { return slices.Contains(ids, m.ID) })
	c.Epoch++
	if len(c.Members) == 0 {
		c.AssignmentEpoch, c.AssignedFrom, c.AssignedUntil = c.Epoch, 0, 0
	}
	c.Topics, c.Silenced = k.allTopics(c), false
}

// restarted resets the timeouts after a broker restart. All other state is persistent.
func (c *Consumers) restarted(k *Kafka, group string, at kafka.Instant) {
	c.Waits, c.Silenced = false, false
	for _, m := range c.Members {
		m.Until = after(at, k.groupNumber(group, config.GroupSessionTimeoutMs))
		m.RevokeUntil, m.RevokeEpoch = after(at, m.RebalanceMillis), m.Epoch
	}
}
