package gateway

import (
	"cmp"
	"fmt"
	"time"

	"odradek/core/batch"
)

// Gateway is one process's access to a cluster.
//
// Once the process has been asked to stop, Sleep, NewProducer, Member.Join, Reader.Poll and the
// methods of Admin fail with ErrStopped. Existing producers and Member.Leave still work, so that
// the caller can commit and leave.
type Gateway interface {
	Clock
	Admin
	// NewMember returns a member that has not joined its group yet. It sends no request.
	NewMember(MemberConfig) (Member, error)
	// NewReader returns a reader with no partitions and its own connections. It sends no request.
	NewReader(ReaderConfig) (Reader, error)
	// NewProducer returns an initialized producer. It fences earlier producers with the same
	// transactional ID, and waits until their open transaction has been aborted or completed.
	NewProducer(ProducerConfig) (Producer, error)
	// IgnoreStop calls f with a gateway on which nothing fails with ErrStopped, for work that must
	// precede a commit. The work must end by itself.
	IgnoreStop(f func(Gateway) error) error
}

// Clock is real or simulated time.
type Clock interface {
	// Now returns the wall-clock time. The difference between two results is monotonic.
	Now() time.Time
	// Sleep blocks for d. Its only error is ErrStopped.
	Sleep(d time.Duration) error
}

// TopicPartition identifies a partition.
type TopicPartition struct {
	Topic     string
	Partition int32
}

// String returns Kafka's notation, such as "orders-3".
func (p TopicPartition) String() string { return fmt.Sprintf("%s-%d", p.Topic, p.Partition) }

// Compare orders by topic, then by partition.
func (p TopicPartition) Compare(q TopicPartition) int {
	return cmp.Or(cmp.Compare(p.Topic, q.Topic), cmp.Compare(p.Partition, q.Partition))
}

// Record is a Kafka record. A nil key or value is null, which differs from empty.
type Record struct {
	Key, Value []byte
	Headers    []Header
	Timestamp  int64 // milliseconds since the Unix epoch
	Offset     int64 // ignored by Producer.Send
}

// Header is a record header.
type Header = batch.Header

// NoOffset is the offset of a partition for which a group has committed nothing.
const NoOffset = -1

// Offset is a position in a partition: the offset of the next record.
type Offset struct {
	TopicPartition
	Offset   int64
	Metadata string // set only for committed offsets; brokers accept 4,096 bytes by default
}
