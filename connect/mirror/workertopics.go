package mirror

import (
	"context"
	"maps"
	"regexp"
	"slices"
)

// workerTopicName matches the usual names of a Connect worker group's three topics.
var workerTopicName = regexp.MustCompile(`^(.*)(config|offset|status)(?:e?s)?([-_.].*)?$`)

// otherWorkersTopics returns the topics that are not copied because they appear to belong to a
// worker group. They can contain passwords, and workers in the target would run their connectors.
func (l *link) otherWorkersTopics(ctx context.Context) map[string]bool {
	topics := findWorkerTopics(ctx, l.source)
	if l.names.identity {
		maps.Copy(topics, findWorkerTopics(ctx, l.target))
	}
	maps.DeleteFunc(topics, func(topic string, _ bool) bool {
		established := !l.names.identity && l.target.Topics.Has(l.names.target(topic))
		return established || slices.Contains(l.names.literals, topic) || l.names.isInternal(topic)
	})
	return topics
}

// findWorkerTopics returns the sets of three compacted topics whose names differ only in the words
// config, offset and status. A topic that cannot be described counts as compacted.
func findWorkerTopics(ctx context.Context, c *cluster) map[string]bool {
	type affixes struct{ prefix, suffix string }
	sets := map[affixes]map[string]string{} // the topic for each word
	for _, topic := range c.Topics.Names() {
		if match := workerTopicName.FindStringSubmatch(topic); match != nil {
			key := affixes{match[1], match[3]}
			if sets[key] == nil {
				sets[key] = map[string]string{}
			}
			sets[key][match[2]] = topic
		}
	}
	found := map[string]bool{}
	for _, set := range sets {
		if len(set) < 3 || len(c.Topics[set["config"]].Partitions) != 1 {
			continue
		}
		topics, compacted := slices.Collect(maps.Values(set)), true
		for _, settings := range c.Describe(ctx, topics, "cleanup.policy") {
			compacted = compacted && (settings.Err != nil || settings.All["cleanup.policy"] == "compact")
		}
		if compacted {
			for _, topic := range topics {
				found[topic] = true
			}
		}
	}
	return found
}
