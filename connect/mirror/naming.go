package mirror

import (
	"hash/crc32"
	"regexp"
	"slices"
	"strings"

	"odradek/connect"
)

// patterns are regular expressions that match whole names.
type patterns []*regexp.Regexp

func compilePatterns(list []string) (compiled patterns, _ error) {
	for _, text := range list {
		pattern, err := regexp.Compile("^(?:" + text + ")$")
		if err != nil {
			return nil, err
		}
		compiled = append(compiled, pattern)
	}
	return compiled, nil
}

func patternsOf(c connect.Config, setting string) patterns {
	compiled, _ := compilePatterns(c.List(setting)) // validate has checked the patterns
	return compiled
}

func (p patterns) match(name string) bool {
	return slices.ContainsFunc(p, func(r *regexp.Regexp) bool { return r.MatchString(name) })
}

// naming selects source topics and names their mirrors.
type naming struct {
	sourceAlias, targetAlias     string
	separator, internalSeparator string
	identity                     bool
	// prefixHeartbeats exempts heartbeatTopic from identity naming, as MirrorMaker does.
	prefixHeartbeats bool
	// sameCluster is set if both aliases stand for one cluster.
	sameCluster      bool
	include, exclude patterns
	// literals are the entries of include that are plain names.
	literals      []string
	allHeartbeats bool
	isWorkerTopic func(string) bool
	// otherWorkers is the latest result of link.otherWorkersTopics.
	otherWorkers map[string]bool
	// targetState is the latest result of link.targetStateTopics.
	targetState map[string]string
}

// keepsNames reports whether a config has identity naming. Before MirrorMaker had a policy for it,
// people used an empty prefix.
func keepsNames(c connect.Config) bool {
	return c.String("replication.policy.class") != defaultPolicy ||
		c.String("source.cluster.alias")+c.String("replication.policy.separator") == ""
}

func newNaming(task *connect.Task) naming {
	c := task.Config
	n := naming{
		sourceAlias:       c.String("source.cluster.alias"),
		targetAlias:       c.String("target.cluster.alias"),
		separator:         c.String("replication.policy.separator"),
		internalSeparator: ".",
		identity:          keepsNames(c),
		include:           patternsOf(c, "topics"),
		exclude:           patternsOf(c, "topics.exclude"),
		allHeartbeats:     c.Bool("heartbeats.replication.enabled"),
		isWorkerTopic:     task.IsInternalTopic,
	}
	n.prefixHeartbeats = n.sourceAlias != "" && n.separator != ""
	if c.Bool("replication.policy.internal.topic.separator.enabled") {
		n.internalSeparator = n.separator
	}
	for _, entry := range c.List("topics") {
		for name := range strings.SplitSeq(strings.ReplaceAll(entry, `\.`, "."), "|") {
			name = strings.Trim(name, "^$()")
			if topicCharacters.MatchString(name) && n.include.match(name) {
				n.literals = append(n.literals, name)
			}
		}
	}
	return n
}

func (n *naming) target(topic string) string {
	if n.identity && (topic != heartbeatTopic || !n.prefixHeartbeats) {
		return topic
	}
	return n.sourceAlias + n.separator + topic
}

func (n *naming) targets(topics []string) (names []string) {
	for _, topic := range topics {
		names = append(names, n.target(topic))
	}
	return names
}

func (n *naming) checkpointSuffix() string {
	return n.internalSeparator + "checkpoints" + n.internalSeparator + "internal"
}

func (n *naming) selects(topic string) bool {
	return (n.include.match(topic) || n.allHeartbeats && n.isHeartbeats(topic)) &&
		n.rejects(topic) == ""
}

// rejects returns the reason why a topic is not copied even if topics matches it, or "".
func (n *naming) rejects(topic string) string {
	switch {
	case n.isInternal(topic) || n.isInternal(n.target(topic)):
		return "it is an internal topic of brokers, workers or mirrors"
	case n.exclude.match(topic):
		return "it matches topics.exclude"
	case n.otherWorkers[topic]:
		return "it appears to store the state of Connect workers; to copy it, add its name to topics"
	case n.targetState[topic] != "":
		return n.targetState[topic]
	case n.isCycle(topic):
		return "its prefix shows that it came from the target cluster; to copy it back, use a " +
			"connector with only this topic and another target.cluster.alias"
	}
	return ""
}

// isInternal extends ReplicationPolicy.isInternalTopic of Kafka 4.3 to the workers' topics.
func (n *naming) isInternal(topic string) bool {
	return strings.HasPrefix(topic, "__") || strings.HasPrefix(topic, ".") ||
		strings.HasPrefix(topic, "mm2") && (strings.HasSuffix(topic, ".internal") ||
			strings.HasSuffix(topic, n.internalSeparator+"internal")) ||
		strings.HasSuffix(topic, n.checkpointSuffix()) || n.isWorkerTopic(topic)
}

func (n *naming) isHeartbeats(topic string) bool {
	return topic == heartbeatTopic ||
		n.separator != "" && strings.HasSuffix(topic, n.separator+heartbeatTopic)
}

// isCycle reports whether a topic's prefixes show that it came from the target cluster. With
// identity naming, a routeFilter detects cycles for each record.
func (n *naming) isCycle(topic string) bool {
	if n.identity {
		return n.prefixHeartbeats && topic == n.targetAlias+n.separator+heartbeatTopic
	}
	parts := strings.Split(topic, n.separator)
	return slices.ContainsFunc(parts[:len(parts)-1], func(alias string) bool {
		return alias == n.targetAlias || n.sameCluster && alias == n.sourceAlias
	})
}

// owns reports whether a partition or group belongs to task. The result does not depend on which
// other partitions or groups exist, so tasks agree even if their metadata differs.
func owns(task *connect.Task, name string, partition int32) bool {
	hash := uint64(crc32.ChecksumIEEE([]byte(name))) + uint64(partition)
	return hash%uint64(task.Count) == uint64(task.Index)
}
