package checker

import (
	"math"
	"strings"
	"time"

	"odradek/jepsen/history"
)

// moment is the position of an event in the history, from 1. It is the checker's only clock.
type moment int32

const (
	// never is the return of an operation that may take effect at any later time.
	never moment = math.MaxInt32
	// noOffset is an unknown offset.
	noOffset int64 = -1
	// unbounded is above every offset.
	unbounded int64 = math.MaxInt64
)

type outcome uint8

const (
	unknown outcome = iota
	succeeded
	failed
)

// operation is an invocation and its completion. The fields are those of history.Event.
type operation struct {
	f history.Func
	// records were sent or read.
	records                    []record
	offset, start, end, stable int64
	txn                        *transaction
	call, ret                  moment
	process, producer          symbol
	// attempts is the number of copies that a send may have appended.
	attempts int32
	// sequence is negative if it is unknown.
	sequence      int32
	outcome       outcome
	acks          int8
	readCommitted bool
}

// record has an offset if it was read, and may have a key if it was sent.
type record struct {
	offset     int64
	value, key symbol
}

// tombstoneOffset takes the place of the offset in a tombstone that was sent.
const tombstoneOffset = -2

func (r record) isTombstone() bool { return r.offset == tombstoneOffset }

// topicName identifies a topic. The ID may be empty.
type topicName struct{ name, id string }

type partitionName struct {
	topic topicName
	index int32
}

// partition holds the operations on one log, in the order of their invocations.
type partition struct {
	partitionName
	title string
	rules history.Rules
	// first is the offset below which records precede the history.
	first int64
	// reads holds only operations that succeeded, and deletes only those that may have.
	sends, reads, deletes []*operation
	// retries maps a send to the first attempt of the same idempotent batch.
	retries map[*operation]*operation
	// deletion is the first operation that may have deleted the topic.
	deletion *operation
}

// fault lasts from one moment to another, which are equal if it was never healed.
type fault struct {
	target, text string
	from, to     moment
}

// recording is a whole history.
type recording struct {
	source       string
	partitions   []*partition
	transactions []*transaction
	faults       []fault
	lastFault    moment // when the last fault began, or 0; a heal does not count
	operations   int
	unknown      int
	// gaps lists the reasons why the recording is incomplete.
	gaps []string
	// lines and times are indexed by moment, and texts by symbol.
	lines []int32
	times []time.Duration
	texts []string
}

// symbol stands for a string. The zero symbol means that there is none.
type symbol int32

func (l *loader) intern(text string) symbol {
	s, known := l.symbols[text]
	if !known {
		text = strings.Clone(text) // do not retain the line
		s = symbol(len(l.texts))
		l.texts = append(l.texts, text)
		l.symbols[text] = s
	}
	return s
}
