package harness

import (
	"reflect"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
)

// RejectsProduce reports whether an error proves that the batch was not and will not be appended.
// Other errors leave the outcome unknown. Every history check depends on this table; see
// docs/internals/simulation.md.
func RejectsProduce(code kafka.ErrorCode) bool {
	switch code {
	case kafka.ErrCorruptMessage, kafka.ErrUnknownTopicOrPartition, kafka.ErrUnknownTopicID,
		kafka.ErrMessageTooLarge, kafka.ErrRecordListTooLarge, kafka.ErrInvalidRecord,
		kafka.ErrInvalidTimestamp, kafka.ErrUnsupportedCompressionType,
		kafka.ErrInvalidRequiredAcks, kafka.ErrInvalidProducerEpoch,
		kafka.ErrOutOfOrderSequenceNumber, kafka.ErrInvalidProducerIDMapping,
		kafka.ErrInvalidTxnState, kafka.ErrNotEnoughReplicas, kafka.ErrInvalidTopicException,
		kafka.ErrUnsupportedForMessageFormat, kafka.ErrInvalidRequest:
		return true
	}
	return false
}

// IsRetriableProduce reports whether a real client retries a batch after an error. Source: Kafka's
// RetriableException.
func IsRetriableProduce(code kafka.ErrorCode) bool {
	switch code {
	case kafka.ErrRequestTimedOut, kafka.ErrNotLeaderOrFollower, kafka.ErrKafkaStorageError,
		kafka.ErrNotEnoughReplicas, kafka.ErrNotEnoughReplicasAfterAppend,
		kafka.ErrNetworkException, kafka.ErrLeaderNotAvailable, kafka.ErrCorruptMessage,
		kafka.ErrUnknownServerError:
		return true
	}
	return false
}

// RejectsChange reports whether an error from a metadata change or from DeleteRecords proves that
// the request had no effect.
func RejectsChange(code kafka.ErrorCode) bool {
	switch code {
	case kafka.ErrUnknownServerError, kafka.ErrRequestTimedOut, kafka.ErrKafkaStorageError,
		kafka.ErrNetworkException, kafka.ErrNotLeaderOrFollower, kafka.ErrNotController,
		kafka.ErrBrokerNotAvailable:
		return false
	}
	return code != kafka.None
}

// IsRetriableInTxn reports whether a transactional producer retries after an error.
func IsRetriableInTxn(code kafka.ErrorCode) bool {
	switch code {
	case kafka.ErrConcurrentTransactions, kafka.ErrNotCoordinator, kafka.ErrCoordinatorNotAvailable,
		kafka.ErrCoordinatorLoadInProgress, kafka.ErrUnknownTopicOrPartition, kafka.ErrUnknownTopicID:
		return true
	}
	return IsRetriableProduce(code)
}

// IsTransientInCluster reports whether code is an error that a change of leader, ISR or metadata
// can cause.
func IsTransientInCluster(code kafka.ErrorCode) bool {
	switch code {
	case kafka.ErrUnknownTopicOrPartition, kafka.ErrUnknownTopicID, kafka.ErrNotEnoughReplicas,
		kafka.ErrNotEnoughReplicasAfterAppend, kafka.ErrOffsetNotAvailable, kafka.ErrLeaderNotAvailable,
		kafka.ErrInvalidReplicationFactor, kafka.ErrNotLeaderOrFollower,
		kafka.ErrUnknownLeaderEpoch, kafka.ErrFencedLeaderEpoch:
		return true
	}
	return false
}

// IsTransient reports whether a response has a temporary error caused by startup or a slow disk.
func IsTransient(response kmsg.Response) bool {
	return HasError(response, kafka.ErrNotLeaderOrFollower, kafka.ErrLeaderNotAvailable,
		kafka.ErrRequestTimedOut, kafka.ErrCoordinatorLoadInProgress, kafka.ErrCoordinatorNotAvailable,
		kafka.ErrNotCoordinator, kafka.ErrNotController, kafka.ErrKafkaStorageError)
}

// IsNoCoordinator reports whether an error means that the coordinator is unavailable.
func IsNoCoordinator(code kafka.ErrorCode) bool {
	return code == kafka.ErrNotCoordinator || code == kafka.ErrCoordinatorLoadInProgress ||
		code == kafka.ErrCoordinatorNotAvailable
}

// HasCode reports whether wanted returns true for any ErrorCode field of the response, at any
// depth.
func HasCode(response kmsg.Response, wanted func(kafka.ErrorCode) bool) bool {
	return containsCode(reflect.ValueOf(response), wanted)
}

// HasError reports whether a response, which may be nil, has one of the error codes at any depth.
func HasError(response kmsg.Response, codes ...kafka.ErrorCode) bool {
	return HasCode(response, func(code kafka.ErrorCode) bool { return slices.Contains(codes, code) })
}

func containsCode(part reflect.Value, wanted func(kafka.ErrorCode) bool) bool {
	switch part.Kind() {
	case reflect.Pointer:
		return !part.IsNil() && containsCode(part.Elem(), wanted)
	case reflect.Slice:
		for i := 0; i < part.Len() && part.Type().Elem().Kind() == reflect.Struct; i++ {
			if containsCode(part.Index(i), wanted) {
				return true
			}
		}
	case reflect.Struct:
		for i := range part.NumField() {
			field := part.Field(i)
			if field.CanInt() && wanted(kafka.ErrorCode(field.Int())) &&
				part.Type().Field(i).Name == "ErrorCode" || containsCode(field, wanted) {
				return true
			}
		}
	}
	return false
}
