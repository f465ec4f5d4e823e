package group

import (
	"cmp"
	"math/bits"
	"strings"

	"odradek/core/assert"
	"odradek/core/base/budget"
	"odradek/core/order"
)

// entryBytes is the approximate memory of a group in the coordinator's tables, apart from its ID.
const entryBytes = 320

// ledger holds the approximate memory of each group and family. Invariant: the groups add up to the
// account's balance.
type ledger struct {
	account  *budget.Account
	groups   *order.Map[string, usage]
	families *order.Map[family, int]
	// ceiling is the balance up to which existing groups may grow although the budget is full. It is 0
	// while the budget has room.
	ceiling int64
}

// usage is the memory of one group, in bytes.
type usage struct {
	// state is everything except the offsets. peak is its highest value since loading.
	state, peak int
	offsets     int
}

func (u usage) total() int { return u.state + u.offsets }

func newLedger() ledger {
	return ledger{
		account:  &budget.Account{},
		groups:   order.NewMap[string, usage](strings.Compare),
		families: order.NewMap[family, int](family.compare),
	}
}

// UseBudget makes an empty coordinator count its memory in account, and reject new state that the
// account does not admit.
//
// Nothing is evicted at the limit. A group with 16 offsets counts as about 3 KB.
func (c *Coordinator) UseBudget(account *budget.Account) { c.ledger.account = account }

// recount updates the ledger after an operation on a group, which need not exist.
func (c *Coordinator) recount(id string) {
	u, _ := c.ledger.groups.Get(id)
	delta := c.stateBytes(id) - u.state
	if delta == 0 {
		return
	}
	u.state += delta
	if c.loaded {
		u.peak = max(u.peak, u.state, u.state-delta)
	}
	c.ledger.update(id, u, delta)
}

func (c *Coordinator) stateBytes(id string) int {
	if g := c.group(id); g != nil {
		return entryBytes + len(id) + g.Bytes()
	}
	return 0
}

func (l *ledger) addOffsets(id string, bytes int) {
	u, _ := l.groups.Get(id)
	u.offsets += bytes
	l.update(id, u, bytes)
}

// update stores a group's usage, whose total has changed by delta.
func (l *ledger) update(id string, u usage, delta int) {
	l.account.Add(int64(delta))
	if u.total() == 0 {
		l.groups.Delete(id)
	} else {
		l.groups.Put(id, u)
	}
	for _, f := range [2]family{familyOf(id), lengthFamily(id)} {
		held, _ := l.families.Get(f)
		if held+delta == 0 {
			l.families.Delete(f)
		} else {
			l.families.Put(f, held+delta)
		}
	}
}

// verifyLedger asserts that the ledger matches the groups and their offsets.
func (c *Coordinator) verifyLedger() {
	assert.That(c.ledger.groups.Len() == c.groups.Len(), "the ledger has one entry per group")
	total := 0
	for id, u := range c.ledger.groups.Entries() {
		assert.That(u.state == c.stateBytes(id), "the ledger has each group's memory")
		assert.That(u.offsets == c.offsets.Recount(id), "the ledger has the memory of all offsets")
		total += u.total()
	}
	assert.That(int64(total) == c.ledger.account.Bytes(), "the account matches the ledger")
}

// verifyFamilies recomputes the families. It parses every group ID, so only VerifyReload calls it.
func (l *ledger) verifyFamilies() {
	families := map[family]int{}
	for id, u := range l.groups.Entries() {
		families[familyOf(id)] += u.total()
		families[lengthFamily(id)] += u.total()
	}
	for f, bytes := range l.families.Entries() {
		assert.That(bytes == families[f], "a family has the memory of its groups")
	}
	assert.That(l.families.Len() == len(families), "the ledger has every family")
}

// family is a set of group IDs that one application has probably generated. It depends only on the
// IDs, because the log does not store which client committed an offset, and because default client
// IDs are either shared by all applications or as random as the group ID.
type family struct{ length, application int }

// familyOf returns the IDs of the same application and of similar length. The length separates
// UUIDs from short names such as "app1", which also look generated.
// Two applications whose group IDs are bare UUIDs count as one.
func familyOf(id string) family {
	return family{bits.Len(uint(len(id))), budget.Application(id)}
}

// lengthFamily returns the IDs with the same length. It catches IDs that consist of random letters.
func lengthFamily(id string) family { return family{len(id), -1} }

func (f family) compare(other family) int {
	return cmp.Or(f.length-other.length, f.application-other.application)
}
