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
func (s *Shard) metadata(t *task.Task, q *session.Request, body *kmsg.MetadataRequest) kmsg.Response {
	if code := checkMetadataRequest(body); code != kafka.None {
		return refuseMetadata(body, code)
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
	asked := topicQuestion{s, q.Session, topicOperationsUnasked}
	if body.IncludeTopicAuthorizedOperations {
		asked.operations = controller.TopicOperations
	}
	if body.Topics == nil || body.Version == 0 && len(body.Topics) == 0 {
		for topic := range s.ctx.Image.Topics() {
			response.Topics = append(response.Topics, asked.describe(topic))
		}
		return response
	}
	if namesIDs(body) {
		response.Topics = asked.topicsOfIDs(body)
		return response
	}
	response.Topics = asked.topicsNamed(t, q, body)
	return response
}

// topicQuestion is what a request asks of each topic.
type topicQuestion struct {
	shard   *Shard
	session *session.Session
	// operations are the authorized operations, or topicOperationsUnasked.
	operations int32
}

// topicsNamed describes the topics that a request names, each once.
func (asked *topicQuestion) topicsNamed(t *task.Task, q *session.Request, body *kmsg.MetadataRequest) (
	answers []kmsg.MetadataResponseTopic) {
	s := asked.shard
	var missing []string
	var places []int
	named := map[string]bool{}
	for _, one := range body.Topics {
		name := *one.Topic
		if named[name] {
			continue
		}
		named[name] = true
		if topic := s.ctx.Image.Topic(name); topic != nil {
			answers = append(answers, asked.describe(topic))
			continue
		}
		missing, places = append(missing, name), append(places, len(answers))
		answer := kmsg.NewMetadataResponseTopic()
		answer.Topic = kmsg.StringPtr(name)
		answer.IsInternal = controller.IsInternal(name)
		answer.AuthorizedOperations = asked.operations // what one might do if it were there
		answer.ErrorCode = int16(kafka.ErrUnknownTopicOrPartition)
		answers = append(answers, answer)
	}
	if len(missing) == 0 {
		return answers
	}
	allowed := body.Version < 4 || body.AllowAutoTopicCreation
	for i, code := range s.createAutomatically(t, q, missing, allowed) {
		// Kafka answers while it makes the topic; here it was made meanwhile. To say that
		// it is not there would mislead a client that watches for changes from now on.
		if topic := s.ctx.Image.Topic(missing[i]); topic != nil {
			answers[places[i]] = asked.describe(topic)
			continue
		}
		answers[places[i]].ErrorCode = int16(code)
	}
	return answers
}

// checkMetadataRequest finds what Kafka refuses as a whole: ids before v12, and
// a topic with neither name nor id.
func checkMetadataRequest(body *kmsg.MetadataRequest) kafka.ErrorCode {
	for _, asked := range body.Topics {
		switch {
		case asked.TopicID != [16]byte{} && body.Version < 12:
			return kafka.ErrInvalidRequest
		case asked.Topic == nil && body.Version < 12:
			return kafka.ErrInvalidRequest
		case asked.Topic == nil && asked.TopicID == [16]byte{}:
			return kafka.ErrUnknownServerError
		}
	}
	return kafka.None
}

func refuseMetadata(body *kmsg.MetadataRequest, code kafka.ErrorCode) kmsg.Response {
	response := kmsg.NewPtrMetadataResponse()
	response.ControllerID = int32(kafka.NoBroker)
	for _, asked := range body.Topics {
		answer := kmsg.NewMetadataResponseTopic()
		answer.Topic, answer.TopicID = asked.Topic, asked.TopicID
		if answer.Topic == nil {
			answer.Topic = kmsg.StringPtr("")
		}
		answer.ErrorCode = int16(code)
		response.Topics = append(response.Topics, answer)
	}
	return response
}

// namesIDs reports whether a request asks by ids: names are then passed over.
func namesIDs(body *kmsg.MetadataRequest) bool {
	for _, asked := range body.Topics {
		if asked.TopicID != [16]byte{} {
			return true
		}
	}
	return false
}

// topicsOfIDs describes the topics whose ids a request has, each once.
func (asked *topicQuestion) topicsOfIDs(body *kmsg.MetadataRequest) (
	answers []kmsg.MetadataResponseTopic) {
	described := map[kafka.TopicID]bool{}
	for _, one := range body.Topics {
		if one.TopicID == [16]byte{} || described[one.TopicID] {
			continue
		}
		described[one.TopicID] = true
		answers = append(answers, asked.topicOfID(one.TopicID))
	}
	return answers
}

func (asked *topicQuestion) topicOfID(id kafka.TopicID) kmsg.MetadataResponseTopic {
	if topic := asked.shard.ctx.Image.TopicByID(id); topic != nil {
		return asked.describe(topic)
	}
	answer := kmsg.NewMetadataResponseTopic()
	answer.TopicID = id
	answer.ErrorCode = int16(kafka.ErrUnknownTopicID)
	return answer
}

func (asked *topicQuestion) describe(topic *image.Topic) kmsg.MetadataResponseTopic {
	answer := kmsg.NewMetadataResponseTopic()
	answer.Topic = kmsg.StringPtr(topic.Name)
	answer.TopicID = topic.ID
	answer.IsInternal = controller.IsInternal(topic.Name)
	answer.AuthorizedOperations = asked.operations
	for i, p := range topic.Partitions() {
		partition := kmsg.MetadataResponseTopicPartition{
			Partition: int32(i), Leader: int32(p.Leader), LeaderEpoch: int32(p.LeaderEpoch),
			Replicas: brokerIDs(p.Replicas), ISR: brokerIDs(p.ISR),
			OfflineReplicas: brokerIDs(controller.OfflineReplicas(asked.shard.ctx.Image, p)),
		}
		if !asked.reaches(p.Leader) {
			partition.Leader = int32(kafka.NoBroker)
			partition.ErrorCode = int16(kafka.ErrLeaderNotAvailable)
		}
		answer.Partitions = append(answer.Partitions, partition)
	}
	return answer
}

// reaches reports whether the client can reach a broker at all.
func (asked *topicQuestion) reaches(id kafka.BrokerID) bool {
	b := asked.shard.ctx.Image.Broker(id)
	if b == nil {
		return false
	}
	_, ok := b.Endpoint(asked.session.Caller.Listener)
	return ok
}

func brokerIDs(ids []kafka.BrokerID) []int32 {
	numbers := make([]int32, len(ids))
	for i, id := range ids {
		numbers[i] = int32(id)
	}
	return numbers
}

// topicOperationsUnasked is Kafka's way of saying that nobody asked for the
// authorized operations.
const topicOperationsUnasked = -1 << 31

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
