package image

import (
	"maps"
	"slices"

	"odradek/core/kafka"
)

// Changes lists the differences between an image and its predecessor, so that the broker can update
// its logs and connections without comparing the images.
type Changes struct {
	// Topics lists the topics that were created, deleted or changed, in record order.
	Topics []TopicChange
	// Configs lists the resources for which a key was set or removed, including deleted topics that
	// had configs.
	Configs []Resource
	// Brokers lists the brokers that were registered, unregistered or changed.
	Brokers []kafka.BrokerID
}

// TopicChange holds the old and new state of one topic.
type TopicChange struct {
	// Old is nil if the topic was created.
	Old *Topic
	// New is nil if the topic was deleted.
	New *Topic
}

// Merge combines the changes of consecutive deltas into one.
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
			if _, seen := last[id]; !seen {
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

// id returns the topic ID, which Old and New share.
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

// keySet is a set that keeps insertion order. Its operations are functions, because the methods of
// a generic type would be compiled again in every package that uses an image.
type keySet[K comparable] struct {
	keys  []K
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
