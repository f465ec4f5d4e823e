package index

import (
	"errors"
	"hash/crc32"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/log/internal/producer"
	"odradek/core/task"
)

// A .txnindex decides which records a consumer and the cleaner discard, and Kafka's format has no
// checksum. The log's State therefore stores a checksum of each .txnindex. The first use after the
// log is opened checks the whole file, and records a checksum for each block, against which every
// later read is checked.
//
//	         load                 mismatch
//	sealed --------> loaded -------------------> unverified <-- the State has no checksum
//	                   ^                              |
//	                   '--- rebuilt from the batches -'

// trust is the verification state of a transaction index.
type trust uint8

const (
	// loaded means that sum and blocks are valid. An empty index is always loaded.
	loaded trust = iota
	// sealed means that sum is valid, and the file has not been checked against it yet.
	sealed
	// unverified means that no entry may be used.
	unverified
)

// Checksum is the sum of the CRC-32C of each entry, so that entries can be added and removed.
type Checksum uint32

func checksumOf(entries []byte) (sum Checksum) {
	table := crc32.MakeTable(crc32.Castagnoli)
	for ; len(entries) > 0; entries = entries[TransactionEntrySize:] {
		sum += Checksum(crc32.Checksum(entries[:TransactionEntrySize], table))
	}
	return sum
}

// Sum returns the checksum that the entries should have, even if the file is corrupt.
func (x *Transactions) Sum() Checksum { return x.sum }

// SumOf returns the checksum of an index with the given entries.
func SumOf(list []producer.AbortedTransaction) (sum Checksum) {
	for _, a := range list {
		sum += checksumOf(encodeAborted(a))
	}
	return sum
}

const transactionsPerBlock = indexBlockBytes / TransactionEntrySize

// ErrUnverified means that a transaction index has to be rebuilt before it is used.
var ErrUnverified = errors.New("the transaction index is not verified")

// addToBlocks updates the per-block checksums for a newly appended entry i, whose checksum is sum.
func addToBlocks(blocks []Checksum, i int, sum Checksum) []Checksum {
	if i%transactionsPerBlock == 0 {
		return append(blocks, sum)
	}
	blocks[len(blocks)-1] += sum
	return blocks
}

// load checks the file of a sealed index against its checksum. With a nil task it returns
// env.ErrCold instead of reading the file.
func (x *Transactions) load(t *task.Task) error {
	switch {
	case x.trust == loaded:
		return nil
	case t == nil:
		return env.ErrCold
	}
	defer x.DropCache() // the cached block was read without a block checksum
	var blocks []Checksum
	var total Checksum
	for i := 0; x.trust == sealed && i < x.Count(); i++ {
		entry, err := x.entry(t, i)
		if err != nil {
			return err
		}
		sum := checksumOf(entry)
		blocks, total = addToBlocks(blocks, i, sum), total+sum
	}
	switch { // the reads may have blocked, and another task may have changed x.trust meanwhile
	case x.trust == sealed && total == x.sum:
		x.trust, x.blocks = loaded, blocks
	case x.trust == sealed:
		return x.distrust()
	case x.trust == unverified:
		return ErrUnverified
	}
	return nil
}

// Reload checks the whole file again.
func (x *Transactions) Reload(t *task.Task) error {
	if x.trust == loaded && x.stored > 0 {
		x.trust, x.blocks = sealed, nil
		x.DropCache()
	}
	err := x.load(t)
	x.Suspect = x.Suspect && err != nil
	return errors.Join(err, x.CloseIfIdle())
}

// distrust records that the file is corrupt.
func (x *Transactions) distrust() error {
	x.trust, x.blocks, x.Suspect = unverified, nil, true
	x.DropCache()
	return ErrUnverified
}

// checked returns entry i, from memory or from a block with a valid checksum. It returns
// ErrInterrupted if a truncation has removed the entry.
func (x *Transactions) checked(t *task.Task, i int) ([]byte, error) {
	for {
		if err := x.load(t); err != nil {
			return nil, err
		}
		if i >= x.Count() {
			return nil, ErrInterrupted
		}
		if i >= x.stored || x.isCached(i) {
			return x.entry(t, i)
		}
		if err := x.fill(t, i); err != nil {
			return nil, err
		}
		from, end := x.cachedFrom, min(x.cachedFrom+transactionsPerBlock, x.Count())
		if x.trust != loaded || from+x.cached != min(end, x.stored) {
			x.DropCache() // the index changed during the read
			continue
		}
		pending := x.pending[:max(end-x.stored, 0)*TransactionEntrySize]
		if checksumOf(x.cache)+checksumOf(pending) != x.blocks[from/transactionsPerBlock] {
			return nil, x.distrust()
		}
	}
}

// prefix describes the first entries of an index.
type prefix struct {
	entries int
	sum     Checksum
	// lastBlock is the checksum of the entries after the last whole block.
	lastBlock Checksum
}

// below returns the count and checksums of the entries whose markers are below an offset. An
// unverified index cannot be searched, so all its entries are counted: they stay until the rebuild.
func (x *Transactions) below(t *task.Task, offset kafka.Offset) (p prefix, err error) {
	p.entries, err = x.FirstFrom(t, offset)
	whole := p.entries / transactionsPerBlock
	if err == nil {
		for _, sum := range x.blocks[:whole] {
			p.sum += sum
		}
	}
	for i := whole * transactionsPerBlock; err == nil && i < p.entries; i++ {
		var entry []byte
		if entry, err = x.checked(t, i); err == nil {
			p.lastBlock += checksumOf(entry)
		}
	}
	if errors.Is(err, ErrUnverified) {
		return prefix{entries: x.Count()}, nil
	}
	p.sum += p.lastBlock
	return p, err
}

// Exclude updates the entry count and the checksum to omit some transactions: those in list whose
// markers are in [from, end).
func (s *TransactionsState) Exclude(list []producer.AbortedTransaction, from, end kafka.Offset) {
	excluded := producer.AbortedIn(list, from, end)
	s.Entries -= len(excluded)
	s.Sum -= SumOf(excluded)
}

// ErrInterrupted means that the log changed while an operation was blocked.
var ErrInterrupted = errors.New("the compaction was interrupted")
