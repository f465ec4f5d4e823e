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
	sourceAlias, targetAlias, separator string
	identity                            bool
	// sameCluster is set if both aliases stand for one cluster.
	sameCluster      bool
	include, exclude patterns
}

func newNaming(c connect.Config) naming {
	return naming{
		sourceAlias: c.String("source.cluster.alias"),
		targetAlias: c.String("target.cluster.alias"),
		separator:   c.String("replication.policy.separator"),
		identity:    c.String("replication.policy.class") == identityPolicy,
		include:     patternsOf(c, "topics"),
		exclude:     patternsOf(c, "topics.exclude"),
	}
}

func (n naming) target(topic string) string {
	if n.identity {
		return topic
	}
	return n.sourceAlias + n.separator + topic
}

func (n naming) checkpointSuffix() string {
	return n.separator + "checkpoints" + n.separator + "internal"
}

func (n naming) selects(topic string) bool {
	internal := topic == mapTopic || strings.HasPrefix(topic, "__") ||
		strings.HasSuffix(topic, n.checkpointSuffix())
	return !internal && n.include.match(topic) && !n.exclude.match(topic) && !n.isCycle(topic)
}

// isCycle reports whether a topic's prefixes show that it came from the target cluster. With
// identity naming, topics have no prefixes, and cycles are detected per record through
// originHeader.
func (n naming) isCycle(topic string) bool {
	parts := strings.Split(topic, n.separator)
	return !n.identity && slices.ContainsFunc(parts[:len(parts)-1], func(alias string) bool {
		return alias == n.targetAlias || n.sameCluster && alias == n.sourceAlias
	})
}

// owns reports whether a partition or group belongs to task. The result does not depend on which
// other partitions or groups exist, so tasks agree even if their metadata differs.
func owns(task *connect.Task, name string, partition int32) bool {
	hash := uint64(crc32.ChecksumIEEE([]byte(name))) + uint64(partition)
	return hash%uint64(task.Count) == uint64(task.Index)
}
