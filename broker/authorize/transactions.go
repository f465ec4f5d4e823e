package authorize

import (
	"slices"

	"odradek/controller"
	"odradek/core/acl"
	"odradek/core/coordinator/group"
	"odradek/core/coordinator/txn"
	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

func (g *Guard) initProducerID(q *kmsg.InitProducerIDRequest) kmsg.Response {
	if q.TransactionalID != nil {
		return g.inTransaction(q, *q.TransactionalID)
	}
	if !g.Authorizer.AuthorizeSome(&g.who, g.rights.Topic, acl.Topic).Allowed && !g.cluster() {
		return txn.Refuse(q, kafka.ErrClusterAuthorizationFailed)
	}
	return g.handle()
}

func (g *Guard) endTxn(q *kmsg.EndTxnRequest) kmsg.Response {
	return g.inTransaction(q, q.TransactionalID)
}

// inTransaction answers a request that needs a right to one transactional id and nothing else.
func (g *Guard) inTransaction(q kmsg.Request, id string) kmsg.Response {
	if !g.transactionalID(id) {
		return txn.Refuse(q, kafka.ErrTransactionalIDAuthorizationFailed)
	}
	return g.handle()
}

// addPartitionsToTxn adds no partition if one is refused.
func (g *Guard) addPartitionsToTxn(q *kmsg.AddPartitionsToTxnRequest) kmsg.Response {
	if q.Version >= 4 {
		if !g.cluster() {
			return &kmsg.AddPartitionsToTxnResponse{ErrorCode: clusterDenied}
		}
		return g.handle()
	}
	mayUseID := g.transactionalID(q.TransactionalID)
	refused := func(t kmsg.AddPartitionsToTxnRequestTopic) bool { return !g.topic(t.Topic) }
	if mayUseID && !slices.ContainsFunc(q.Topics, refused) {
		return g.handle()
	}
	response := kmsg.NewPtrAddPartitionsToTxnResponse()
	for _, t := range q.Topics {
		topic, found := kmsg.AddPartitionsToTxnResponseTopic{Topic: t.Topic}, g.View.Image.Topic(t.Topic)
		mayWrite := g.may(g.rights.Topic, acl.Topic, t.Topic) && !controller.IsInternal(t.Topic)
		for _, p := range t.Partitions {
			code := int16(kafka.ErrOperationNotAttempted)
			switch {
			case !mayUseID:
				code = idDenied
			case !mayWrite:
				code = topicDenied
			case found == nil || found.Partition(kafka.Partition(p)) == nil:
				code = int16(kafka.ErrUnknownTopicOrPartition)
			}
			topic.Partitions = append(topic.Partitions,
				kmsg.AddPartitionsToTxnResponseTopicPartition{Partition: p, ErrorCode: code})
		}
		response.Topics = append(response.Topics, topic)
	}
	return response
}

func (g *Guard) addOffsetsToTxn(q *kmsg.AddOffsetsToTxnRequest) kmsg.Response {
	switch {
	case !g.transactionalID(q.TransactionalID):
		return &kmsg.AddOffsetsToTxnResponse{ErrorCode: idDenied}
	case !g.group(q.Group):
		return &kmsg.AddOffsetsToTxnResponse{ErrorCode: groupDenied}
	}
	return g.handle()
}

func (g *Guard) txnOffsetCommit(q *kmsg.TxnOffsetCommitRequest) kmsg.Response {
	switch {
	case !g.transactionalID(q.TransactionalID):
		return group.Refuse(q, kafka.ErrTransactionalIDAuthorizationFailed)
	case !g.group(q.Group):
		return refuseGroups(q)
	}
	refused := *q
	refused.Topics = take(&q.Topics, func(t kmsg.TxnOffsetCommitRequestTopic) bool {
		return g.topic(t.Topic)
	})
	return amendRest(g, q, len(q.Topics), func(r *kmsg.TxnOffsetCommitResponse) {
		answer := group.Refuse(&refused, kafka.ErrTopicAuthorizationFailed)
		r.Topics = append(r.Topics, answer.(*kmsg.TxnOffsetCommitResponse).Topics...)
	})
}

func (g *Guard) describeTransactions(q *kmsg.DescribeTransactionsRequest) kmsg.Response {
	refused := take(&q.TransactionalIDs, g.transactionalID)
	return amend(g, func(r *kmsg.DescribeTransactionsResponse) {
		for i := range r.TransactionStates {
			state := &r.TransactionStates[i]
			state.Topics = slices.Clone(state.Topics) // the states of an id that is named twice share it
			take(&state.Topics, func(t kmsg.DescribeTransactionsResponseTransactionStateTopic) bool {
				return !g.hidesTopic(t.Topic)
			})
		}
		for _, id := range refused {
			r.TransactionStates = append(r.TransactionStates,
				kmsg.DescribeTransactionsResponseTransactionState{TransactionalID: id, ErrorCode: idDenied})
		}
	})
}

func (g *Guard) listTransactions(*kmsg.ListTransactionsRequest) kmsg.Response {
	return amend(g, func(r *kmsg.ListTransactionsResponse) {
		take(&r.TransactionStates, func(one kmsg.ListTransactionsResponseTransactionState) bool {
			return g.may(g.rights.TransactionalID, acl.TransactionalID, one.TransactionalID)
		})
	})
}
