package transactions

import (
	"cmp"
	"fmt"
	"slices"

	"odradek/core/kafka"
	"odradek/core/order"
	"odradek/jepsen/check"
)

// recordChecks cover which records the scans contain, and in which order.
func recordChecks() []Check {
	return []Check{
		{"T-NothingMadeUp", "Every record that is read was sent to that partition in a transaction, " +
			"byte for byte.", checkNoUnknownRecords},
		{"P-Once", "No record is duplicated, however often it was sent.", checkOnce},
		{"P-Order", "A client's records appear in a partition in the order in which it sent them.",
			checkOrder},
		{"T-Committed", "If a commit was acknowledged, all records of the transaction are visible.",
			checkCommitted},
		{"T-AbortedInvisible", "No consumer reads a record of a transaction that was aborted or whose " +
			"commit was rejected.", checkAbortedInvisible},
		{"T-Atomic", "A transaction with an unknown outcome is visible either completely or not at all.",
			checkAtomic},
		{"T-Fencing", "A commit has no effect if it is requested after another client received a later " +
			"epoch for the same producer ID.", checkFencing},
	}
}

func checkNoUnknownRecords(v *view) []finding {
	var all []finding
	verify := func(id int, p kafka.TopicPartition, records []check.Record) {
		for _, r := range records {
			if _, known := v.writers[Record{p, r.Hash}]; !known {
				all = append(all, found(v.name(p), []int{id}, "operation %d read a record at offset %d that "+
					"no transaction sent to this partition", id, r.Offset))
			}
		}
	}
	for _, s := range v.Scans {
		verify(s.ID, s.Partition, s.Records)
	}
	for _, r := range v.Reads {
		verify(r.ID, r.Partition, r.Records)
	}
	return all
}

func checkOnce(v *view) []finding {
	var all []finding
	for _, s := range v.Scans {
		for _, r := range s.Records {
			record := Record{s.Partition, r.Hash}
			first, w := v.places[record], v.writers[record]
			if first != r.Offset && w.written != nil {
				all = append(all, found(v.name(s.Partition), []int{w.ID}, "a record of %s is duplicated at "+
					"offsets %d and %d", w.Name, first, r.Offset))
			}
		}
	}
	return all
}

func checkOrder(v *view) []finding {
	var all []finding
	for _, s := range v.Scans {
		last := map[int]writer{} // by client
		for _, r := range s.Records {
			record := Record{s.Partition, r.Hash}
			w := v.writers[record]
			if w.written == nil || v.places[record] != r.Offset {
				continue
			}
			if before := last[w.Process]; before.written != nil && before.number > w.number {
				all = append(all, found(v.name(s.Partition), []int{before.ID, w.ID}, "a record of %s is at "+
					"offset %d, after a record of %s that was sent later", w.Name, r.Offset, before.Name))
			}
			last[w.Process] = w
		}
	}
	return all
}

func checkCommitted(v *view) []finding {
	var all []finding
	for _, t := range v.transactions {
		if t.Outcome == check.OK && t.visible < t.sent && !v.Rules.Loses {
			all = append(all, v.visibility(t, "was committed"))
		}
	}
	return all
}

func checkAbortedInvisible(v *view) []finding {
	var all []finding
	for _, t := range v.transactions {
		if t.Outcome == check.Failed && t.visible > 0 {
			all = append(all, v.visibility(t, "was not committed"))
		}
	}
	for _, read := range v.Reads {
		for _, r := range read.Records {
			w := v.writers[Record{read.Partition, r.Hash}]
			if w.written != nil && w.Outcome == check.Failed && w.visible == 0 {
				all = append(all, found(v.name(read.Partition), []int{w.ID, read.ID}, "%s was not "+
					"committed, and operation %d read its record at offset %d", w.Name, read.ID, r.Offset))
			}
		}
	}
	return all
}

func checkAtomic(v *view) []finding {
	var all []finding
	for _, t := range v.transactions {
		if t.Outcome == check.Unknown && 0 < t.visible && t.visible < t.sent && !v.Rules.Loses {
			all = append(all, v.visibility(t, "has an unknown outcome"))
		}
	}
	return all
}

// visibility returns a finding that states how many of t's records are visible, and names the first
// missing one.
func (v *view) visibility(t *written, what string) finding {
	missing := ""
	for i, r := range t.Records {
		if _, is := v.places[r]; !is && v.scans[r.Partition] != nil {
			missing = fmt.Sprintf("; record %d, sent to %s, is missing", i+1, v.name(r.Partition))
			break
		}
	}
	return found(t.Name, []int{t.ID}, "the transaction %s, and %d of its %d records are visible%s",
		what, t.visible,
		t.sent, missing)
}

// fence marks an increase of a producer ID's epoch: by event at, a client had received the epoch
// that transaction latest used. Commits with a lower epoch must fail from then on.
type fence struct {
	at     check.Event
	latest *written
}

// checkFencing finds transactions that committed although a later epoch was assigned before the
// commit was requested.
func checkFencing(v *view) []finding {
	var all []finding
	type producer struct {
		transactionalID string
		id              kafka.ProducerID
	}
	fences := map[producer][]fence{}
	byBegin := slices.Clone(v.transactions)
	order.Sort(byBegin, func(a, b *written) int { return cmp.Compare(a.Begun, b.Begun) })
	for _, t := range byBegin {
		of := producer{t.Producer.TransactionalID, t.Producer.ID}
		if known := fences[of]; len(known) == 0 ||
			known[len(known)-1].latest.Producer.Epoch < t.Producer.Epoch {
			fences[of] = append(known, fence{t.Begun, t})
		}
	}
	for _, t := range v.transactions {
		if t.Producer == (Producer{}) || t.Outcome == check.Failed || !t.committed() {
			continue
		}
		known := fences[producer{t.Producer.TransactionalID, t.Producer.ID}]
		before, _ := slices.BinarySearchFunc(known, t.Call, func(f fence, call check.Event) int {
			return cmp.Compare(f.at, call)
		})
		if before == 0 {
			continue
		}
		if by := known[before-1].latest; by.Producer.Epoch > t.Producer.Epoch {
			all = append(all, found(t.Name, []int{t.ID, by.ID}, "the transaction was committed at epoch "+
				"%d, but %s had begun at epoch %d before the commit was requested", t.Producer.Epoch, by.Name,
				by.Producer.Epoch))
		}
	}
	return all
}
