package budget

// Of the memory that the others leave, a kind or an owner may take 8/9, segments 1/2, a cache 1/4.
const (
	reserveDivisor = 9
	segmentDivisor = 2
	cacheDivisor   = 4
)

// Budget is the memory for client state on one shard. The zero value counts without a limit. It is
// not safe for concurrent use.
type Budget struct {
	// LimitBytes is 0 for no limit. It may change at any time.
	LimitBytes int64
	// OnReject, if set, is called for each rejection.
	OnReject func(kind Kind, owner string)

	used, rejections [Kinds]int64
	// total is the sum of used.
	total int64
}

// Used returns the bytes that a kind holds.
func (b *Budget) Used(kind Kind) int64 { return b.used[kind] }

// Rejections returns the number of additions of a kind that were rejected.
func (b *Budget) Rejections(kind Kind) int64 { return b.rejections[kind] }

// available returns the bytes that a kind may add. It is negative if the kind exceeds its share.
func (b *Budget) available(kind Kind) int64 {
	used := b.used[kind]
	available := b.LimitBytes - (b.total - used)
	if kind == Segments {
		return available/segmentDivisor - used
	}
	// Stored records can need more segments than that, which must not lock out all new clients.
	available += max(b.used[Segments]-b.LimitBytes/segmentDivisor, 0)
	if kind.IsCache() {
		return available/cacheDivisor - used
	}
	// The same applies to a scrape, which is counted but never rejected.
	scrape := b.used[Metrics]
	share := max(available-used+scrape, 0) / cacheDivisor
	available += max(scrape-share, 0)
	return available - available/reserveDivisor - used
}

// Open returns an empty account. The accounts of a nil Budget admit everything.
func (b *Budget) Open(kind Kind) Account { return Account{budget: b, kind: kind} }

// Account is the part of a Budget that one log, coordinator or cache holds. The zero value counts
// without a limit. An account must not be copied once it holds bytes.
type Account struct {
	budget *Budget
	kind   Kind
	bytes  int64
}

// Bytes returns the account's balance.
func (a *Account) Bytes() int64 { return a.bytes }

// Add counts more bytes, or fewer if the number is negative. It ignores the limit.
func (a *Account) Add(bytes int64) {
	a.bytes += bytes
	if b := a.budget; b != nil {
		b.used[a.kind] += bytes
		b.total += bytes
	}
}

// Set replaces the account's balance.
func (a *Account) Set(bytes int64) { a.Add(bytes - a.bytes) }

// Close returns the balance to the budget. Later changes do not affect the budget.
func (a *Account) Close() {
	a.Set(0)
	a.budget = nil
}

// Claim is a request for memory.
type Claim struct {
	// Owner names the unit of fairness for the log, such as a topic or a client.
	Owner string
	// HeldBytes is the state of the same kind that the owner already has on the shard.
	HeldBytes int64
	Bytes     int64
}

// Fits reports whether a claim is within the budget. It changes nothing.
func (a *Account) Fits(c Claim) bool {
	if a.budget == nil || a.budget.LimitBytes == 0 {
		return true
	}
	available := a.budget.available(a.kind) + c.HeldBytes
	return c.HeldBytes+c.Bytes <= available-available/reserveDivisor
}

// Admits is like Fits, but counts and reports a rejection. It does not add the bytes.
func (a *Account) Admits(c Claim) bool {
	if a.Fits(c) {
		return true
	}
	a.budget.rejections[a.kind]++
	if a.budget.OnReject != nil {
		a.budget.OnReject(a.kind, c.Owner)
	}
	return false
}
