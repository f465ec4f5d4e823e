package log

import (
	"encoding/binary"
	"errors"
	"slices"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
)

// AbortedTransaction is one whose records a read_committed consumer drops.
type AbortedTransaction struct {
	ProducerID kafka.ProducerID
	// FirstOffset is that of its first batch, LastOffset that of its end marker.
	FirstOffset, LastOffset kafka.Offset
	// lastStableOffset is up to where all was decided when the marker was: no transaction
	// that is aborted later has anything below.
	lastStableOffset kafka.Offset
}

// transactionEntrySize is the size of an entry of a .txnindex file, big-endian:
//
//	0          2             10            18           26                 34
//	+----------+-------------+-------------+------------+------------------+
//	| version  | producerId  | firstOffset | lastOffset | lastStableOffset |
//	| int16, 0 | int64       | int64       | int64      | int64            |
//	+----------+-------------+-------------+------------+------------------+
//
// Entries are in the file of the segment that has the end marker, in the order of the
// markers. Source: Kafka, AbortedTxn.
const transactionEntrySize = 34

// transactionIndex tells the transactions that a segment's end markers have aborted. There is
// a file only if it has an entry.
type transactionIndex struct {
	index
	trust trust
	// sum is the checksum of all entries, and blocks has that of each block, pending entries included.
	sum    checksum
	blocks []checksum
	// outdated is set if an unverified file may still have entries of truncated markers.
	outdated bool
	// appended collects the entries that are added during a rebuild.
	appended *[]AbortedTransaction
}

func newTransactionIndex(disk env.Disk, dir string, base kafka.Offset) transactionIndex {
	name := fileName(dir, base, transactionIndexSuffix)
	return transactionIndex{index: index{disk: disk, name: name, entrySize: transactionEntrySize,
		optional: true}}
}

func (x *transactionIndex) add(a AbortedTransaction) {
	entry := a.encode()
	sum := checksumOf(entry)
	if x.sum += sum; x.trust == loaded {
		x.blocks = addToBlocks(x.blocks, x.count(), sum)
	}
	if x.appended != nil {
		*x.appended = append(*x.appended, a)
	}
	x.append(entry)
}

func (a AbortedTransaction) encode() []byte {
	entry := make([]byte, 2, transactionEntrySize)
	entry = binary.BigEndian.AppendUint64(entry, uint64(a.ProducerID))
	entry = binary.BigEndian.AppendUint64(entry, uint64(a.FirstOffset))
	entry = binary.BigEndian.AppendUint64(entry, uint64(a.LastOffset))
	return binary.BigEndian.AppendUint64(entry, uint64(a.lastStableOffset))
}

func decodeAborted(entry []byte) AbortedTransaction {
	return AbortedTransaction{
		ProducerID:       kafka.ProducerID(binary.BigEndian.Uint64(entry[2:])),
		FirstOffset:      kafka.Offset(binary.BigEndian.Uint64(entry[10:])),
		LastOffset:       kafka.Offset(binary.BigEndian.Uint64(entry[18:])),
		lastStableOffset: kafka.Offset(binary.BigEndian.Uint64(entry[26:])),
	}
}

// at returns entry i. With a nil task it does not wait, as in index.entry.
func (x *transactionIndex) at(t *task.Task, i int) (AbortedTransaction, error) {
	entry, err := x.checked(t, i)
	if err != nil {
		return AbortedTransaction{}, err
	}
	return decodeAborted(entry), nil
}

// firstFrom finds the first entry of an end marker from offset on.
func (x *transactionIndex) firstFrom(t *task.Task, offset kafka.Offset) (int, error) {
	low := 0
	for high := x.count(); low < high; {
		middle := (low + high) / 2
		a, err := x.at(t, middle)
		if err != nil {
			return 0, err
		}
		if a.LastOffset >= offset {
			high = middle
		} else {
			low = middle + 1
		}
	}
	return low, nil
}

// cut removes the entries of end markers from offset on, and the file with the last one.
func (x *transactionIndex) cut(t *task.Task, offset kafka.Offset) error {
	p, err := x.below(t, offset)
	if err != nil || p.entries == x.count() {
		return errors.Join(err, x.rest())
	}
	if p.entries == 0 {
		return x.clear()
	}
	if p.entries < x.stored {
		if err := x.openToWrite(); err != nil {
			return err // nothing has changed, so the caller may retry
		}
	}
	x.sum, x.blocks = p.sum, x.blocks[:p.entries/transactionsPerBlock]
	if p.entries%transactionsPerBlock > 0 {
		x.blocks = append(x.blocks, p.lastBlock)
	}
	return x.truncate(p.entries)
}

// clear removes all entries, and the file.
func (x *transactionIndex) clear() error {
	x.pending, x.stored, x.synced, x.cached = x.pending[:0], 0, 0, 0
	x.exists, x.created, x.suspect, x.outdated = false, false, false, false
	x.trust, x.sum, x.blocks = loaded, 0, nil
	err := x.close()
	if err == nil {
		err = x.disk.Remove(x.name)
	}
	if errors.Is(err, env.ErrNotExist) {
		return nil
	}
	return err
}

// transactionsState is what a State records about a .txnindex file.
type transactionsState struct {
	entries int
	// sum is their checksum, unless verified is false.
	sum      checksum
	verified bool
}

func (x *transactionIndex) state() transactionsState {
	return transactionsState{x.count(), x.sum, x.trust != unverified}
}

// restore takes over that the file has so many entries, all of them durable.
func (x *transactionIndex) restore(known transactionsState) {
	x.stored, x.synced = known.entries, known.entries
	if known.entries > 0 && known.verified {
		x.trust, x.sum = sealed, known.sum
	} else if known.entries > 0 {
		x.trust = unverified
	}
}

// keep is index.keep where there is a file, and nothing where there is none.
func (x *transactionIndex) keep() error {
	if x.count() == 0 {
		return nil
	}
	return errors.Join(x.store(), x.index.keep())
}

// AbortedTransactions appends those that have records or their end marker in [from, end) to
// dst: who reads committed records in that range has to drop theirs. They come in the order
// of their end markers. With a nil task it does not wait, and returns env.ErrCold if it would
// have to. Source: Kafka, UnifiedLog.collectAbortedTransactions.
//
// It rebuilds an index that is corrupt. ErrCorrupt: a corrupt batch prevents that. ErrInterrupted:
// the log was truncated, compacted or deleted during a wait.
func (l *Log) AbortedTransactions(
	t *task.Task, dst []AbortedTransaction, from, end kafka.Offset,
) ([]AbortedTransaction, error) {
	if l.failed != nil || from >= end {
		return dst, l.failed
	}
	segments := l.chain.segments[l.chain.find(from):]
	if t != nil {
		segments = slices.Clone(segments) // the chain may change while this waits
		files := l.home.files
		files.walks++
		defer func() { files.walks-- }()
	}
	for _, s := range segments {
		if s.aborted.count() == 0 {
			continue
		}
		found, done, err := s.abortedIn(t, dst, from, end)
		for errors.Is(err, errUnverified) {
			if t == nil {
				return dst, env.ErrCold
			}
			if err = l.rebuildTransactionIndex(t, s); err == nil {
				found, done, err = s.abortedIn(t, dst, from, end)
			}
		}
		if err != nil || done {
			return found, err
		}
		dst = found
	}
	return dst, nil
}

// abortedIn is AbortedTransactions of one segment's end markers. It is done when none of a
// later one can matter.
func (s *segment) abortedIn(
	t *task.Task, dst []AbortedTransaction, from, end kafka.Offset,
) (found []AbortedTransaction, done bool, err error) {
	if s.retired {
		return dst, false, ErrInterrupted
	}
	s.acquire()
	defer s.release()
	i, err := s.aborted.firstFrom(t, from)
	for ; err == nil && i < s.aborted.count(); i++ {
		var a AbortedTransaction
		if a, err = s.aborted.at(t, i); err != nil {
			break
		}
		if a.FirstOffset < end {
			dst = append(dst, a)
		}
		if a.lastStableOffset >= end {
			return dst, true, s.aborted.rest()
		}
	}
	if err != nil {
		return dst, false, err
	}
	return dst, false, s.aborted.rest()
}

// removeTransactionIndex removes the .txnindex of a segment that another one has taken the place
// of, unless that has one of its own: then it has its name.
func (s *segment) removeTransactionIndex(by *segment) error {
	if by.aborted.exists || !s.aborted.exists && s.aborted.stored == 0 {
		return nil
	}
	return removeIfThere(s.disk, s.aborted.name)
}

// noteAborted takes an aborted transaction into the segment that has its end marker.
func (l *Log) noteAborted(s *segment, a AbortedTransaction) {
	s.aborted.add(a)
	l.recentlyAborted = append(l.recentlyAborted, a)
}

// restoreAborted takes over, when the log is opened, what a State says of aborted transactions
// beyond the .txnindex files.
func (l *Log) restoreAborted(known []AbortedTransaction) {
	for _, a := range known {
		if a.LastOffset >= l.chain.segments[0].base {
			l.noteAborted(l.chain.segments[l.chain.find(a.LastOffset)], a)
		}
	}
}

// forgetAborted drops what the .txnindex files certainly have now: they were synced, and had
// all that was below end before.
func (l *Log) forgetAborted(end kafka.Offset) {
	if len(l.recentlyAborted) == 0 {
		return
	}
	for i, s := range l.chain.segments {
		newer := countAborted(l.recentlyAborted, max(end, s.base), l.chain.endOf(i))
		if s.aborted.synced < s.aborted.count()-newer {
			return // the disk had no room for them
		}
	}
	l.recentlyAborted = dropAborted(l.recentlyAborted, 0, end)
}

// countAborted is how many have their end marker in [from, end).
func countAborted(list []AbortedTransaction, from, end kafka.Offset) (n int) {
	for _, a := range list {
		if a.LastOffset >= from && a.LastOffset < end {
			n++
		}
	}
	return n
}

// dropAborted returns those whose end marker is not in [from, end).
func dropAborted(list []AbortedTransaction, from, end kafka.Offset) []AbortedTransaction {
	var left []AbortedTransaction
	for _, a := range list {
		if a.LastOffset < from || a.LastOffset >= end {
			left = append(left, a)
		}
	}
	return left
}
