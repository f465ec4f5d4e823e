package harness

// The coverage sites of the share group workload.
const (
	AckConfirmedInFaults = "queues: an acknowledgement is confirmed during the fault phase"
	LateAckRejected      = "queues: an acknowledgement without the lock is rejected"
	InvalidAckRejected   = "queues: an invalid acknowledgement batch is rejected"
	ShareEpochRejected   = "queues: a wrong share session epoch is rejected"
	ShareSessionReplaced = "queues: a new connection replaces a share session"
	LockRenewed          = "queues: a lock is renewed"
	LastDelivery         = "queues: a record reaches the delivery limit"
	DeadLetterCopied     = "queues: a dead letter contains its record"
	QueuePartitionAdded  = "queues: a partition is added"
	JobsDeleted          = "queues: records are deleted"
	ShareOffsetsReset    = "queues: a start offset is reset"
	StaleDelivery        = "queues: records are delivered by a leader that may be deposed"
)

// QueueSites returns the sites that a few runs of the workload must reach.
func QueueSites() []string {
	return []string{AckConfirmedInFaults, LateAckRejected, InvalidAckRejected, ShareEpochRejected,
		ShareSessionReplaced, LockRenewed, LastDelivery, DeadLetterCopied, QueuePartitionAdded,
		JobsDeleted, ShareOffsetsReset}
}
