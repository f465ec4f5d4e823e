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
		return g.handleIfTransactionAllowed(q, *q.TransactionalID)
	}
	if !g.Authorizer.AuthorizeSome(&g.subject, g.permissions.Topic, acl.Topic).Allowed &&
		!g.cluster() {
		return txn.Reject(q, kafka.ErrClusterAuthorizationFailed)
	}
	return g.handle()
}

func (g *Guard) endTxn(q *kmsg.EndTxnRequest) kmsg.Response {
	return g.handleIfTransactionAllowed(q, q.TransactionalID)
}

// handleIfTransactionAllowed handles a request that needs only a permission on one transactional
// ID.
func (g *Guard) handleIfTransactionAllowed(q kmsg.Request, id string) kmsg.Response {
	if !g.transactionalID(id) {
		return txn.Reject(q, kafka.ErrTransactionalIDAuthorizationFailed)
	}
	return g.handle()
}

// addPartitionsToTxn adds no partitions if any is denied.
func (g *Guard) addPartitionsToTxn(q *kmsg.AddPartitionsToTxnRequest) kmsg.Response {
	if q.Version >= 4 {
		if !g.cluster() {
			return &kmsg.AddPartitionsToTxnResponse{ErrorCode: clusterDenied}
		}
		return g.handle()
	}
	mayUseID := g.transactionalID(q.TransactionalID)
	denied := func(t kmsg.AddPartitionsToTxnRequestTopic) bool { return !g.topic(t.Topic) }
	if mayUseID && !slices.ContainsFunc(q.Topics, denied) {
		return g.handle()
	}
	response := kmsg.NewPtrAddPartitionsToTxnResponse()
	for _, t := range q.Topics {
		topic, found := kmsg.AddPartitionsToTxnResponseTopic{Topic: t.Topic}, g.View.Image.Topic(t.Topic)
		mayWrite := g.may(g.permissions.Topic, acl.Topic, t.Topic) && !controller.IsInternal(t.Topic)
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
		return group.Reject(q, kafka.ErrTransactionalIDAuthorizationFailed)
	case !g.group(q.Group):
		return denyGroups(q)
	}
	var denied []kmsg.TxnOffsetCommitResponseTopic
	removeDenied(&q.Topics, func(t kmsg.TxnOffsetCommitRequestTopic) bool {
		code := g.topicError(q.Version >= 6, t.Topic, t.TopicID)
		if code != kafka.None {
			one := &kmsg.TxnOffsetCommitRequest{Topics: []kmsg.TxnOffsetCommitRequestTopic{t}}
			denied = append(denied, group.Reject(one, code).(*kmsg.TxnOffsetCommitResponse).Topics...)
		}
		return code == kafka.None
	})
	return amendRest(g, q, len(q.Topics), func(r *kmsg.TxnOffsetCommitResponse) {
		r.Topics = append(r.Topics, denied...)
	})
}

func (g *Guard) describeTransactions(q *kmsg.DescribeTransactionsRequest) kmsg.Response {
	denied := removeDenied(&q.TransactionalIDs, g.transactionalID)
	return amend(g, func(r *kmsg.DescribeTransactionsResponse) {
		for i := range r.TransactionStates {
			state := &r.TransactionStates[i]
			// clone first: entries for a repeated ID share this slice
			state.Topics = slices.Clone(state.Topics)
			removeDenied(&state.Topics, func(t kmsg.DescribeTransactionsResponseTransactionStateTopic) bool {
				return !g.hidesTopic(t.Topic)
			})
		}
		for _, id := range denied {
			r.TransactionStates = append(r.TransactionStates,
				kmsg.DescribeTransactionsResponseTransactionState{TransactionalID: id, ErrorCode: idDenied})
		}
	})
}

func (g *Guard) listTransactions(*kmsg.ListTransactionsRequest) kmsg.Response {
	return amend(g, func(r *kmsg.ListTransactionsResponse) {
		removeDenied(&r.TransactionStates, func(s kmsg.ListTransactionsResponseTransactionState) bool {
			return g.may(g.permissions.TransactionalID, acl.TransactionalID, s.TransactionalID)
		})
	})
}
