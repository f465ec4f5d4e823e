package extension

import (
	"errors"

	"odradek/connect"
)

// ErrRewound means that a sink has moved back an offset in its target. It is no failure: the worker
// opens another sink at once, because only Resume can move its position.
var ErrRewound = errors.New("the sink has rewound its offsets")

// A sink's target is ahead of its group after a crash, but also after a restore of the brokers'
// disks, which gives the same offsets to other records. Only a witness that is stored in the target
// can distinguish the two. A sink whose target stores no offsets continues from the restored ones.

// WorkerEvidence describes a sink's partitions. The sink's methods may call it, except Close.
type WorkerEvidence interface {
	// Witness identifies the records that have been read, for a target that stores the offset next.
	// It is void with any other offset or topic ID.
	Witness(p connect.TopicPartition, next int64) string
	// GapEnd returns a bound, or 0, of the offsets that this sink has passed because retention or
	// compaction had removed them.
	GapEnd(p connect.TopicPartition) int64
	// LogStart requests the offset before which records have been deleted. Compaction leaves it.
	LogStart(p connect.TopicPartition) (int64, error)
}

// EvidenceKeeper is a connect.Resumer that stores witnesses.
type EvidenceKeeper interface {
	// UseWorker is called before Resume.
	UseWorker(WorkerEvidence)
	// StoredWitness returns the witness that Resume has found in the target, or "".
	StoredWitness(p connect.TopicPartition) string
}
