package kafka

// Offset is the index of a record in its partition. Offsets are assigned consecutively, and are
// reused only after a truncation.
type Offset int64

// NoOffset is Kafka's -1: unknown, none, or not applicable.
const NoOffset Offset = -1

// Special timestamp values in a ListOffsets request. Sources: KIP-79, KIP-405, KIP-734, KIP-1005,
// KIP-1023.
const (
	LatestTimestamp        Timestamp = -1
	EarliestTimestamp      Timestamp = -2
	MaxTimestamp           Timestamp = -3
	EarliestLocalTimestamp Timestamp = -4
	LatestTieredTimestamp  Timestamp = -5
	EarliestPendingUpload  Timestamp = -6
)

// Position is a byte position in a file.
type Position int64

// LeaderEpoch increases by at least one with each election of a partition's leader.
type LeaderEpoch int32

// NoLeaderEpoch (-1) means that the epoch is unknown or should not be checked.
const NoLeaderEpoch LeaderEpoch = -1

// PartitionEpoch increases by one with each change to a partition's metadata.
type PartitionEpoch int32

// BrokerID is a node.id.
type BrokerID int32

// NoBroker (-1) means no broker. As a replica ID, it identifies a client.
const NoBroker BrokerID = -1

// BrokerEpoch is the metadata offset of a broker's registration record.
type BrokerEpoch int64

// Partition is a partition's zero-based index within its topic.
type Partition int32

// ProducerID identifies an idempotent producer.
type ProducerID int64

// NoProducerID marks a batch from a non-idempotent producer.
const NoProducerID ProducerID = -1

// ProducerEpoch fences older instances of the same producer.
type ProducerEpoch int16

// NoProducerEpoch is the epoch used with NoProducerID.
const NoProducerEpoch ProducerEpoch = -1

// Sequence numbers a producer's records in one partition. It wraps from
// 2^31-1 to 0. Source: KIP-98.
type Sequence int32

// NoSequence is the sequence used with NoProducerID.
const NoSequence Sequence = -1

// Plus returns s advanced by count records, wrapping around as in Kafka.
func (s Sequence) Plus(count int32) Sequence {
	return Sequence((int64(s) + int64(count)) & 0x7fffffff)
}
