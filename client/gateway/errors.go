package gateway

import (
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kerr"
)

// PermanentError is a class of errors that a retry does not fix. Test for one with errors.Is.
type PermanentError string

// The classes of permanent errors.
const (
	ErrStopped PermanentError = "stopped"

	ErrAuthentication   PermanentError = "connection rejected"
	ErrAuthorization    PermanentError = "not authorized"
	ErrRecordTooLarge   PermanentError = "record too large"
	ErrOffsetOutOfRange PermanentError = "offset out of range"
	// ErrUnknownTopic is reported only when stale metadata is no longer a likely cause.
	ErrUnknownTopic   PermanentError = "topic was deleted or does not exist"
	ErrInstanceFenced PermanentError = "another process has this instance ID"
	// ErrInterrupted is reported only with ReaderConfig.Contiguous.
	ErrInterrupted PermanentError = "the leader or its connection has changed"
	// ErrInvalid is a rejected setting, name or record.
	ErrInvalid PermanentError = "rejected as invalid"
)

// Error implements error.
func (e PermanentError) Error() string { return string(e) }

// PartitionError is implemented by the error of one partition of a request.
type PartitionError interface {
	error
	Partition() TopicPartition
}

// Retriable reports whether err is an error that wraps no PermanentError.
func Retriable(err error) bool {
	_, permanent := errors.AsType[PermanentError](err)
	return err != nil && !permanent
}

// CodeError returns the classified error for a Kafka error code, or nil for 0.
func CodeError(code int16) error { return Classify(kerr.ErrorForCode(code)) }

// Classify wraps a permanent Kafka error with the matching PermanentError, and adds the remedy for
// its code, so callers need not guess one. It returns any other error unchanged.
// UNKNOWN_TOPIC_OR_PARTITION stays retriable, because a broker's metadata may be stale, and so does
// INVALID_REPLICATION_FACTOR, because brokers may be restarting.
func Classify(err error) error {
	code, ok := errors.AsType[*kerr.Error](err)
	if _, classified := errors.AsType[remedied](err); !ok || classified || !Retriable(err) {
		return err
	}
	if remedy := remedyFor(code); remedy != "" {
		err = remedied{err, remedy}
	}
	if class := classOf(code); class != "" {
		return fmt.Errorf("%w: %w", class, err)
	}
	return err
}

// remedied is a Kafka error with the remedy for its code.
type remedied struct {
	cause  error
	remedy string
}

func (e remedied) Error() string { return fmt.Sprintf("%v (%s)", e.cause, e.remedy) }
func (e remedied) Unwrap() error { return e.cause }

// classOf returns "" for a retriable code.
func classOf(code *kerr.Error) PermanentError {
	switch code {
	case kerr.SaslAuthenticationFailed, kerr.UnsupportedSaslMechanism, kerr.IllegalSaslState:
		return ErrAuthentication
	case kerr.TopicAuthorizationFailed, kerr.GroupAuthorizationFailed,
		kerr.ClusterAuthorizationFailed, kerr.TransactionalIDAuthorizationFailed:
		return ErrAuthorization
	case kerr.MessageTooLarge, kerr.RecordListTooLarge:
		return ErrRecordTooLarge
	case kerr.OffsetOutOfRange:
		return ErrOffsetOutOfRange
	case kerr.FencedInstanceID:
		return ErrInstanceFenced
	case kerr.InvalidTopicException, kerr.InvalidPartitions, kerr.InvalidConfig, kerr.InvalidRequest,
		kerr.PolicyViolation, kerr.InvalidRecord, kerr.InvalidTimestamp, kerr.InvalidGroupID,
		kerr.InvalidSessionTimeout, kerr.InconsistentGroupProtocol, kerr.GroupMaxSizeReached,
		kerr.InvalidTransactionTimeout, kerr.OffsetMetadataTooLarge, kerr.InvalidCommitOffsetSize,
		kerr.UnsupportedVersion, kerr.UnsupportedCompressionType, kerr.UnsupportedForMessageFormat:
		return ErrInvalid
	}
	return ""
}

// remedyFor returns "" if the code alone does not determine a remedy.
func remedyFor(code *kerr.Error) string {
	switch code {
	case kerr.SaslAuthenticationFailed:
		return "correct the SASL credentials"
	case kerr.UnsupportedSaslMechanism:
		return "use a SASL mechanism from the listener's sasl.enabled.mechanisms"
	case kerr.IllegalSaslState:
		return "remove the SASL option, or connect to a listener that uses SASL"
	case kerr.TopicAuthorizationFailed:
		return "grant the principal the topic ACL for this operation: Read to describe or fetch, " +
			"Write to produce, Alter to add partitions, or else Create, Delete or DescribeConfigs"
	case kerr.GroupAuthorizationFailed:
		return "grant the principal the group ACL for this operation: Read, or Delete to delete"
	case kerr.TransactionalIDAuthorizationFailed:
		return "grant the principal Write on the transactional ID, as a prefixed ACL"
	case kerr.ClusterAuthorizationFailed:
		return "to produce, grant the principal Write on the topics or IdempotentWrite on the cluster"
	case kerr.InvalidReplicationFactor:
		return "start more brokers, configure a lower replication factor, or create the topic yourself"
	case kerr.PolicyViolation:
		return "create the topic yourself, with settings that the brokers' policy allows"
	case kerr.NotEnoughReplicas, kerr.NotEnoughReplicasAfterAppend:
		return "start the partition's other replicas, or lower the topic's min.insync.replicas"
	case kerr.InvalidTimestamp:
		return "correct the timestamp, or raise the topic's message.timestamp.after.max.ms or " +
			"message.timestamp.before.max.ms"
	case kerr.InvalidSessionTimeout:
		return "configure a session timeout between the brokers' group.min.session.timeout.ms and " +
			"group.max.session.timeout.ms"
	case kerr.InconsistentGroupProtocol:
		return "stop the other kind of client that uses this group, or choose another ID"
	case kerr.GroupMaxSizeReached:
		return "run fewer members, or raise the brokers' group.max.size"
	case kerr.InvalidTransactionTimeout:
		return "raise the brokers' transaction.max.timeout.ms, whose default is 900000"
	case kerr.OffsetMetadataTooLarge:
		return "raise the brokers' offset.metadata.max.bytes"
	}
	return ""
}

// Failed returns the result of a commit that failed before its final request was sent: Fenced if
// err is a stale generation or producer epoch, and otherwise Aborted.
func Failed(err error) CommitResult {
	result := CommitResult{Outcome: Aborted, Err: Classify(err)}
	switch code, _ := errors.AsType[*kerr.Error](err); code {
	case kerr.ProducerFenced, kerr.InvalidProducerEpoch, kerr.IllegalGeneration,
		kerr.UnknownMemberID, kerr.FencedInstanceID:
		result.Outcome = Fenced
	}
	return result
}
