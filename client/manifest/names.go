package manifest

import (
	"regexp"
	"strings"

	"odradek/core/protocol/statetopic"
)

// The suffixes of an application's internal topics.
const (
	changelogSuffix   = statetopic.ChangelogSuffix
	repartitionSuffix = statetopic.RepartitionSuffix
	logSuffix         = statetopic.ManifestSuffix
)

// ChangelogTopic returns the name of a store's changelog.
func ChangelogTopic(application, store string) string {
	return application + "-" + store + changelogSuffix
}

// RepartitionTopic returns the name of the repartition topic that the user's code calls name.
func RepartitionTopic(application, name string) string {
	return application + "-" + name + repartitionSuffix
}

// LogTopic returns the name of the topic that holds an application's manifest.
func LogTopic(application string) string { return application + logSuffix }

// IsInternal reports whether a topic is named like an internal topic of the application. It may
// instead belong to an application whose ID starts with this one's.
func IsInternal(application, topic string) bool {
	rest, ok := strings.CutPrefix(topic, application)
	return ok && strings.HasPrefix(rest, "-") && (strings.HasSuffix(rest, changelogSuffix) ||
		strings.HasSuffix(rest, repartitionSuffix) || strings.HasSuffix(rest, logSuffix))
}

// originalName returns the name under which an internal topic was created.
func originalName(application, topic string) string {
	name := strings.TrimPrefix(topic, application+"-")
	if name, ok := strings.CutSuffix(name, changelogSuffix); ok {
		return name
	}
	return strings.TrimSuffix(name, repartitionSuffix)
}

// IsRepartition reports whether an internal topic is a repartition topic.
func IsRepartition(topic string) bool { return strings.HasSuffix(topic, repartitionSuffix) }

// CompilePattern returns a function that reports whether an application's pattern selects a topic.
// The regular expression must match the whole name, and never selects an internal topic.
func CompilePattern(application, pattern string) (func(topic string) bool, error) {
	expression, err := regexp.Compile(pattern)
	if err != nil {
		return nil, err
	}
	expression.Longest()
	return func(topic string) bool {
		return topic != "" && expression.FindString(topic) == topic && !IsInternal(application, topic)
	}, nil
}
