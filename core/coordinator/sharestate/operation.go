package sharestate

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/coordinator/sharestate/record"
	"odradek/core/kafka"
)

// Operation is the part of a share state request that concerns one share partition. The partitions
// of a request usually have different coordinators, so a Coordinator accepts single operations, not
// whole requests.
type Operation struct {
	// API is the key of a share state API (83 to 87).
	API kmsg.Key
	Key record.Key
	// StateEpoch and StartOffset are for Initialize and Write, and LeaderEpoch for Read and Write.
	StateEpoch  int32
	LeaderEpoch kafka.LeaderEpoch
	StartOffset kafka.Offset
	// Overwrite makes Initialize replace the state even if the state epoch is unchanged.
	Overwrite bool
	// DeliveryCompleteCount and Ranges are for Write. The ranges may overlap, and are not retained.
	DeliveryCompleteCount int32
	Ranges                []record.Range
}

// Outcome is the result of an Operation. Only successful reads set the fields after Message.
type Outcome struct {
	Code                  kafka.ErrorCode
	Message               *string
	StateEpoch            int32
	LeaderEpoch           kafka.LeaderEpoch
	StartOffset           kafka.Offset
	DeliveryCompleteCount int32
	Ranges                []record.Range
}

// Request carries an Operation through the coordinator runtime, which never encodes it. The
// embedded interface stays nil.
type Request struct {
	kmsg.Request
	Operation Operation
}

// Response carries an Outcome through the coordinator runtime.
type Response struct {
	kmsg.Response
	Outcome Outcome
}

// Failure returns the outcome of a failed operation.
func Failure(code kafka.ErrorCode, message string) Outcome {
	return Outcome{Code: code, Message: &message}
}
