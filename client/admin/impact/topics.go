package impact

import (
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/client/admin"
	"odradek/core/base/units"
	"odradek/core/protocol/statetopic"
)

// OfCreation checks the names and configs of new topics. It objects to one of the brokers' topics
// unless the configs have the cleanup policy that it needs.
func OfCreation(configs map[string]*string, topics ...string) (i Impact) {
	policy := kadm.AlterConfig{Op: kadm.SetConfig, Name: cleanupPolicy, Value: configs[cleanupPolicy]}
	for _, topic := range topics {
		if admin.IsBrokerTopic(topic) && (policy.Value == nil || !routine(topic, policy)) {
			i.object(admin.InternalTopic(topic))
		}
	}
	for _, name := range slices.Sorted(maps.Keys(configs)) {
		i.object(wrongUnit(name, configs[name]))
	}
	return i
}

// OfGrowth describes raising a topic's partition count to total.
func OfGrowth(ctx context.Context, client *kgo.Client, topic kadm.TopicDetail, total int) Impact {
	i := Internal(ctx, client, topic.Topic)
	i.effect("grow topic %s from %d to %s, which cannot be undone: keys will map to different "+
		"partitions, so consumers can receive a key's new records before its old ones",
		topic.Topic, len(topic.Partitions), units.Plural(int64(total), "partition"))
	return i
}

// FindTopics returns the topics that may exist, and the names of those that do not. A topic that
// cannot be described has an Err, and no ID or partitions.
func FindTopics(ctx context.Context, client *kgo.Client, names []string) (
	topics kadm.TopicDetails, missing []string, err error) {
	if topics, err = lookUp(ctx, client, names); err != nil {
		return nil, nil, err
	}
	missing = slices.DeleteFunc(topics.Names(), func(name string) bool {
		return !errors.Is(topics[name].Err, kerr.InvalidTopicException) &&
			!errors.Is(topics[name].Err, kerr.UnknownTopicOrPartition)
	})
	missing = Absent(ctx, client, missing...)
	for _, name := range missing {
		delete(topics, name)
	}
	return topics, missing, nil
}

// Absent returns the names that the controller does not report as taken. Unlike a broker's
// metadata, it is correct for a topic that has just been created.
func Absent(ctx context.Context, client *kgo.Client, names ...string) []string {
	ctx, cancel := limit(ctx)
	defer cancel()
	results, _ := kadm.NewClient(client).ValidateCreateTopics(ctx, 1, 1, nil, names...)
	return slices.DeleteFunc(slices.Clone(names),
		func(name string) bool { return errors.Is(results[name].Err, kerr.TopicAlreadyExists) })
}

// lookUp reads the metadata of topics, bypassing the client's cache.
func lookUp(ctx context.Context, client *kgo.Client, names []string) (kadm.TopicDetails, error) {
	if len(names) == 0 {
		return nil, nil
	}
	m, err := admin.ReadMetadata(ctx, admin.AnyBroker(client), names...)
	if err != nil {
		return nil, err
	}
	return m.Topics, nil
}

// OfTopicDeletion describes deleting topics.
func OfTopicDeletion(ctx context.Context, client *kgo.Client, topics kadm.TopicDetails) Impact {
	i, logs, lost := Impact{}, measure(ctx, client, topics), losses{}
	kinds := stateKinds(ctx, client, topics.Names())
	for _, name := range topics.Names() {
		i.effect("delete topic %s (%s)", name, contents(topics[name], logs))
		kind := kinds[name]
		reason := admin.ExplainInternal(name, kind)
		// The records of other topics depend on a registry's topics.
		if kind.IsBrokers() || kind == statetopic.Schemas || kind == statetopic.SchemaIDs {
			i.object(reason)
		} else if reason != "" {
			// No objection: this is how a worker group or an application is removed.
			i.effect("break the programs that still use it (%s)", reason)
		}
		tiered := false
		for p := range topics[name].Partitions {
			log := logs.Of(name, p)
			lost.add(name, p, span{log.Start, log.Start + log.Records()})
			tiered = tiered || log.Tiers != nil
		}
		if tiered {
			i.effect("keep the uploaded records of topic %s in remote storage for "+
				"remote.storage.deleted.retention.ms, unless `odradek remote purge` deletes them", name)
		}
	}
	i.Add(lost.readers(ctx, client, true))
	return i
}

func measure(ctx context.Context, client *kgo.Client, topics kadm.TopicDetails) *admin.LogExtents {
	ctx, cancel := limit(ctx)
	defer cancel()
	return admin.DescribeLogs(ctx, client, topics)
}

// contents returns a text such as "3 partitions, 1,200 records, 48 KiB".
func contents(topic kadm.TopicDetail, logs *admin.LogExtents) string {
	var records, bytes, unknown int64
	partitions, sized := int64(len(topic.Partitions)), true
	for p := range topic.Partitions {
		log := logs.Of(topic.Topic, p)
		size := log.TotalBytes()
		records, bytes, sized = records+max(0, log.Records()), bytes+size, sized && size >= 0
		if log.Records() < 0 {
			unknown++
		}
	}
	text := units.Plural(partitions, "partition") + ", "
	switch {
	case unknown == partitions:
		return "contents unknown"
	case unknown > 0:
		return text + units.Count(unknown) + " unavailable, at least " + units.Plural(records, "record")
	case sized && records > 0:
		return text + units.Plural(records, "record") + ", " + units.ByteSize(bytes).String()
	}
	return text + units.Plural(records, "record")
}

// DeleteTopics deletes topics by ID, so that it spares a new topic of the same name. It returns the
// names of those that it has deleted; one that no longer exists causes no error.
//
// Kafka cannot validate a deletion, and does not report Delete on the cluster, which covers every
// topic. The topics that depend on it therefore go first, and a rejection spares the rest.
func DeleteTopics(ctx context.Context, client *kgo.Client, topics kadm.TopicDetails) (
	deleted []string, failed error) {
	var doubtful, others []kadm.TopicDetail
	permitted := deletable(ctx, client, topics.Names())
	for _, name := range topics.Names() {
		if permitted[name] {
			others = append(others, topics[name])
		} else {
			doubtful = append(doubtful, topics[name])
		}
	}
	for _, batch := range [][]kadm.TopicDetail{doubtful, others} {
		if len(batch) == 0 || failed != nil {
			continue
		}
		var names []string
		names, failed = deleteBatch(ctx, client, batch)
		deleted = append(deleted, names...)
	}
	slices.Sort(deleted)
	return deleted, failed
}

// deletable returns the topics whose ACLs are known to let the caller delete them.
func deletable(ctx context.Context, client *kgo.Client, names []string) map[string]bool {
	if len(names) < 2 {
		return nil // the order does not matter
	}
	ctx, cancel := limit(ctx)
	defer cancel()
	request := kmsg.MetadataRequest{IncludeTopicAuthorizedOperations: true}
	for _, name := range names {
		request.Topics = append(request.Topics, kmsg.MetadataRequestTopic{Topic: &name})
	}
	response, err := request.RequestWith(ctx, client)
	if err != nil {
		return nil
	}
	permitted := map[string]bool{}
	for _, t := range response.Topics {
		if t.Topic != nil {
			permitted[*t.Topic] = t.AuthorizedOperations&(1<<kmsg.ACLOperationDelete) != 0
		}
	}
	return permitted
}

func deleteBatch(ctx context.Context, client *kgo.Client, topics []kadm.TopicDetail) (
	deleted []string, failed error) {
	request, names := kmsg.NewPtrDeleteTopicsRequest(), map[kadm.TopicID]string{}
	for _, t := range topics {
		target := kmsg.DeleteTopicsRequestTopic{TopicID: t.ID}
		if names[t.ID] = t.Topic; t.ID == (kadm.TopicID{}) {
			target.Topic = &t.Topic
		}
		request.Topics = append(request.Topics, target)
		request.TopicNames = append(request.TopicNames, t.Topic) // before Kafka 2.8
	}
	response, err := request.RequestWith(ctx, client)
	if err != nil {
		return nil, &admin.Error{Op: "delete topic " + admin.Abbreviate(request.TopicNames), Err: err}
	}
	for _, t := range response.Topics {
		name := names[t.TopicID]
		if t.Topic != nil {
			name = *t.Topic
		}
		err := admin.ResponseError("delete topic "+name, t.ErrorCode, t.ErrorMessage)
		gone := errors.Is(err, kerr.UnknownTopicID) || errors.Is(err, kerr.UnknownTopicOrPartition)
		if err == nil {
			deleted = append(deleted, name)
		} else if !gone || len(Absent(ctx, client, name)) == 0 {
			failed = errors.Join(failed, err)
		}
	}
	return deleted, failed
}
