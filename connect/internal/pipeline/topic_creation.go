package pipeline

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"odradek/connect"
	"odradek/core/pattern"
)

const (
	topicCreation = "topic.creation."
	defaultGroup  = "default"
)

// NewTopic describes a topic that a source creates. A count of -1 selects the broker's default.
type NewTopic struct {
	Partitions, ReplicationFactor int
	Configs                       map[string]string
}

// topicGroup is a rule for new topics (KIP-158).
type topicGroup struct {
	NewTopic
	include, exclude func(topic string) bool
}

// NewTopic applies the first topic creation group that matches a name.
func (s *Spec) NewTopic(name string) NewTopic {
	for _, g := range s.topicGroups {
		if g.include(name) && !g.exclude(name) {
			return g.NewTopic
		}
	}
	return NewTopic{Partitions: -1, ReplicationFactor: -1}
}

func (p *parser) topicCreation() {
	if !p.common.Bool(topicCreation + "enable") {
		return
	}
	fallback := p.topicGroup(defaultGroup, NewTopic{Partitions: -1, ReplicationFactor: -1})
	fallback.include = func(string) bool { return true }
	fallback.exclude = func(string) bool { return false }
	for _, alias := range p.aliases(topicCreation + "groups") {
		if alias != defaultGroup {
			p.topicGroups = append(p.topicGroups, p.topicGroup(alias, fallback.NewTopic))
		}
	}
	p.topicGroups = append(p.topicGroups, fallback)
}

// topicGroup parses one group. As in Kafka, it inherits the two counts but no topic configs.
func (p *parser) topicGroup(alias string, parent NewTopic) topicGroup {
	settings := []connect.Setting{
		{Name: "partitions", Type: connect.Int, Default: strconv.Itoa(parent.Partitions),
			Doc: "The partitions of new topics, or -1 for the broker's default."},
		{Name: "replication.factor", Type: connect.Short,
			Default: strconv.Itoa(parent.ReplicationFactor),
			Doc:     "The replication factor of new topics, or -1 for the broker's default."},
		{Name: "include", Type: connect.List, Ignored: alias == defaultGroup,
			Doc: "Patterns of the group's topics. The default group has all other topics."},
		{Name: "exclude", Type: connect.List, Ignored: alias == defaultGroup,
			Doc: "Patterns of exceptions. The default group has none."},
		{Prefix: true, Doc: "Settings of new topics, such as cleanup.policy."},
	}
	prefix := topicCreation + alias + "."
	c, _ := p.configure(prefix, settings)
	configs := c.Prefixed("")
	maps.DeleteFunc(configs, func(name, _ string) bool {
		return slices.ContainsFunc(settings, func(s connect.Setting) bool { return s.Name == name })
	})
	return topicGroup{
		NewTopic{p.countOrDefault(prefix, c, "partitions"),
			p.countOrDefault(prefix, c, "replication.factor"), configs},
		p.matcher(prefix, c, "include"), p.matcher(prefix, c, "exclude")}
}

func (p *parser) matcher(prefix string, c connect.Config, setting string) func(string) bool {
	regex, reason := pattern.Compile(strings.Join(c.List(setting), "|"))
	if reason != "" {
		p.report(prefix+setting, "not a list of RE2 regular expressions: "+reason)
	}
	return regex.Matches
}
