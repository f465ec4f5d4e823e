package check

import (
	"encoding/binary"
	"math"
	"math/bits"

	"odradek/core/kafka"
)

// Event is the sequence number of a call or return, in the order in which the recorder saw them. No
// two calls or returns share a number.
type Event int64

// Never is the return event of a call that got no response.
const Never Event = math.MaxInt64

// Outcome is the result of an operation as far as the client knows.
type Outcome uint8

const (
	// Unknown means that the operation may have taken effect or may still do so, as after a timeout, a
	// lost connection or an inconclusive error.
	Unknown Outcome = iota
	// OK means that the broker reported success.
	OK
	// Failed means that the broker rejected every attempt with an error that rules out any effect.
	Failed
)

// Operation holds the fields common to all operations.
type Operation struct {
	// ID identifies the operation in violations. The recorder should make it unique.
	ID int
	// Process identifies the client. Each process is one session, whose reads must be monotonic.
	Process int
	// Call is the event of the first attempt, and Return that of the last response.
	Call, Return Event
	Outcome      Outcome
}

// Values of Produce.Acks, as in the protocol.
const (
	AcksNone   int16 = 0
	AcksLeader int16 = 1
	AcksAll    int16 = -1
)

// Produce is one batch sent to one partition, including all retries.
type Produce struct {
	Operation
	Partition kafka.TopicPartition
	// Records are the hashes of the batch's records, in their order.
	Records []Hash
	// For a compacted topic, Keys holds the hashes of the records' keys, and Tombstones marks those
	// with a null value.
	Keys       []Hash
	Tombstones []bool
	Acks       int16
	// Base is the base offset in the response, or kafka.NoOffset.
	Base kafka.Offset
	// ProducerID identifies an idempotent producer, or is kafka.NoProducerID.
	ProducerID kafka.ProducerID
	// Sends is the number of attempts, including retries. Without idempotence, each may append a copy.
	Sends int
}

// Idempotent reports whether the batch may be in the log only once, however
// often it was sent.
func (p *Produce) Idempotent() bool { return p.ProducerID != kafka.NoProducerID }

// Record is a record that a client read.
type Record struct {
	Offset kafka.Offset
	Hash   Hash
}

// Fetch is one partition's part of a Fetch request. It is ignored unless its outcome is OK.
type Fetch struct {
	Operation
	Partition kafka.TopicPartition
	// Offset is the fetch offset.
	Offset kafka.Offset
	// Records are the returned records, in order. Those of the first batch that precede Offset may be
	// omitted.
	Records []Record
	// HighWatermark and LogStart are the values in the response.
	HighWatermark kafka.Offset
	LogStart      kafka.Offset
}

// ListOffsets is a request for a partition's earliest or latest offset.
type ListOffsets struct {
	Operation
	Partition kafka.TopicPartition
	// Earliest selects the log start offset instead of the high watermark.
	Earliest bool
	Offset   kafka.Offset
}

// DeleteRecords moves the log start offset up.
type DeleteRecords struct {
	Operation
	Partition kafka.TopicPartition
	// Before is the first offset to keep, or kafka.NoOffset for the high
	// watermark.
	Before kafka.Offset
	// LogStart is the log start offset in a successful response.
	LogStart kafka.Offset
}

// Scan is a read of a whole partition with no produce in flight, for example after the final
// restart. A partition's last scan defines its final log.
type Scan struct {
	Operation
	Partition kafka.TopicPartition
	// LogStart and End are the readable range, [LogStart, End).
	LogStart, End kafka.Offset
	// Records holds the records from LogStart onwards.
	Records []Record
	// Batches lists the batches of a compacted topic, including empty ones. It is nil if the scanner
	// did not record them.
	Batches []Batch
}

// Rules describes the guarantees of the cluster under test.
type Rules struct {
	// StaleFetch allows a follower or a deposed leader to serve fetches. A high watermark is then
	// compared only with earlier responses to the same process.
	StaleFetch bool
	// Elections allows leader changes. A response may come from a deposed leader, or from a new one
	// whose high watermark lags, so reported start and end offsets may be stale.
	Elections bool
	// Retention allows the log start offset to advance without DeleteRecords.
	Retention bool
	// Compacted allows a record to be removed once its key has a newer one; see compaction.go.
	Compacted bool
	// TombstonesStay means that compaction never removes a tombstone that is its key's newest record.
	TombstonesStay bool
}

// History holds the clients' operations and their results, in any order.
type History struct {
	Rules    Rules
	Produces []Produce
	Fetches  []Fetch
	Lists    []ListOffsets
	Deletes  []DeleteRecords
	Scans    []Scan
	// Gone lists the partitions that were deleted and could not be scanned.
	Gone []kafka.TopicPartition
	// Names holds the topic names for messages. A topic without one is shown by its ID.
	Names map[kafka.TopicID]string
	// TombstoneMayExpire reports whether a batch's tombstones can have outlived delete.retention.ms by
	// an event. If it is set, it replaces Rules.TombstonesStay.
	TombstoneMayExpire func(p *Produce, by Event) bool `json:"-"`
	// ProducerMayExpire reports whether a producer whose last batch is p can have outlived
	// producer.id.expiration.ms by an event. If it is nil, producers never expire.
	ProducerMayExpire func(p *Produce, by Event) bool `json:"-"`
}

// Hash identifies a record by its contents.
type Hash uint64

// HashOf hashes the parts of a record (key, value, headers ...). It includes each part's length, so
// that null differs from empty, and moving bytes from one part to the next changes the hash. It
// consumes eight bytes at a time for speed, because every record of a history is hashed.
func HashOf(parts ...[]byte) Hash {
	hash := uint64(0x6A09E667F3BCC908)
	for _, part := range parts {
		length := uint64(len(part)) + 1
		if part == nil {
			length = 0
		}
		hash = mix(hash, length)
		if len(part) >= longPart {
			hash, part = mixLong(hash, part)
		}
		for ; len(part) >= 8; part = part[8:] {
			hash = mix(hash, binary.LittleEndian.Uint64(part))
		}
		last := uint64(0)
		for i, b := range part {
			last |= uint64(b) << (8 * i)
		}
		hash = mix(hash, last)
	}
	return Hash(hash)
}

// longPart is the minimum length in bytes at which a part is hashed four words at a time.
const longPart = 1 << 10

// mixLong hashes the 32-byte blocks of part and returns the remainder. It keeps four independent
// hashes, so that the CPU can run four multiplications in parallel. With a single hash, each
// multiplication must wait for the previous one.
func mixLong(hash uint64, part []byte) (uint64, []byte) {
	a, b, c, d := hash, hash+1, hash+2, hash+3
	for ; len(part) >= 32; part = part[32:] {
		a = mix(a, binary.LittleEndian.Uint64(part))
		b = mix(b, binary.LittleEndian.Uint64(part[8:]))
		c = mix(c, binary.LittleEndian.Uint64(part[16:]))
		d = mix(d, binary.LittleEndian.Uint64(part[24:]))
	}
	return mix(mix(mix(a, b), c), d), part
}

// mix folds a word into a hash, using both halves of a 128-bit product.
func mix(hash, word uint64) uint64 {
	high, low := bits.Mul64(hash^word, 0x9E3779B97F4A7C15)
	return high ^ low ^ bits.RotateLeft64(hash, 23)
}
