package shadowlog

import (
	"slices"

	"odradek/core/kafka"
)

// Compacted returns the log after a cleaner has processed its first n entries. The cleaner stops at
// the first open transaction. It keeps the last record of each key that was not aborted, and the
// markers of the transactions that still have records.
func (l *Log) Compacted(n int, dropTombstones bool) (compacted Log) {
	aborted, firstOpen := l.outcomes()
	n = min(n, firstOpen)
	last := map[string]int{}
	for i, e := range l.entries[:n] {
		if !e.marker && !aborted[i] {
			last[string(e.key)] = i
		}
	}
	hasRecords := map[kafka.ProducerID]bool{}
	for i, e := range l.entries {
		keep := true
		switch {
		case i >= n:
		case e.marker:
			keep = hasRecords[e.producer]
		case aborted[i], dropTombstones && e.value == nil:
			keep = false
		default:
			keep = last[string(e.key)] == i
		}
		if keep {
			compacted.add(e)
			hasRecords[e.producer] = !e.marker
		}
	}
	return compacted
}

// outcomes returns which entries are aborted records, and the index of the first record of an open
// transaction, or Len if there is none.
func (l *Log) outcomes() (aborted []bool, firstOpen int) {
	aborted = make([]bool, l.Len())
	firstOpen = l.Len()
	commits := map[kafka.ProducerID]bool{kafka.NoProducerID: true} // by each producer's next marker
	for i, e := range slices.Backward(l.entries) {
		committed, ended := commits[e.producer]
		switch {
		case e.marker:
			commits[e.producer] = e.committed
		case !ended:
			firstOpen = i
		default:
			aborted[i] = !committed
		}
	}
	return aborted, firstOpen
}
