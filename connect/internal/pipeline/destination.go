package pipeline

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"odradek/core/pattern"
)

// By convention, these settings of sources and routers determine the names of topics.
var (
	topicSettings  = []string{"topic", "kafka.topic"}
	prefixSettings = []string{"topic.prefix", "database.server.name"}
	mirrorSettings = []string{"source.cluster.alias", "replication.policy.class"}
	routerSettings = []string{"replacement", "topic.format", "topic.replacement",
		"route.topic.replacement", "regex", "topic.regex", "route.topic.regex", "route.by.field",
		"timestamp.format", "field"}
	predicateArguments = []string{"name", "pattern"}
)

// Destination returns a digest of a source's plugin and of the settings that name its topics. The
// digest is stored, so the result for a given configuration must not change.
func (s *Spec) Destination() string {
	parts := s.valuesOf(slices.Concat(topicSettings, prefixSettings, mirrorSettings))
	for _, step := range s.New().steps {
		if !reroutes(step) {
			continue
		}
		parts = slices.Concat(parts, step.describe(routerSettings),
			step.predicate.describe(predicateArguments), []string{strconv.FormatBool(step.negate)})
	}
	sum := sha256.Sum256(fmt.Appendf(nil, "%q %q", s.Plugin.Name, parts))
	return fmt.Sprintf("%x", sum[:8])
}

// MayUse returns false if the settings rule out that a sink reads the topic, or a source writes it.
func (s *Spec) MayUse(topic string) bool {
	if s.Plugin.OpenSink != nil {
		regex, _ := pattern.Compile(s.TopicsRegex) // Parse has checked it
		return slices.Contains(s.Topics, topic) || regex.Matches(topic)
	}
	topics, prefixes := s.valuesOf(topicSettings), s.valuesOf(prefixSettings)
	// The topic of Debezium's heartbeats ends with the prefix.
	affixed := func(p string) bool {
		return strings.HasPrefix(topic, p) || strings.HasSuffix(topic, "."+p)
	}
	return len(topics)+len(prefixes) == 0 || slices.Contains(topics, topic) ||
		slices.ContainsFunc(prefixes, affixed) || s.Reroutes()
}

// NamesTopic reports whether a source's settings show that it writes the topic.
func (s *Spec) NamesTopic(topic string) bool {
	prefixed := func(prefix string) bool { return strings.HasPrefix(topic, prefix+".") }
	named := slices.Contains(s.valuesOf(topicSettings), topic) ||
		slices.ContainsFunc(s.valuesOf(prefixSettings), prefixed)
	return named && !s.Reroutes()
}

// valuesOf returns the non-empty values of those settings that the plugin implements.
func (s *Spec) valuesOf(names []string) (values []string) {
	for _, name := range names {
		setting, _ := declaration(s.Plugin.Settings, name)
		if setting.Name == name && !setting.Ignored && s.Config.String(name) != "" {
			values = append(values, strings.TrimSpace(s.Config.String(name)))
		}
	}
	return slices.Compact(values)
}

// Verbatim reports whether keys and values that are bytes pass through the pipeline unchanged.
func (s *Spec) Verbatim() bool {
	converts := func(setting string) bool {
		return !strings.Contains(s.Common.String(setting), "ByteArray")
	}
	return len(s.New().steps) == 0 && !slices.ContainsFunc(converterSettings, converts)
}

// Reroutes reports whether the connector has a routing transform.
func (s *Spec) Reroutes() bool { return slices.ContainsFunc(s.New().steps, reroutes) }

// ChecksOutput reports whether a source checks its topics itself, and so has no ledger.
func (s *Spec) ChecksOutput() bool { return s.Plugin.ChecksOutput && !s.Reroutes() }

func reroutes(s step) bool {
	return strings.HasSuffix(s.class, "Router") || strings.Contains(s.class, "ExtractTopic") ||
		s.value("route.by.field") != ""
}

// describe returns the class, followed by the values of the named settings.
func (in instance) describe(names []string) []string {
	parts := []string{in.class}
	for _, name := range names {
		parts = append(parts, in.value(name))
	}
	return parts
}

// value returns the value or default of a setting, or "" if the class does not have it.
func (in instance) value(name string) string {
	if _, declared := declaration(in.settings, name); !declared {
		return ""
	}
	return in.config.String(name)
}
