package model

import (
	"strings"

	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// FindCoordinator key types.
const (
	coordinatorOfGroup       = 0
	coordinatorOfTransaction = 1
	coordinatorOfShareGroup  = 2
)

const invalidRequest = "This most likely occurs because of a request being malformed by the" +
	" client library or the message was sent to an incompatible broker. See the broker logs for" +
	" more details."

// findCoordinator returns the only broker as the coordinator of every group and transactional ID,
// existing or not. A request has one key up to version 3 and many from version 4.
//
// The first request for a key type creates its internal topic, and may fail with
// COORDINATOR_NOT_AVAILABLE until that is ready.
func (k *Kafka) findCoordinator(x *Exchange, q *kmsg.FindCoordinatorRequest) kmsg.Response {
	response := kmsg.NewPtrFindCoordinatorResponse()
	seen, _ := x.Seen.(*kmsg.FindCoordinatorResponse)
	if seen == nil {
		seen = kmsg.NewPtrFindCoordinatorResponse()
	}
	if q.Version < 4 {
		one := kmsg.FindCoordinatorResponseCoordinator{ErrorCode: seen.ErrorCode, NodeID: seen.NodeID,
			Host: seen.Host, Port: seen.Port, ErrorMessage: seen.ErrorMessage}
		one = k.coordinatorOf(q, q.CoordinatorKey, &one)
		if one.ErrorCode == 0 {
			one.ErrorMessage = kmsg.StringPtr("NONE")
		}
		response.ErrorCode, response.ErrorMessage = one.ErrorCode, one.ErrorMessage
		response.NodeID, response.Host, response.Port = one.NodeID, one.Host, one.Port
		return response
	}
	for i, key := range q.CoordinatorKeys {
		one := kmsg.NewFindCoordinatorResponseCoordinator()
		if i < len(seen.Coordinators) {
			one = seen.Coordinators[i]
		}
		response.Coordinators = append(response.Coordinators, k.coordinatorOf(q, key, &one))
	}
	return response
}

// coordinatorOf returns the result for one key.
func (k *Kafka) coordinatorOf(q *kmsg.FindCoordinatorRequest, key string,
	seen *kmsg.FindCoordinatorResponseCoordinator) kmsg.FindCoordinatorResponseCoordinator {
	no := func(code kafka.ErrorCode, message string) kmsg.FindCoordinatorResponseCoordinator {
		return kmsg.FindCoordinatorResponseCoordinator{Key: key, NodeID: -1, Port: -1,
			ErrorCode: int16(code), ErrorMessage: &message}
	}
	coordinates := &k.Broker.Coordinates
	if q.CoordinatorType == coordinatorOfTransaction {
		coordinates = &k.Broker.CoordinatesTransactions
	}
	switch {
	case q.CoordinatorType < coordinatorOfGroup, q.CoordinatorType > coordinatorOfShareGroup,
		q.CoordinatorType == coordinatorOfShareGroup && q.Version < 4:
		return no(kafka.ErrInvalidRequest, invalidRequest)
	case q.CoordinatorType == coordinatorOfShareGroup &&
		(q.Version < 6 || strings.Count(key, ":") < 2): // a valid key is group:topicID:partition
		return no(kafka.ErrInvalidRequest, "")
	case q.CoordinatorType == coordinatorOfShareGroup:
		other := *seen // accept any result: not all brokers have a share coordinator
		other.Key = key
		return other
	case kafka.ErrorCode(seen.ErrorCode) == kafka.ErrCoordinatorNotAvailable && !*coordinates:
		return no(kafka.ErrCoordinatorNotAvailable, "The coordinator is not available.")
	}
	if b := &k.Broker; b.Host == "" {
		b.Host, b.Port = seen.Host, seen.Port
	}
	*coordinates = true
	return kmsg.FindCoordinatorResponseCoordinator{Key: key, NodeID: int32(k.Broker.ID),
		Host: k.Broker.Host, Port: k.Broker.Port, ErrorMessage: new(string)}
}
