package quorum

import (
	"odradek/core/kafka"
	"odradek/core/task"
)

// Verifier is a Machine that checks the log's batches before they are sent to another node.
type Verifier interface {
	// VerifyLog calls log.(*Log).Verify, and starts repairing any corruption.
	VerifyLog(t *task.Task, from kafka.Offset, bytesMax int) error
}

func (q *Quorum) verify(t *task.Task, from kafka.Offset, bytesMax int) error {
	if v, ok := q.Machine.(Verifier); ok {
		return v.VerifyLog(t, from, bytesMax)
	}
	return nil
}
