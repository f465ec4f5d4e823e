package admin

import (
	"regexp"
	"strings"

	"odradek/core/kafka"
)

var brokerTopics = map[string]string{
	kafka.ConsumerOffsetsTopic:  "the committed offsets of all groups",
	kafka.TransactionStateTopic: "the state of all transactions",
	kafka.ShareGroupStateTopic:  "the delivery state of all queues",
	kafka.MetadataTopic:         "the cluster's metadata",
	"__remote_log_metadata":     "the index of tiered storage",
}

// connectTopic matches the topics of the default groups of `connect worker` and `connect run`.
var connectTopic = regexp.MustCompile(
	`^odradek-connect-(configs|status|offsets|run-(configs|status|offsets(-.+)?))$`)

// IsBrokerTopic reports whether the brokers create a topic and keep their own state in it.
func IsBrokerTopic(name string) bool { return brokerTopics[name] != "" }

// InternalTopic explains why a topic must not be changed by hand, or returns "" for a user's topic.
// Leading underscores alone do not make a topic internal.
func InternalTopic(name string) string {
	contents := brokerTopics[name]
	if id, found := strings.CutSuffix(name, "-streams-manifest"); found && id != "" {
		contents = "the topology of streams application " + id
	} else if connectTopic.MatchString(name) {
		contents = "the state of connectors"
	}
	if contents == "" {
		return ""
	}
	return "topic " + name + " is internal: it stores " + contents
}
