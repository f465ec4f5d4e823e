package broker

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/session"
	"odradek/controller"
	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/task"
)

// Metadata (key 3) tells which brokers there are and who leads each partition,
// with addresses of the listener that the request came in by.
//
// A topic that is asked for and does not exist is made, if the request and
// auto.create.topics.enable allow it, and is in the answer. When it could not be made
// now that is UNKNOWN_TOPIC_OR_PARTITION, and the client asks again.
//
// Versions: 0 an empty list means all topics; 1 null does, and empty means none;
// 4 automatic creation may be declined; 7 leader epochs (KIP-320); 8 authorized
// operations (KIP-430); 10 topic ids (KIP-516); 12 topics by id.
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
	d := topicDescriber{s, q.Session, topicOperationsOmitted}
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

// topicDescriber is what a request asks of each topic.
type topicDescriber struct {
	shard   *Shard
	session *session.Session
	// operations are the authorized operations, or topicOperationsOmitted.
	operations int32
}

// topicsByName describes the topics that a request names, each once.
func (d *topicDescriber) topicsByName(t *task.Task, q *session.Request,
	body *kmsg.MetadataRequest) (results []kmsg.MetadataResponseTopic) {
	s := d.shard
	var missing []string
	var indexes []int
	named := map[string]bool{}
	for _, item := range body.Topics {
		name := *item.Topic
		if named[name] {
			continue
		}
		named[name] = true
		if topic := s.ctx.Image.Topic(name); topic != nil {
			results = append(results, d.describe(topic))
			continue
		}
		missing, indexes = append(missing, name), append(indexes, len(results))
		result := kmsg.NewMetadataResponseTopic()
		result.Topic = kmsg.StringPtr(name)
		result.IsInternal = controller.IsInternal(name)
		result.AuthorizedOperations = d.operations // what one might do if it were there
		result.ErrorCode = int16(kafka.ErrUnknownTopicOrPartition)
		results = append(results, result)
	}
	if len(missing) == 0 {
		return results
	}
	allowed := body.Version < 4 || body.AllowAutoTopicCreation
	for i, code := range s.createAutomatically(t, q, missing, allowed) {
		// Kafka answers while it makes the topic; here it was made meanwhile. To say that
		// it is not there would mislead a client that watches for changes from now on.
		if topic := s.ctx.Image.Topic(missing[i]); topic != nil {
			results[indexes[i]] = d.describe(topic)
			continue
		}
		results[indexes[i]].ErrorCode = int16(code)
	}
	return results
}

// checkMetadataRequest finds what Kafka refuses as a whole: ids before v12, and
// a topic with neither name nor id.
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

// hasTopicIDs reports whether a request asks by ids: names are then passed over.
func hasTopicIDs(body *kmsg.MetadataRequest) bool {
	for _, requested := range body.Topics {
		if requested.TopicID != [16]byte{} {
			return true
		}
	}
	return false
}

// topicsByID describes the topics whose ids a request has, each once.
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
	for i, p := range topic.Partitions() {
		partition := kmsg.MetadataResponseTopicPartition{
			Partition: int32(i), Leader: int32(p.Leader), LeaderEpoch: int32(p.LeaderEpoch),
			Replicas: brokerIDs(p.Replicas), ISR: brokerIDs(p.ISR),
			OfflineReplicas: brokerIDs(controller.OfflineReplicas(d.shard.ctx.Image, p)),
		}
		if !d.isReachable(p.Leader) {
			partition.Leader = int32(kafka.NoBroker)
			partition.ErrorCode = int16(kafka.ErrLeaderNotAvailable)
		}
		result.Partitions = append(result.Partitions, partition)
	}
	return result
}

// isReachable reports whether the client can reach a broker at all.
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

// topicOperationsOmitted is Kafka's way of saying that nobody asked for the
// authorized operations.
const topicOperationsOmitted = -1 << 31

// createAutomatically creates topics that a Metadata request asked for in vain, and
// returns what to answer for each that is not there afterwards.
func (s *Shard) createAutomatically(t *task.Task, q *session.Request, names []string,
	allowed bool) []kafka.ErrorCode {
	creation := controller.NewAutoCreation(s.ctx.View(s.ctx.Image), names, allowed)
	if creation.Request == nil {
		s.cluster.AwaitMetadataApplied(t) // another shard may have told the client of them
		return creation.Codes
	}
	response := s.cluster.SendToController(t, q.Caller, creation.Request)
	if created, ok := response.(*kmsg.CreateTopicsResponse); ok {
		creation.Answered(created)
	}
	return creation.Codes
}
