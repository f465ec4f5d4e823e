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

	ErrAuthentication PermanentError = "connection rejected (check the TLS and SASL options)"
	ErrAuthorization  PermanentError = "not authorized (check the principal's ACLs)"
	ErrRecordTooLarge PermanentError = "record too large (raise the topic's max.message.bytes " +
		"and kgo.ProducerBatchMaxBytes)"
	ErrOffsetOutOfRange PermanentError = "offset out of range"
	// ErrUnknownTopic is reported only when stale metadata is no longer a likely cause.
	ErrUnknownTopic   PermanentError = "topic was deleted or does not exist"
	ErrInstanceFenced PermanentError = "another process has this instance ID (set a unique one)"
	// ErrInvalid is a rejected setting, name or record.
	ErrInvalid PermanentError = "rejected as invalid"
)

// Error implements error.
func (e PermanentError) Error() string { return string(e) }

// Retriable reports whether err is an error that wraps no PermanentError.
func Retriable(err error) bool {
	_, permanent := errors.AsType[PermanentError](err)
	return err != nil && !permanent
}

// CodeError returns the classified error for a Kafka error code, or nil for 0.
func CodeError(code int16) error { return Classify(kerr.ErrorForCode(code)) }

// Classify wraps a permanent Kafka error with the matching PermanentError, and returns any other
// error unchanged. UNKNOWN_TOPIC_OR_PARTITION stays retriable, because a broker's metadata may be
// stale, and so does INVALID_REPLICATION_FACTOR, because brokers may be restarting.
func Classify(err error) error {
	code, ok := errors.AsType[*kerr.Error](err)
	if !ok || !Retriable(err) {
		return err
	}
	var class PermanentError
	switch code {
	case kerr.SaslAuthenticationFailed, kerr.UnsupportedSaslMechanism, kerr.IllegalSaslState:
		class = ErrAuthentication
	case kerr.TopicAuthorizationFailed, kerr.GroupAuthorizationFailed,
		kerr.ClusterAuthorizationFailed, kerr.TransactionalIDAuthorizationFailed:
		class = ErrAuthorization
	case kerr.MessageTooLarge, kerr.RecordListTooLarge:
		class = ErrRecordTooLarge
	case kerr.OffsetOutOfRange:
		class = ErrOffsetOutOfRange
	case kerr.InvalidTimestamp:
		return fmt.Errorf("%w (correct the timestamp, or raise the topic's "+
			"message.timestamp.after.max.ms or message.timestamp.before.max.ms): %w", ErrInvalid, err)
	case kerr.FencedInstanceID:
		class = ErrInstanceFenced
	case kerr.InvalidTopicException, kerr.InvalidPartitions, kerr.InvalidConfig, kerr.InvalidRequest,
		kerr.PolicyViolation, kerr.InvalidRecord, kerr.InvalidGroupID,
		kerr.InvalidSessionTimeout, kerr.InconsistentGroupProtocol, kerr.GroupMaxSizeReached,
		kerr.InvalidTransactionTimeout, kerr.OffsetMetadataTooLarge, kerr.InvalidCommitOffsetSize,
		kerr.UnsupportedVersion, kerr.UnsupportedCompressionType, kerr.UnsupportedForMessageFormat:
		class = ErrInvalid
	default:
		return err
	}
	return fmt.Errorf("%w: %w", class, err)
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
