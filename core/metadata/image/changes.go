package image

import (
	"maps"
	"slices"

	"odradek/core/kafka"
)

// Changes says what differs between an image and the one before it, so that
// who applies it to logs and connections need not compare everything.
type Changes struct {
	// Topics that were made, removed or altered, in the order of their records.
	Topics []TopicChange
	// Configs are the resources of which a key was set or removed. A topic
	// that was removed with its configuration is among them.
	Configs []Resource
	// Brokers that were registered, removed or altered.
	Brokers []kafka.BrokerID
}

// TopicChange is one topic before and after.
type TopicChange struct {
	// Old is nil for a topic that was made.
	Old *Topic
	// New is nil for a topic that was removed.
	New *Topic
}

// Merge returns the changes between the image before the first step and the one after the
// last. Each step follows the one before it.
func Merge(steps []Changes) Changes {
	if len(steps) == 1 {
		return steps[0]
	}
	var topics keySet[kafka.TopicID]
	first, last := map[kafka.TopicID]*Topic{}, map[kafka.TopicID]*Topic{}
	var configs keySet[Resource]
	var brokers keySet[kafka.BrokerID]
	for _, step := range steps {
		for _, change := range step.Topics {
			id := change.id()
			if _, again := last[id]; !again {
				addKey(&topics, id)
				first[id] = change.Old
			}
			last[id] = change.New
		}
		for _, resource := range step.Configs {
			addKey(&configs, resource)
		}
		for _, broker := range step.Brokers {
			addKey(&brokers, broker)
		}
	}
	merged := Changes{Configs: configs.keys, Brokers: brokers.keys}
	for _, id := range topics.keys {
		if change := (TopicChange{first[id], last[id]}); change.Old != nil || change.New != nil {
			merged.Topics = append(merged.Topics, change)
		}
	}
	return merged
}

// id is the topic's, which is the same before and after.
func (c *TopicChange) id() kafka.TopicID {
	if c.Old != nil {
		return c.Old.ID
	}
	return c.New.ID
}

func (d *Delta) changes(next *Image) Changes {
	changes := Changes{Configs: d.resources.keys, Brokers: d.brokers.keys}
	for _, id := range d.touched.keys {
		change := TopicChange{d.base.TopicByID(id), next.TopicByID(id)}
		if change.Old != nil || change.New != nil {
			changes.Topics = append(changes.Topics, change)
		}
	}
	return changes
}

// keySet is a set that keeps insertion order. It has no methods, for the same reason as tree.Tree.
type keySet[K comparable] struct {
	keys []K
	// known is looked up, never ranged over.
	known map[K]struct{}
}

func addKey[K comparable](n *keySet[K], key K) {
	if _, ok := n.known[key]; ok {
		return
	}
	if n.known == nil {
		n.known = map[K]struct{}{}
	}
	n.known[key] = struct{}{}
	n.keys = append(n.keys, key)
}

func cloneKeys[K comparable](n keySet[K]) keySet[K] {
	return keySet[K]{slices.Clone(n.keys), maps.Clone(n.known)}
}
