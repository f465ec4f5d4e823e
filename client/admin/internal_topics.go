package admin

import (
	"context"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/protocol/statetopic"
)

// IsBrokerTopic reports whether the brokers create a topic and keep their own state in it.
func IsBrokerTopic(name string) bool { return statetopic.Of(name, "").IsBrokers() }

// InternalTopic explains why a topic must not be changed by hand, or returns "" if its name does
// not prove that. InternalTopics finds the other state topics too.
func InternalTopic(name string) string {
	if len(statetopic.Manifests(name)) > 0 {
		return ""
	}
	return ExplainInternal(name, statetopic.Of(name, ""))
}

// ExplainInternal is InternalTopic for a topic of a known kind.
func ExplainInternal(name string, kind statetopic.Kind) string {
	if kind == "" {
		return ""
	}
	contents := kind.Contents()
	if id, found := strings.CutSuffix(name, statetopic.ManifestSuffix); found {
		contents = "the topology of streams application " + id
	}
	return "topic " + name + " is internal: it stores " + contents
}

// InternalTopics is like InternalTopic for each name, but uses StateKinds.
func InternalTopics(ctx context.Context, client *kgo.Client, names ...string) map[string]string {
	reasons := map[string]string{}
	for name, kind := range StateKinds(ctx, client, names...) {
		reasons[name] = ExplainInternal(name, kind)
	}
	return reasons
}

// StateKinds finds the state topics by their names, statetopic.Setting, the manifests of stream
// applications and the records of registries, as far as the caller may see those.
func StateKinds(
	ctx context.Context, client *kgo.Client, names ...string,
) map[string]statetopic.Kind {
	topics := describeWithManifests(ctx, client, names)
	exists := func(name string) bool { return topics[name].Topic != nil }
	kinds := map[string]statetopic.Kind{}
	var describable []string // a denied request would appear in the audit log
	for _, name := range names {
		manifests := statetopic.Manifests(name)
		if manifests == nil || slices.ContainsFunc(manifests, exists) {
			kinds[name] = statetopic.Of(name, "")
		}
		if topics[name].AuthorizedOperations&(1<<kmsg.ACLOperationDescribeConfigs) != 0 {
			describable = append(describable, name)
		}
	}
	configs, _ := describeConfigKeys(ctx, client, kmsg.ConfigResourceTypeTopic,
		[]string{statetopic.Setting, "cleanup.policy"}, describable...) // after an error, names decide
	for _, topic := range configs {
		values := map[string]string{}
		for _, c := range topic.Configs {
			values[c.Key] = c.MaybeValue()
		}
		switch name := topic.Name; {
		case values[statetopic.Setting] != "":
			kinds[name] = statetopic.Of(name, values[statetopic.Setting])
		case kinds[name] != "" || values["cleanup.policy"] != "compact":
		case hasRegistryRecords(ctx, client, topics[name]):
			kinds[name] = statetopic.Schemas
		}
	}
	return kinds
}

// serviceTopicName matches the names that services commonly give to their state topics.
var serviceTopicName = regexp.MustCompile(`^_|config|offset|status|schema`)

// ServiceTopics returns the set of topics that hold the state of brokers or services. It is for
// lists that are refreshed often, so it asks StateKinds only about likely names, and briefly.
func ServiceTopics(
	ctx context.Context, client *kgo.Client, topics kadm.TopicDetails,
) map[string]bool {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	found := map[string]bool{}
	var likely []string
	for name, t := range topics {
		if t.IsInternal {
			found[name] = true
		} else if statetopic.Of(name, "") != "" || serviceTopicName.MatchString(name) {
			likely = append(likely, name)
		}
	}
	for name, kind := range StateKinds(ctx, client, likely...) {
		found[name] = kind != ""
	}
	return found
}

// hasRegistryRecords reports whether a topic is known to begin like that of a schema registry.
func hasRegistryRecords(ctx context.Context, client *kgo.Client,
	topic kmsg.MetadataResponseTopic) bool {
	if len(topic.Partitions) != 1 || topic.AuthorizedOperations&(1<<kmsg.ACLOperationRead) == 0 {
		return false
	}
	peek := Peek{Leader: topic.Partitions[0].Leader, Topic: *topic.Topic, TopicID: topic.TopicID,
		BytesMax: 4 << 10}
	for {
		peeked, err := peek.Fetch(ctx, client)
		if len(peeked.Records) > 0 {
			return statetopic.IsRegistryKey(peeked.Records[0].Key)
		}
		if err != nil || peeked.Next <= peek.Offset {
			return false
		}
		peek.Offset = peeked.Next
	}
}

// describeWithManifests returns those that exist among the topics and their possible manifests.
func describeWithManifests(ctx context.Context, client kmsg.Requestor,
	names []string) map[string]kmsg.MetadataResponseTopic {
	q := &kmsg.MetadataRequest{IncludeTopicAuthorizedOperations: true}
	for _, name := range slices.DeleteFunc(slices.Clone(names), IsBrokerTopic) {
		for _, topic := range append(statetopic.Manifests(name), name) {
			q.Topics = append(q.Topics, kmsg.MetadataRequestTopic{Topic: &topic})
		}
	}
	if len(q.Topics) == 0 {
		return nil
	}
	response, err := q.RequestWith(ctx, client)
	if err != nil {
		return nil
	}
	topics := map[string]kmsg.MetadataResponseTopic{}
	for _, t := range response.Topics {
		if kafka.ErrorCode(t.ErrorCode) == kafka.None && t.Topic != nil {
			topics[*t.Topic] = t
		}
	}
	return topics
}
