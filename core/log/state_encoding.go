package log

import (
	"odradek/core/journal"
	"odradek/core/kafka"
	"odradek/core/log/internal/logstate"
)

// A State with more producers than this is packed, and so shares their memory.
const unpackedProducersMax = 64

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

// stateEncoder encodes the States of a file.
type stateEncoder struct{ buffer []byte }

// entry returns a State entry that is valid until the next call.
func (c *stateEncoder) entry(partition kafka.TopicPartition, s *logstate.State) journal.Entry {
	if s.Producers.Len() > unpackedProducersMax {
		return journal.Entry{Kind: journal.State, Log: partition, Pieces: s.EncodePacked()}
	}
	c.buffer = s.Encode(c.buffer[:0])
	return journal.Entry{Kind: journal.State, Log: partition, Data: c.buffer}
}
