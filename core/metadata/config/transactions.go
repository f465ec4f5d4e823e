package config

// Names of the node settings for transactions and __transaction_state. Source: Kafka 4.4,
// TransactionStateManagerConfig and TransactionLogConfig.
const (
	TransactionCleanupIntervalMs = "transaction.remove.expired.transaction.cleanup.interval.ms"
	TransactionMaxTimeoutMs      = "transaction.max.timeout.ms"
	TransactionTopicMinISR       = "transaction.state.log.min.isr"
	TransactionTopicPartitions   = "transaction.state.log.num.partitions"
	TransactionTopicReplicas     = "transaction.state.log.replication.factor"
	TransactionTopicSegmentBytes = "transaction.state.log.segment.bytes"
	TransactionVerification      = "transaction.partition.verification.enable"
	TransactionalIDExpirationMs  = "transactional.id.expiration.ms"
)

// TransactionSettings configures transactions and __transaction_state. All times are in
// milliseconds.
type TransactionSettings struct {
	// MaxTimeoutMs is the longest transaction timeout that a producer may request.
	MaxTimeoutMs int64
	// IDExpirationMs is how long an unused transactional ID is kept, and CleanupIntervalMs the
	// interval between expiry checks.
	IDExpirationMs    int64
	CleanupIntervalMs int64
	// Verification is set if a leader checks with the coordinator that the producer has added the
	// partition to its transaction.
	Verification bool
	// TopicPartitions and the following fields apply when __transaction_state is created.
	TopicPartitions   int32
	TopicMinISR       int32
	TopicSegmentBytes int
}

// TransactionSettings returns the current node settings for transactions.
func (l Layers) TransactionSettings() TransactionSettings {
	text := func(name string) string { value, _, _ := l.BrokerValue(name); return value }
	long := func(name string) int64 { return number(text(name)) }
	return TransactionSettings{
		MaxTimeoutMs:      long(TransactionMaxTimeoutMs),
		IDExpirationMs:    long(TransactionalIDExpirationMs),
		CleanupIntervalMs: long(TransactionCleanupIntervalMs),
		Verification:      text(TransactionVerification) == "true",
		TopicPartitions:   int32(long(TransactionTopicPartitions)),
		TopicMinISR:       int32(long(TransactionTopicMinISR)),
		TopicSegmentBytes: int(long(TransactionTopicSegmentBytes)),
	}
}
