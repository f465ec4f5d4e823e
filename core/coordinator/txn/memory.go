package txn

import (
	"odradek/core/base/budget"
	"odradek/core/coordinator/txn/record"
)

// Estimated heap sizes, without names.
const (
	entryBytes     = 240
	deadlineBytes  = 64
	partitionBytes = 32
)

// memory counts the state of a coordinator.
type memory struct {
	account *budget.Account
	// byApplication divides the account's balance by budget.Application of the transactional ID.
	byApplication [budget.Applications]int64
	// claimed is the size of the IDs that the current step has admitted.
	claimed int64
}

// UseBudget makes the coordinator count its state in an account, and reject the new transactional
// IDs that do not fit. Call it before Apply.
func (c *Coordinator) UseBudget(account *budget.Account) { c.memory.account = account }

// sizeOf estimates the memory of a transactional ID. v is nil if it is deleted.
func sizeOf(id string, v *record.Value) int64 {
	if v == nil {
		return 0
	}
	size := entryBytes + len(id) + partitionBytes*len(v.Partitions)
	if v.State == record.Ongoing {
		size += deadlineBytes
	}
	for i, p := range v.Partitions {
		if i == 0 || p.Topic != v.Partitions[i-1].Topic {
			size += len(p.Topic)
		}
	}
	return int64(size)
}

// count records that the value of a transactional ID changes. Either value may be nil.
func (c *Coordinator) count(id string, before, after *record.Value) {
	change := sizeOf(id, after) - sizeOf(id, before)
	c.memory.account.Add(change)
	c.memory.byApplication[budget.Application(id)] += change
	if before != nil && before.State.Prepared() {
		c.completing--
	}
	if after != nil && after.State.Prepared() {
		c.completing++
	}
}

// admits reports whether a new transactional ID fits. IDs are spread evenly over the coordinators,
// so an application's share here estimates its share of the shard. The share counts as at least
// half, because the IDs of one application may have nothing in common.
func (m *memory) admits(id string) bool {
	percent := 100 * m.byApplication[budget.Application(id)] / max(m.account.Bytes(), 1)
	claim := budget.Claim{
		Owner:     "transactional IDs named like " + id,
		HeldBytes: m.account.KindBytes() * max(percent, 50) / 100,
		Bytes:     m.claimed + int64(entryBytes+len(id)),
	}
	if !m.account.Admits(claim) {
		return false
	}
	m.claimed = claim.Bytes
	return true
}
