package queues

import (
	"time"

	"odradek/core/kafka"
	"odradek/jepsen/check"
)

// History holds the clients' observations of one share partition.
type History struct {
	// Name identifies the group and partition in violations.
	Name     string
	Settings Settings
	// Log has an entry for every offset from 0, including those that were later deleted.
	Log []Entry
	// Periods holds the parts of the history between offset resets, oldest first.
	Periods []*Period
	// DeadLetters holds the records of the dead-letter topic. The caller must read that topic after
	// recording the last Progress.
	DeadLetters []DeadLetter
}

// Settings are the group's settings, which are constant throughout a history.
type Settings struct {
	Lock          time.Duration
	DeliveryLimit int16
	ReadCommitted bool
	DeadLetters   bool
	// Backoff is the delay before the first redelivery, or 0 for none. Each further redelivery
	// multiplies the delay by Multiplier, up to BackoffMax.
	Backoff, BackoffMax time.Duration
	Multiplier          int
}

// delay returns the redelivery delay after count deliveries.
func (s *Settings) delay(count int16) time.Duration {
	delay := s.Backoff
	for ; count > 1; count-- {
		delay = min(delay*time.Duration(s.Multiplier), s.BackoffMax)
	}
	return delay
}

// Entry describes one offset of the log.
type Entry struct {
	// Hash is 0 for a control record, and for a record that was removed before it was read.
	Hash             check.Hash
	Control, Aborted bool
	// Removable is set if DeleteRecords, retention or compaction may have removed the record.
	Removable bool
	// OpenUntil is an event up to which the record's transaction was certainly still open, or 0.
	OpenUntil check.Event
}

// Period is the part of a history between two offset resets.
type Period struct {
	// Start is the initial start offset, or kafka.NoOffset if the leader chooses it.
	Start kafka.Offset
	// MayReset is set if an offset reset got no response and so may take effect during the period.
	// Only record contents and liveness are checked in such a period.
	MayReset bool
	Fetches  []*Fetch
	Acks     []*Ack
	Progress []Progress
}

// Request is one partition's part of a ShareFetch or ShareAcknowledge request. If its outcome is
// unknown, Return is an event after which it cannot take effect, usually check.Never.
type Request struct {
	check.Operation
	Member string
	// Sent and Received are on a clock that all clients share.
	Sent, Received kafka.Instant
	// Term identifies one period in which a leader had the share partition, and so its locks, in
	// memory. A new term starts whenever a leader loads the partition. Term is 0 if the term is
	// unknown or changed during the request.
	Term uint64
}

func (r *Request) sameTerm(other *Request) bool { return r.Term != 0 && r.Term == other.Term }

// Session is a share session.
type Session struct {
	// OpenUntil is an event up to which the session was certainly still open: the call of its last
	// successful request.
	OpenUntil check.Event
}

// Fetch is an attempt to acquire records.
type Fetch struct {
	Request
	Session *Session
	// Stale is set if the broker may have served it after a newer leader was elected.
	Stale      bool
	Deliveries []Delivery
}

// Delivery is one offset of an acquired range.
type Delivery struct {
	Offset kafka.Offset
	Count  int16
	// Hash is 0 if the response has no data record at the offset.
	Hash check.Hash
}

// AckType is an acknowledgement type, numbered as in the protocol.
type AckType int8

// The acknowledgement types.
const (
	Gap AckType = iota
	Accept
	Release
	Reject
	Renew
)

// String returns the type's name in lower case.
func (t AckType) String() string {
	return [...]string{"gap", "accept", "release", "reject", "renew"}[t]
}

func (t AckType) isFinal() bool { return t != Release && t != Renew }

// Ack is a set of acknowledgements, which take effect together or not at all.
type Ack struct {
	Request
	Offsets []AckedOffset
	// NotHeld is set if the request failed because the member did not hold all of the records.
	NotHeld bool
}

// AckedOffset is the acknowledgement of one offset.
type AckedOffset struct {
	Offset kafka.Offset
	Type   AckType
}

// Progress is a successful read of the durable start offset and the lag. Each is -1 if unknown.
type Progress struct {
	check.Operation
	Start kafka.Offset
	Lag   int64
	// Stale is set if a former coordinator or leader may have contributed to the response.
	Stale bool
	// Drained is set if a healthy worker has had time to accept all records below End.
	Drained bool
	End     kafka.Offset
}

// DeadLetter is a record of the dead-letter topic.
type DeadLetter struct {
	// Offset is the offset of the source record.
	Offset kafka.Offset
	// Hash is the hash of the copied source record, or 0 if the dead letter contains no copy.
	Hash check.Hash
}
