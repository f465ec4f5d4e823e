package consumer

import (
	"cmp"

	"odradek/core/coordinator/group/internal/metadatahash"
	"odradek/core/coordinator/group/internal/namelist"
	"odradek/core/coordinator/group/record"
	"odradek/core/kafka"
	"odradek/core/order"
)

// refresh records the version of the topic metadata that the group epoch reflects.
type refresh struct {
	// seen is set once the subscribed topics have been checked for changes. version is the
	// Topics.Version at the last check.
	seen    bool
	version int64
	// epoch is the group epoch that the last check resulted in. If the group's actual epoch is lower,
	// the record with the new epoch was not written, and the check must be repeated.
	epoch kafka.MemberEpoch
}

// due reports whether the topics may have changed since the last check.
func (r *refresh) due(g *Group, topics Topics) bool {
	if g.extra.partitionMetadata != nil {
		return true // the check deletes this record, so its write has failed or it has not run
	}
	return !r.seen || r.version != topics.Version() || g.epoch < r.epoch
}

// logRebalance logs why the step raises the group epoch.
func (s *step) logRebalance(cause string) {
	s.log().Info("group rebalance started", "group", s.g.id, "epoch", s.g.epoch+1, "cause", cause,
		"client_id", s.Client.ID)
}

// changeSubscription raises the group epoch if bump is set or the metadata hash of the subscribed
// topics has changed. It returns the group epoch after the step.
func (s *step) changeSubscription(bump bool, known, updated *member) kafka.MemberEpoch {
	change := s.g.subscriptionChange()
	change.removed.Add(known.SubscribedTopicNames, 1)
	change.added.Add(updated.SubscribedTopicNames, 1)
	if old := known.regex(); old != "" && old != updated.regex() && s.g.countRegex(old) == 1 {
		change.regex(s.g.resolved(old), -1)
	}
	hash := change.hash(s.Call)
	epoch := s.g.epoch
	if bump || hash != s.g.metadataHash {
		epoch++
		if known.epoch == 0 {
			s.logRebalance("member joined")
		} else {
			s.logRebalance("subscription or topic metadata changed")
		}
		s.write(s.g.epochRecord(epoch, hash))
	}
	s.g.refresh = refresh{true, s.Topics.Version(), epoch}
	if s.g.extra.partitionMetadata != nil {
		s.write(&record.ConsumerGroupPartitionMetadata{GroupID: s.g.id})
	}
	return epoch
}

// epochRecord returns the record for a group epoch.
func (g *Group) epochRecord(epoch kafka.MemberEpoch, hash int64) record.Record {
	return &record.ConsumerGroupMetadata{GroupID: g.id,
		Value: &record.ConsumerGroupMetadataValue{Epoch: epoch, MetadataHash: hash}}
}

// change holds a step's deltas to the group's subscription counts.
type change struct {
	g *Group
	// removed and added hold the lists of the members that change. hash merges them into names.
	removed, added namelist.Pool
	names          *order.Map[string, nameCount]
}

func (g *Group) subscriptionChange() *change {
	return &change{g: g, names: order.NewMap[string, nameCount](cmp.Compare[string])}
}

// lists adds delta for each topic of the given lists.
func (c *change) lists(call *Call, lists [][]string, delta int) {
	for _, list := range lists {
		for _, name := range list {
			c.add(name, nameCount{lists: delta})
		}
		call.Pace.Work(len(list))
	}
}

// regex adds delta for each topic of a resolved regular expression.
func (c *change) regex(resolved *record.ConsumerGroupRegularExpressionValue, delta int) {
	if resolved == nil {
		return
	}
	for _, name := range resolved.Topics {
		c.add(name, nameCount{regexes: delta})
	}
}

func (c *change) add(name string, delta nameCount) {
	count, _ := c.names.Get(name)
	count.lists += delta.lists
	count.regexes += delta.regexes
	c.names.Put(name, count)
}

// hash returns the metadata hash of the subscribed topics after the step. Call it once.
func (c *change) hash(call *Call) int64 {
	leaving, entering := c.g.counts.lists.Diff(&c.removed, &c.added)
	c.lists(call, leaving, -1)
	c.lists(call, entering, 1)
	if c.names.Len() > 0 {
		return c.computeHash(call)
	}
	counts, version := &c.g.counts, call.Topics.Version()
	if counts.hash == nil || counts.hash.version != version {
		counts.hash = &namesHash{version, c.computeHash(call)}
	}
	return counts.hash.value
}

func (c *change) computeHash(call *Call) int64 {
	var hashes []int64
	include := func(name string) {
		call.Pace.Work(1)
		if id, found := call.Topics.TopicID(name); found {
			hashes = append(hashes, call.Hashes.Of(call.Topics, id, name))
		}
	}
	// Merge the group's subscription counts with this step's deltas. Both are sorted by topic name.
	pending := c.sortedNames()
	for name, count := range c.g.counts.names.Entries() {
		for len(pending) > 0 && pending[0] < name {
			if c.isNew(pending[0]) {
				include(pending[0])
			}
			pending = pending[1:]
		}
		delta, changed := c.names.Get(name)
		if changed {
			pending = pending[1:]
		}
		if count.lists+delta.lists > 0 || count.regexes+delta.regexes > 0 {
			include(name)
		}
	}
	for _, name := range pending {
		if c.isNew(name) {
			include(name)
		}
	}
	return metadatahash.Group(hashes)
}

// isNew reports whether a previously unsubscribed topic gains a subscriber.
func (c *change) isNew(name string) bool {
	count, _ := c.names.Get(name)
	return count.lists > 0 || count.regexes > 0
}

func (c *change) sortedNames() []string {
	names := make([]string, 0, c.names.Len())
	for name := range c.names.Entries() {
		names = append(names, name)
	}
	return names
}
