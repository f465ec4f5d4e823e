package admin

import (
	"context"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/internal/protocol/statetopic"
)

// IsBrokerTopic reports whether the brokers create a topic and keep their own state in it.
func IsBrokerTopic(name string) bool { return statetopic.Of(name, "").IsBrokers() }

// InternalTopic explains why a topic must not be changed by hand, or returns "" if its name does
// not prove that. InternalTopics finds the other state topics too.
func InternalTopic(name string) string {
	if len(statetopic.Manifests(name)) > 0 {
		return ""
	}
	return explainInternal(name, statetopic.Of(name, ""))
}

func explainInternal(name string, kind statetopic.Kind) string {
	if kind == "" {
		return ""
	}
	contents := kind.Contents()
	if id, found := strings.CutSuffix(name, statetopic.ManifestSuffix); found {
		contents = "the topology of streams application " + id
	}
	return "topic " + name + " is internal: it stores " + contents
}

// InternalTopics is like InternalTopic for each name, but also uses statetopic.Setting and the
// manifests of stream applications, as far as the caller may describe them.
func InternalTopics(ctx context.Context, client kmsg.Requestor, names ...string) map[string]string {
	operations := describeWithManifests(ctx, client, names)
	exists := func(name string) bool {
		_, found := operations[name]
		return found
	}
	reasons := map[string]string{}
	var describable []string // a denied request would appear in the audit log
	for _, name := range names {
		reasons[name] = InternalTopic(name)
		if slices.ContainsFunc(statetopic.Manifests(name), exists) {
			reasons[name] = explainInternal(name, statetopic.Of(name, ""))
		}
		if operations[name]&(1<<kmsg.ACLOperationDescribeConfigs) != 0 {
			describable = append(describable, name)
		}
	}
	configs, _ := describeConfigKeys(ctx, client, kmsg.ConfigResourceTypeTopic,
		[]string{statetopic.Setting}, describable...) // after an error, the names decide
	for _, topic := range configs {
		for _, c := range topic.Configs {
			if c.Key == statetopic.Setting && c.MaybeValue() != "" {
				reasons[topic.Name] = explainInternal(topic.Name, statetopic.Of(topic.Name, *c.Value))
			}
		}
	}
	return reasons
}

// describeWithManifests returns the authorized operations of those that exist among the topics and
// their possible manifests.
func describeWithManifests(ctx context.Context, client kmsg.Requestor,
	names []string) map[string]int32 {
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
	operations := map[string]int32{}
	for _, t := range response.Topics {
		if kafka.ErrorCode(t.ErrorCode) == kafka.None && t.Topic != nil {
			operations[*t.Topic] = t.AuthorizedOperations
		}
	}
	return operations
}
