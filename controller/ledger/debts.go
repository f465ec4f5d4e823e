package ledger

import (
	"encoding/json"
	"math"

	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
	"odradek/core/placement"
)

// Debt has the brokers whose lost replicas of a partition the healer has replaced. It records no
// moves, so it holds however often the substitutes change.
type Debt struct {
	Partition kafka.TopicPartition `json:"-"`
	Claims    placement.Claims     `json:"claims"`
	// Dirs has an entry for each broker that lost its replica with a directory. It is the number of
	// available directories from which that one counts as repaired or replaced.
	Dirs map[kafka.BrokerID]int `json:"dirs,omitempty"`
}

// Put returns the record that stores the debt.
func (d *Debt) Put() record.Record {
	encoded, _ := json.Marshal(d) // cannot fail for this type
	return put(debtsID(d.Partition), partitionKey(d.Partition), new(string(encoded)))
}

// DeleteDebt returns the record that removes a partition's debt.
func DeleteDebt(id kafka.TopicPartition) record.Record {
	return put(debtsID(id), partitionKey(id), nil)
}

// DebtOf returns a partition's debt.
func DebtOf(img *image.Image, id kafka.TopicPartition) (d Debt, ok bool) {
	value, ok := entries(img, debtsID(id)).Get(partitionKey(id))
	d.Partition = id
	ok = ok && json.Unmarshal([]byte(value), &d) == nil
	return d, ok
}

// Debts returns all debts, including those of deleted topics.
func Debts(img *image.Image) (all []Debt) {
	for id := firstDebtsID; id >= firstDebtsID-math.MaxUint8; id-- {
		for _, entry := range entries(img, id).Entries() {
			if d, ok := DebtOf(img, parsePartitionKey(entry.Name)); ok {
				all = append(all, d)
			}
		}
	}
	return all
}

func debtsID(id kafka.TopicPartition) kafka.BrokerID {
	return firstDebtsID - kafka.BrokerID(id.Topic[len(id.Topic)-1]+byte(id.Partition))
}
