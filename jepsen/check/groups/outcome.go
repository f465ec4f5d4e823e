package groups

import "odradek/core/kafka"

// Indeterminate reports whether a request to a group coordinator may have taken effect although it
// failed with code. Any other error proves that the request had no effect.
func Indeterminate(code kafka.ErrorCode) bool {
	switch code {
	case kafka.ErrUnknownServerError, kafka.ErrRequestTimedOut, kafka.ErrCoordinatorNotAvailable,
		kafka.ErrNotCoordinator, kafka.ErrKafkaStorageError, kafka.ErrNotLeaderOrFollower:
		return true
	}
	return false
}
