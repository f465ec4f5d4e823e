package log

import (
	"odradek/core/journal"
	"odradek/core/kafka"
	"odradek/core/log/internal/logstate"
)

// A State with more producers than this is packed, and so shares their memory. Odradek 0.4 cannot
// read a packed State. A downgrade needs only the States of a clean shutdown, so the threshold for
// those is as high as one temporary buffer allows.
const (
	journaledUnpackedMax = 64
	savedUnpackedMax     = 1 << 16
)

// encodedState is an encoded State, in pieces that never change.
type encodedState [][]byte

func (e encodedState) size() int {
	entry := journal.Entry{Pieces: e}
	return entry.DataBytes()
}

// encode encodes a State for the journal.
func (l *Log) encode(s logstate.State) encodedState {
	if s.Producers.Len() > l.home.limits.unpackedProducers {
		return s.EncodePacked()
	}
	return encodedState{s.Encode(nil)}
}

// journalState appends a State entry. It has all producers of the log, about 20 MB per million, and
// the shard's other writes wait for its commit.
func (l *Log) journalState(s logstate.State) journal.Sequence {
	return l.journalEncoded(l.encode(s))
}

func (l *Log) journalEncoded(encoded encodedState) journal.Sequence {
	size := encoded.size()
	l.stateSize = size + size/8
	l.allowBypass()
	return l.writer.AppendState(encoded, l.logEndOffset)
}

// stateEncoder encodes the States of a file, and packs those with more than unpackedMax producers.
type stateEncoder struct {
	unpackedMax int
	buffer      []byte
}

// entry returns a State entry that is valid until the next call.
func (c *stateEncoder) entry(partition kafka.TopicPartition, s *logstate.State) journal.Entry {
	if s.Producers.Len() > c.unpackedMax {
		return journal.Entry{Kind: journal.State, Log: partition, Pieces: s.EncodePacked()}
	}
	c.buffer = s.Encode(c.buffer[:0])
	return journal.Entry{Kind: journal.State, Log: partition, Data: c.buffer}
}
