package transactions

import (
	"cmp"
	"fmt"
	"slices"

	"odradek/core/kafka"
	"odradek/jepsen/check"
)

// readChecks cover the records that read_committed consumers receive while transactions are open.
func readChecks() []Check {
	return []Check{
		{"T-ReadAfterCommit", "No consumer reads a record before its producer has requested the commit.",
			checkReadAfterCommit},
		{"T-SameReads", "Every read returns exactly the committed records that the final log has in " +
			"the same offset range.", checkSameReads},
		{"TL-TransactionEnds", "No transaction stays open, blocking read_committed consumers, beyond " +
			"its timeout.", checkTransactionEnds},
	}
}

func checkReadAfterCommit(v *view) []finding {
	var all []finding
	for _, read := range v.Reads {
		for _, r := range read.Records {
			w := v.writers[Record{read.Partition, r.Hash}]
			if w.written != nil && w.Outcome != check.Failed && read.Return < w.Call {
				all = append(all, found(v.name(read.Partition), []int{w.ID, read.ID}, "operation %d read the "+
					"record at offset %d before the commit of %s was requested", read.ID,
					r.Offset, w.Name))
			}
		}
	}
	return all
}

func checkSameReads(v *view) []finding {
	var all []finding
	for i := range v.Reads {
		read := &v.Reads[i]
		s := v.scans[read.Partition]
		if s == nil || v.Rules.Loses {
			continue
		}
		want := s.Records[s.from(read.From):s.from(read.To)]
		for j := range max(len(want), len(read.Records)) {
			if j < len(want) && j < len(read.Records) && want[j] == read.Records[j] {
				continue
			}
			all = append(all, found(v.name(read.Partition), []int{read.ID}, "operation %d read offsets %d "+
				"to %d and received %s where the final log has %s", read.ID, read.From, read.To-1,
				v.recordAt(read.Partition, read.Records, j), v.recordAt(read.Partition, want, j)))
			break
		}
	}
	return all
}

// from returns the index of the first record at or after offset.
func (s *Scan) from(offset kafka.Offset) int {
	at, _ := slices.BinarySearchFunc(s.Records, offset, func(r check.Record, offset kafka.Offset) int {
		return cmp.Compare(r.Offset, offset)
	})
	return at
}

// recordAt describes all[at], which may be out of range.
func (v *view) recordAt(p kafka.TopicPartition, all []check.Record, at int) string {
	if at >= len(all) {
		return "nothing"
	}
	name := "nobody"
	if w := v.writers[Record{p, all[at].Hash}]; w.written != nil {
		name = w.Name
	}
	return fmt.Sprintf("a record of %s at offset %d", name, all[at].Offset)
}

func checkTransactionEnds(v *view) []finding {
	var all []finding
	for _, s := range v.Scans {
		if s.Stable < s.End {
			all = append(all, found(v.name(s.Partition), []int{s.ID}, "the last stable offset is stuck at "+
				"%d, and the end offset is %d", s.Stable, s.End))
		}
	}
	return all
}
