package index

import (
	"bytes"
	"encoding/binary"
	"errors"

	"odradek/core/env"
	"odradek/core/internal/fileio"
	"odradek/core/kafka"
	"odradek/core/log/internal/filename"
	"odradek/core/log/internal/producer"
	"odradek/core/task"
)

// TransactionEntrySize is the size of an entry of a .txnindex file, big-endian:
//
//	0          2             10            18           26                 34
//	+----------+-------------+-------------+------------+------------------+
//	| version  | producerId  | firstOffset | lastOffset | lastStableOffset |
//	| int16, 0 | int64       | int64       | int64      | int64            |
//	+----------+-------------+-------------+------------+------------------+
//
// An entry belongs to the segment with the transaction's marker. Entries are in marker order.
// Source: Kafka, AbortedTxn.
const TransactionEntrySize = 34

// Transactions lists the transactions that a segment's markers abort. An empty index has no file.
type Transactions struct {
	Index
	trust trust
	// sum is the checksum of all entries, and blocks holds the checksum of each block. Both include
	// the pending entries.
	sum    Checksum
	blocks []Checksum
	// Outdated is set if an unverified file may still have entries of truncated markers.
	Outdated bool
	// Appended collects the entries that are added during a rebuild.
	Appended *[]producer.AbortedTransaction
}

// NewTransactions returns the empty transaction index of a segment. It does no I/O.
func NewTransactions(disk env.Disk, dir string, base kafka.Offset) Transactions {
	name := filename.Of(dir, base, filename.TransactionIndexSuffix)
	return Transactions{Index: Index{disk: disk, Name: name, entrySize: TransactionEntrySize,
		optional: true}}
}

// Add appends a transaction, whose marker must follow those of the others.
func (x *Transactions) Add(a producer.AbortedTransaction) {
	entry := encodeAborted(a)
	sum := checksumOf(entry)
	if x.sum += sum; x.trust == loaded {
		x.blocks = addToBlocks(x.blocks, x.Count(), sum)
	}
	if x.Appended != nil {
		*x.Appended = append(*x.Appended, a)
	}
	x.append(entry)
}

func encodeAborted(a producer.AbortedTransaction) []byte {
	entry := make([]byte, 2, TransactionEntrySize)
	entry = binary.BigEndian.AppendUint64(entry, uint64(a.ProducerID))
	entry = binary.BigEndian.AppendUint64(entry, uint64(a.FirstOffset))
	entry = binary.BigEndian.AppendUint64(entry, uint64(a.LastOffset))
	return binary.BigEndian.AppendUint64(entry, uint64(a.LastStableOffset))
}

func decodeAborted(entry []byte) producer.AbortedTransaction {
	return producer.AbortedTransaction{
		ProducerID:       kafka.ProducerID(binary.BigEndian.Uint64(entry[2:])),
		FirstOffset:      kafka.Offset(binary.BigEndian.Uint64(entry[10:])),
		LastOffset:       kafka.Offset(binary.BigEndian.Uint64(entry[18:])),
		LastStableOffset: kafka.Offset(binary.BigEndian.Uint64(entry[26:])),
	}
}

// At returns entry i. With a nil task it returns env.ErrCold instead of blocking.
func (x *Transactions) At(t *task.Task, i int) (producer.AbortedTransaction, error) {
	entry, err := x.checked(t, i)
	if err != nil {
		return producer.AbortedTransaction{}, err
	}
	return decodeAborted(entry), nil
}

// FirstFrom returns the index of the first entry whose marker is at or above an offset.
func (x *Transactions) FirstFrom(t *task.Task, offset kafka.Offset) (int, error) {
	low := 0
	for high := x.Count(); low < high; {
		middle := (low + high) / 2
		a, err := x.At(t, middle)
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

// Truncate removes the entries whose markers are at or above an offset. It removes the file if none
// remain.
func (x *Transactions) Truncate(t *task.Task, offset kafka.Offset) error {
	p, err := x.below(t, offset)
	if err != nil || p.entries == x.Count() {
		return errors.Join(err, x.CloseIfIdle())
	}
	if p.entries == 0 {
		return x.Clear()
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
	return x.TruncateEntries(p.entries)
}

// Clear removes all entries, and the file.
func (x *Transactions) Clear() error {
	x.pending, x.stored, x.synced, x.cached = x.pending[:0], 0, 0, 0
	x.Exists, x.Created, x.Suspect, x.Outdated = false, false, false, false
	x.trust, x.sum, x.blocks = loaded, 0, nil
	err := x.Close()
	if err == nil {
		err = x.disk.Remove(x.Name)
	}
	if errors.Is(err, env.ErrNotExist) {
		return nil
	}
	return err
}

// TransactionsState is the part of a log's State that describes a .txnindex file.
type TransactionsState struct {
	Entries int
	// Sum is the checksum of the entries. It is valid only if Verified is set.
	Sum      Checksum
	Verified bool
}

// State returns the entry count and the checksum, including the pending entries.
func (x *Transactions) State() TransactionsState {
	return TransactionsState{x.Count(), x.sum, x.IsVerified()}
}

// Restore sets the entry count and the checksum from a State. All entries count as durable.
func (x *Transactions) Restore(known TransactionsState) {
	x.Index.Restore(known.Entries)
	if known.Entries > 0 && known.Verified {
		x.trust, x.sum = sealed, known.Sum
	} else if known.Entries > 0 {
		x.trust = unverified
	}
}

// KeepOpen writes the pending entries and calls Index.KeepOpen, unless the index is empty.
func (x *Transactions) KeepOpen() error {
	if x.Count() == 0 {
		return nil
	}
	return errors.Join(x.store(), x.Index.KeepOpen())
}

// HasFile reports whether the index has a file, or should have one.
func (x *Transactions) HasFile() bool { return x.Exists || x.stored > 0 }

// IsVerified reports whether the index has a checksum that no read has contradicted.
func (x *Transactions) IsVerified() bool { return x.trust != unverified }

// Adopt accepts an existing file of the given size if it has exactly the given transactions, and
// reports whether it did.
func (x *Transactions) Adopt(
	t *task.Task, all []producer.AbortedTransaction, size int64,
) (bool, error) {
	var want []byte
	for _, a := range all {
		want = append(want, encodeAborted(a)...)
	}
	if len(all) == 0 || size != int64(len(want)) {
		return false, nil
	}
	stored, err := fileio.ReadAll(t, x.disk, x.Name, size)
	if err != nil || !bytes.Equal(stored, want) {
		return false, err
	}
	x.Restore(TransactionsState{len(all), checksumOf(want), true})
	x.synced = -1
	return true, nil
}

// StateBelow returns the state that the index would have after Truncate.
func (x *Transactions) StateBelow(t *task.Task, offset kafka.Offset) (TransactionsState, error) {
	p, err := x.below(t, offset)
	return TransactionsState{p.entries, p.sum, x.IsVerified()}, err
}

// OpenRestored opens the file during recovery, and truncates it to the number of entries that
// Restore has set. It reports whether the file has that many entries.
func (x *Transactions) OpenRestored() (whole bool, err error) {
	if x.stored == 0 {
		return true, nil // recovery removes the file if there is one
	}
	err = x.open()
	if errors.Is(err, env.ErrNotExist) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	short, err := x.trim()
	return !short, err
}
