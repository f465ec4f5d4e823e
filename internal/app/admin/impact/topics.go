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

	"odradek/internal/app/admin"
	"odradek/internal/base/units"
)

// OfCreation checks the names and configs of new topics. Only the brokers' topics are reserved:
// an administrator may create the others for an application that lacks the permission.
func OfCreation(configs map[string]*string, topics ...string) (i Impact) {
	for _, topic := range topics {
		if admin.IsBrokerTopic(topic) {
			i.Add(Internal(topic))
		}
	}
	for _, name := range slices.Sorted(maps.Keys(configs)) {
		i.object(wrongUnit(name, configs[name]))
	}
	return i
}

// OfGrowth describes raising a topic's partition count to total.
func OfGrowth(topic kadm.TopicDetail, total int) Impact {
	i := Internal(topic.Topic)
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
	for _, name := range topics.Names() {
		if err := topics[name].Err; errors.Is(err, kerr.InvalidTopicException) ||
			errors.Is(err, kerr.UnknownTopicOrPartition) && !controllerKnows(ctx, client, name) {
			missing = append(missing, name)
			delete(topics, name)
		}
	}
	return topics, missing, nil
}

// controllerKnows detects a topic that is too new to be in a broker's metadata.
func controllerKnows(ctx context.Context, client *kgo.Client, topic string) bool {
	ctx, cancel := limit(ctx)
	defer cancel()
	results, err := kadm.NewClient(client).ValidateCreateTopics(ctx, 1, 1, nil, topic)
	return err == nil && errors.Is(results[topic].Err, kerr.TopicAlreadyExists)
}

// OfTopicDeletion describes deleting topics.
func OfTopicDeletion(ctx context.Context, client *kgo.Client, topics kadm.TopicDetails) Impact {
	i, logs, lost := Internal(topics.Names()...), measure(ctx, client, topics), losses{}
	for _, name := range topics.Names() {
		i.effect("delete topic %s (%s)", name, contents(topics[name], logs))
		for p := range topics[name].Partitions {
			log := logs.Of(name, p)
			lost[admin.PartitionID{Topic: name, Partition: p}] = span{log.Start, log.Start + log.Records()}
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
		records, bytes, sized = records+max(0, log.Records()), bytes+log.Bytes, sized && log.Bytes >= 0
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
// Kafka cannot validate a deletion. The topics for which the caller seems to lack the permission
// therefore go first, and a rejection spares the rest.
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
		} else if !gone || controllerKnows(ctx, client, name) {
			failed = errors.Join(failed, err)
		}
	}
	return deleted, failed
}
