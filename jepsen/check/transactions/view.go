package transactions

import (
	"fmt"

	"odradek/core/kafka"
	"odradek/jepsen/check"
)

// view is a history with what follows from it.
type view struct {
	*History
	transactions []*written
	// writers find the transaction of a record.
	writers map[Record]writer
	// scans are by partition.
	scans map[kafka.TopicPartition]*Scan
	// places are where the scans have a record first.
	places map[Record]kafka.Offset
}

// written is a transaction, and what became of its records: so many were sent to partitions that
// were scanned, and so many of those are there.
type written struct {
	*Transaction
	sent, there int
}

// writer says who sent a record, and number counts all that were sent, in order.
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
				t.there++
			}
		}
	}
	return v
}

// committed reports whether a transaction was certainly committed: its client was told so, or
// somebody can read it.
func (t *written) committed() bool { return t.Outcome == check.OK || t.there > 0 }

// open says what keeps the checks from a verdict.
func (v *view) open() []string {
	var all []string
	said := map[kafka.TopicPartition]bool{}
	for _, t := range v.transactions {
		for _, r := range t.Records {
			if v.scans[r.Partition] == nil && !said[r.Partition] {
				said[r.Partition] = true
				all = append(all, fmt.Sprintf("%s has no final scan", v.name(r.Partition)))
			}
		}
	}
	return all
}

// name is that of a partition.
func (v *view) name(p kafka.TopicPartition) string {
	topic, named := v.Names[p.Topic]
	if !named {
		topic = p.Topic.String()
	}
	return fmt.Sprintf("%s-%d", topic, p.Partition)
}
