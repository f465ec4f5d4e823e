package broker

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/session"
	"odradek/controller"
	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/task"
	"odradek/internal/protocol/ancestry"
	"odradek/internal/protocol/wiretag"
)

// Metadata (key 3) returns the brokers and the leader of each partition, with the addresses of the
// listener that received the request.
//
// A missing topic is created and included in the response if the request and
// auto.create.topics.enable allow it. If it cannot be created now, it fails with
// UNKNOWN_TOPIC_OR_PARTITION and the client retries.
//
// In version 0 an empty topic list means all topics. From version 1, null means all and empty means
// none. Version 4 lets the client disable auto-creation. Version 7 adds leader epochs (KIP-320),
// version 8 authorized operations (KIP-430), version 10 topic IDs (KIP-516), and version 12 lookup
// by topic ID. A request for the ancestry (see package ancestry) creates no topic.
func (s *Shard) metadata(t *task.Task, q *session.Request,
	body *kmsg.MetadataRequest) kmsg.Response {
	if code := checkMetadataRequest(body); code != kafka.None {
		return rejectMetadata(body, code)
	}
	response := kmsg.NewPtrMetadataResponse()
	response.ClusterID = kmsg.StringPtr(s.ctx.ClusterID)
	response.ControllerID = int32(s.ctx.Node.NodeID)
	for _, b := range q.Session.ReachableBrokers() {
		response.Brokers = append(response.Brokers, kmsg.MetadataResponseBroker{
			NodeID: b.ID, Host: b.Host, Port: b.Port, Rack: b.Rack})
	}
	if body.IncludeClusterAuthorizedOperations && body.Version >= 8 && body.Version <= 10 {
		response.AuthorizedOperations = controller.ClusterOperations
	}
	d := topicDescriber{s, q.Session, topicOperationsOmitted, ancestry.IsRequested(body)}
	if d.withAncestry {
		// The cluster and its topics must be from the same image, so nothing may wait after this.
		s.cluster.AwaitMetadataApplied(t)
		cluster := ancestry.FromSettings(s.ctx.Image.Config(image.ClusterResource()))
		cluster.Rehearsal = s.ctx.Node.Remote.RehearsalURL != ""
		response.UnknownTags.Set(wiretag.Ancestry, cluster.Encode())
		d.addOffsetLosses(&response.UnknownTags)
	}
	if body.IncludeTopicAuthorizedOperations {
		d.operations = controller.TopicOperations
	}
	if body.Topics == nil || body.Version == 0 && len(body.Topics) == 0 {
		for topic := range s.ctx.Image.Topics() {
			response.Topics = append(response.Topics, d.describe(topic))
		}
		return response
	}
	if hasTopicIDs(body) {
		response.Topics = d.topicsByID(body)
		return response
	}
	response.Topics = d.topicsByName(t, q, body)
	return response
}

// topicDescriber builds the topic entries of one Metadata response.
type topicDescriber struct {
	shard   *Shard
	session *session.Session
	// operations holds the topics' authorized operations, or topicOperationsOmitted.
	operations   int32
	withAncestry bool
}

// topicsByName describes the requested topics, ignoring duplicates.
func (d *topicDescriber) topicsByName(t *task.Task, q *session.Request,
	body *kmsg.MetadataRequest) (results []kmsg.MetadataResponseTopic) {
	s := d.shard
	var missing []string
	var indexes []int
	seen := map[string]bool{}
	for _, item := range body.Topics {
		name := *item.Topic
		if seen[name] {
			continue
		}
		seen[name] = true
		if topic := s.ctx.Image.Topic(name); topic != nil {
			results = append(results, d.describe(topic))
			continue
		}
		missing, indexes = append(missing, name), append(indexes, len(results))
		result := kmsg.NewMetadataResponseTopic()
		result.Topic = kmsg.StringPtr(name)
		result.IsInternal = controller.IsInternal(name)
		result.AuthorizedOperations = d.operations // set even though the topic does not exist
		result.ErrorCode = int16(kafka.ErrUnknownTopicOrPartition)
		results = append(results, result)
	}
	if len(missing) == 0 || d.withAncestry {
		return results
	}
	allowed := body.Version < 4 || body.AllowAutoTopicCreation
	for i, code := range s.createAutomatically(t, q, missing, allowed) {
		// If the topic now exists, describe it. Kafka creates topics asynchronously and reports them as
		// missing in this response. Here creation has already finished, so that error would be wrong.
		if topic := s.ctx.Image.Topic(missing[i]); topic != nil {
			results[indexes[i]] = d.describe(topic)
			continue
		}
		results[indexes[i]].ErrorCode = int16(code)
	}
	return results
}

// checkMetadataRequest rejects the same requests as Kafka: topic IDs before v12, and a topic with
// neither name nor ID.
func checkMetadataRequest(body *kmsg.MetadataRequest) kafka.ErrorCode {
	for _, requested := range body.Topics {
		switch {
		case requested.TopicID != [16]byte{} && body.Version < 12:
			return kafka.ErrInvalidRequest
		case requested.Topic == nil && body.Version < 12:
			return kafka.ErrInvalidRequest
		case requested.Topic == nil && requested.TopicID == [16]byte{}:
			return kafka.ErrUnknownServerError
		}
	}
	return kafka.None
}

func rejectMetadata(body *kmsg.MetadataRequest, code kafka.ErrorCode) kmsg.Response {
	response := kmsg.NewPtrMetadataResponse()
	response.ControllerID = int32(kafka.NoBroker)
	for _, requested := range body.Topics {
		result := kmsg.NewMetadataResponseTopic()
		result.Topic, result.TopicID = requested.Topic, requested.TopicID
		if result.Topic == nil {
			result.Topic = kmsg.StringPtr("")
		}
		result.ErrorCode = int16(code)
		response.Topics = append(response.Topics, result)
	}
	return response
}

// hasTopicIDs reports whether a request uses topic IDs, in which case names are ignored.
func hasTopicIDs(body *kmsg.MetadataRequest) bool {
	for _, requested := range body.Topics {
		if requested.TopicID != [16]byte{} {
			return true
		}
	}
	return false
}

// topicsByID describes the topics with the requested IDs, ignoring duplicates.
func (d *topicDescriber) topicsByID(body *kmsg.MetadataRequest) (
	results []kmsg.MetadataResponseTopic) {
	described := map[kafka.TopicID]bool{}
	for _, item := range body.Topics {
		if item.TopicID == [16]byte{} || described[item.TopicID] {
			continue
		}
		described[item.TopicID] = true
		results = append(results, d.topicByID(item.TopicID))
	}
	return results
}

func (d *topicDescriber) topicByID(id kafka.TopicID) kmsg.MetadataResponseTopic {
	if topic := d.shard.ctx.Image.TopicByID(id); topic != nil {
		return d.describe(topic)
	}
	result := kmsg.NewMetadataResponseTopic()
	result.TopicID = id
	result.ErrorCode = int16(kafka.ErrUnknownTopicID)
	return result
}

func (d *topicDescriber) describe(topic *image.Topic) kmsg.MetadataResponseTopic {
	result := kmsg.NewMetadataResponseTopic()
	result.Topic = kmsg.StringPtr(topic.Name)
	result.TopicID = topic.ID
	result.IsInternal = controller.IsInternal(topic.Name)
	result.AuthorizedOperations = d.operations
	if d.withAncestry && topic.Ancestry != "" {
		result.UnknownTags.Set(wiretag.Ancestry, []byte(topic.Ancestry))
	}
	if d.withAncestry {
		d.addLosses(topic, &result.UnknownTags)
	}
	for i, p := range topic.Partitions() {
		partition := kmsg.MetadataResponseTopicPartition{
			Partition: int32(i), Leader: int32(p.Leader), LeaderEpoch: int32(p.LeaderEpoch),
			Replicas: brokerIDs(p.Replicas), ISR: brokerIDs(p.ISR),
			OfflineReplicas: brokerIDs(controller.OfflineReplicas(d.shard.ctx.Image, p)),
		}
		// Report no leader if the leader is unreachable or its replica is offline. A leader's replica can
		// be offline on a standalone node, which remains the leader of partitions whose disk has failed.
		if !d.isReachable(p.Leader) ||
			len(d.shard.store.Dirs) > 1 && slices.Contains(partition.OfflineReplicas, partition.Leader) {
			partition.Leader = int32(kafka.NoBroker)
			partition.ErrorCode = int16(kafka.ErrLeaderNotAvailable)
		}
		result.Partitions = append(result.Partitions, partition)
	}
	return result
}

// isReachable reports whether a broker has an endpoint on the client's listener.
func (d *topicDescriber) isReachable(id kafka.BrokerID) bool {
	b := d.shard.ctx.Image.Broker(id)
	if b == nil {
		return false
	}
	_, ok := b.Endpoint(d.session.Caller.Listener)
	return ok
}

func brokerIDs(ids []kafka.BrokerID) []int32 {
	numbers := make([]int32, len(ids))
	for i, id := range ids {
		numbers[i] = int32(id)
	}
	return numbers
}

// topicOperationsOmitted is Kafka's value for authorized operations that were not requested.
const topicOperationsOmitted = -1 << 31

// createAutomatically creates the missing topics of a Metadata request. It returns the error code
// to use for each topic that is still missing afterwards.
func (s *Shard) createAutomatically(t *task.Task, q *session.Request, names []string,
	allowed bool) []kafka.ErrorCode {
	creation := controller.NewAutoCreation(s.ctx.View(s.ctx.Image), names, allowed)
	if creation.Request == nil {
		// Wait for pending metadata: another shard may already have told a client that these topics
		// exist.
		s.cluster.AwaitMetadataApplied(t)
		return creation.Codes
	}
	response := s.cluster.SendToController(t, q.Caller, creation.Request)
	if created, ok := response.(*kmsg.CreateTopicsResponse); ok {
		creation.Answered(created)
	}
	return creation.Codes
}

// addLosses adds a topic's accepted losses to its tagged fields.
func (d *topicDescriber) addLosses(topic *image.Topic, tags *kmsg.Tags) {
	if losses := d.lossesOf(topic); len(losses) > 0 {
		tags.Set(wiretag.Losses, ancestry.EncodeLosses(losses))
	}
}

// addOffsetLosses adds an ancestry.Offsets to the response, if the broker has a store.
func (d *topicDescriber) addOffsetLosses(tags *kmsg.Tags) {
	if d.shard.ctx.World.Objects == nil {
		return
	}
	var offsets ancestry.Offsets
	if topic := d.shard.ctx.Image.Topic(kafka.ConsumerOffsetsTopic); topic != nil {
		offsets.Partitions = int64(topic.PartitionCount())
		offsets.Losses = d.lossesOf(topic)
	}
	tags.Set(wiretag.Losses, offsets.Encode())
}

func (d *topicDescriber) lossesOf(topic *image.Topic) (losses []ancestry.Loss) {
	settings := d.shard.ctx.Image.Config(image.ClusterResource())
	for i := range topic.Partitions() {
		id := kafka.TopicPartition{Topic: topic.ID, Partition: kafka.Partition(i)}
		losses = append(losses, ancestry.LossesOf(settings, id).Losses...)
	}
	return losses
}
