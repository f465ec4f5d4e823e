package transactions

import (
	"fmt"

	"odradek/core/kafka"
	"odradek/jepsen/check"
)

// view is a history with its indexes.
type view struct {
	*History
	transactions []*written
	// writers maps a record to its transaction.
	writers map[Record]writer
	scans   map[kafka.TopicPartition]*Scan
	// places maps a record to its first offset in the scans.
	places map[Record]kafka.Offset
}

// written is a transaction with two counts. sent is the number of records that it sent to
// partitions that have a Scan, and visible is the number of those records that the scans found.
type written struct {
	*Transaction
	sent, visible int
}

// writer is a record's transaction, and the record's index among all records sent.
type writer struct {
	*written
	number int
}

func newView(h *History) *view {
	v := &view{History: h, writers: map[Record]writer{},
		scans: map[kafka.TopicPartition]*Scan{}, places: map[Record]kafka.Offset{}}
	for i := range h.Scans {
		s := &h.Scans[i]
		v.scans[s.Partition] = s
		for _, r := range s.Records {
			record := Record{s.Partition, r.Hash}
			if _, twice := v.places[record]; !twice {
				v.places[record] = r.Offset
			}
		}
	}
	for i := range h.Transactions {
		t := &written{Transaction: &h.Transactions[i]}
		v.transactions = append(v.transactions, t)
		for _, record := range t.Records {
			v.writers[record] = writer{t, len(v.writers)}
			if v.scans[record.Partition] != nil {
				t.sent++
			}
			if _, is := v.places[record]; is {
				t.visible++
			}
		}
	}
	return v
}

// committed reports whether a transaction certainly committed: the commit was acknowledged, or one
// of its records is visible.
func (t *written) committed() bool { return t.Outcome == check.OK || t.visible > 0 }

// open returns the reasons why the history is inconclusive.
func (v *view) open() []string {
	var all []string
	reported := map[kafka.TopicPartition]bool{}
	for _, t := range v.transactions {
		for _, r := range t.Records {
			if v.scans[r.Partition] == nil && !reported[r.Partition] {
				reported[r.Partition] = true
				all = append(all, fmt.Sprintf("%s has no final scan", v.name(r.Partition)))
			}
		}
	}
	return all
}

// name formats a partition for messages.
func (v *view) name(p kafka.TopicPartition) string {
	topic, named := v.Names[p.Topic]
	if !named {
		topic = p.Topic.String()
	}
	return fmt.Sprintf("%s-%d", topic, p.Partition)
}
