package authorize

import (
	"slices"

	"odradek/core/acl"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/wire"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// manyTopics is the number of topics from which a TopicChecker saves time.
const manyTopics = 32

// metadata authorizes topic names before calling the handler, which may create topics. Topics found
// by ID or by listing all topics are authorized in the response.
func (g *Guard) metadata(q *kmsg.MetadataRequest) kmsg.Response {
	all := q.Topics == nil || q.Version == 0 && len(q.Topics) == 0
	byID := slices.ContainsFunc(q.Topics, func(t kmsg.MetadataRequestTopic) bool {
		return t.Topic == nil || !kafka.TopicID(t.TopicID).IsZero()
	})
	if len(q.Topics) >= manyTopics {
		g.topics = NewTopicChecker(g.Authorizer, g.Caller)
	}
	var denied []kmsg.MetadataResponseTopic
	if !byID {
		denied = g.removeDeniedTopics(q)
	}
	return amend(g, func(r *kmsg.MetadataResponse) {
		// No requested topic is left. Discard the handler's result, because in version 0 it treats an
		// empty list as all topics.
		if !all && len(q.Topics) == 0 {
			r.Topics = nil
		}
		removeDenied(&r.Topics, func(t kmsg.MetadataResponseTopic) bool {
			return !all || !g.hidesTopic(*t.Topic)
		})
		for i := range r.Topics {
			switch t := &r.Topics[i]; {
			case t.Topic == nil:
			case byID && t.ErrorCode == 0 && !g.describes(*t.Topic):
				*t = deniedTopic(nil, t.TopicID)
			default:
				g.limitOperations(&t.AuthorizedOperations, acl.Topic, *t.Topic)
			}
		}
		r.Topics = append(r.Topics, denied...)
		g.limitOperations(&r.AuthorizedOperations, acl.Cluster, acl.ClusterName)
	})
}

// removeDeniedTopics removes the topics that the caller may not describe, or that would be
// auto-created without permission. It returns one response entry per removed name.
func (g *Guard) removeDeniedTopics(q *kmsg.MetadataRequest) (denied []kmsg.MetadataResponseTopic) {
	enabled, _, _ := g.View.Layers().BrokerValue(config.AutoCreateTopicsEnable)
	creates := enabled == "true" && (q.Version < 4 || q.AllowAutoTopicCreation)
	creation := *g
	creation.begin(wire.KeyCreateTopics)
	creation.key = g.key
	seen := make(map[string]bool, len(q.Topics))
	removeDenied(&q.Topics, func(t kmsg.MetadataRequestTopic) bool {
		name := *t.Topic
		if seen[name] {
			return false
		}
		seen[name] = true
		if g.describes(name) && (!creates || g.View.Image.Topic(name) != nil || creation.topic(name)) {
			return true
		}
		denied = append(denied, deniedTopic(t.Topic, kafka.TopicID{}))
		return false
	})
	return denied
}

// describes is like Guard.topic, for Metadata.
func (g *Guard) describes(name string) bool {
	if g.topics != nil && g.topics.Allows(g.permissions.Topic, name) {
		g.pace(acl.Topic)
		return true
	}
	return g.topic(name) // logs a denial with its reason
}

func deniedTopic(name *string, id kafka.TopicID) kmsg.MetadataResponseTopic {
	topic := kmsg.NewMetadataResponseTopic()
	topic.Topic, topic.TopicID, topic.ErrorCode = name, id, topicDenied
	return topic
}

// describeTopicPartitions adds an error entry for each requested topic that the caller may not
// describe. The handler, rather than the Guard, leaves those topics out of the page, because the
// page size and cursor must not depend on them.
func (g *Guard) describeTopicPartitions(q *kmsg.DescribeTopicPartitionsRequest) kmsg.Response {
	if g.notLoaded() {
		g.handle = q.ResponseKind
	}
	return amend(g, func(r *kmsg.DescribeTopicPartitionsResponse) {
		seen := map[string]bool{}
		for i := range r.Topics {
			seen[*r.Topics[i].Topic] = true
			g.limitOperations(&r.Topics[i].AuthorizedOperations, acl.Topic, *r.Topics[i].Topic)
		}
		for _, t := range q.Topics {
			if !seen[t.Topic] && (q.Cursor == nil || t.Topic >= q.Cursor.Topic) && !g.topic(t.Topic) {
				topic := kmsg.NewDescribeTopicPartitionsResponseTopic()
				topic.Topic, topic.ErrorCode = &t.Topic, topicDenied
				r.Topics = append(r.Topics, topic)
			}
			seen[t.Topic] = true
		}
	})
}

func (g *Guard) describeCluster(q *kmsg.DescribeClusterRequest) kmsg.Response {
	if g.AtControllers && !g.cluster() {
		return g.denyCluster(q)
	}
	return amend(g, func(r *kmsg.DescribeClusterResponse) {
		g.limitOperations(&r.ClusterAuthorizedOperations, acl.Cluster, acl.ClusterName)
	})
}

// Key types of FindCoordinator. The handler rejects any other.
const (
	groupKey = iota
	transactionKey
	shareKey
)

func (g *Guard) findCoordinator(q *kmsg.FindCoordinatorRequest) kmsg.Response {
	allowed, code, message := g.group, groupDenied, new(string)
	switch q.CoordinatorType {
	case groupKey:
	case transactionKey:
		allowed, code = g.transactionalID, idDenied
	case shareKey:
		allowed, code = func(string) bool { return g.cluster() }, clusterDenied
		message = errorMessage(code)
	default:
		return g.handle()
	}
	if q.Version < 4 && !allowed(q.CoordinatorKey) {
		return &kmsg.FindCoordinatorResponse{ErrorCode: code, ErrorMessage: errorMessage(code),
			NodeID: int32(kafka.NoBroker), Port: -1}
	}
	denied := removeDenied(&q.CoordinatorKeys, allowed)
	return amend(g, func(r *kmsg.FindCoordinatorResponse) {
		for _, key := range denied {
			r.Coordinators = append(r.Coordinators, kmsg.FindCoordinatorResponseCoordinator{Key: key,
				ErrorCode: code, ErrorMessage: message, NodeID: int32(kafka.NoBroker), Port: -1})
		}
	})
}
