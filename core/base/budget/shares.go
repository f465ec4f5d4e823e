package budget

// Shares is an Account that also keeps a balance for each owner. Owners are client IDs, and those
// of one Application share a balance.
type Shares struct {
	account Account
	held    [Applications]int64
}

// OpenShares returns an empty account with owners.
func (b *Budget) OpenShares(kind Kind) *Shares {
	return &Shares{account: b.Open(kind)}
}

// Bytes returns the balance of all owners.
func (s *Shares) Bytes() int64 { return s.account.Bytes() }

// Held returns an owner's balance.
func (s *Shares) Held(owner string) int64 { return s.held[Application(owner)] }

// Fits is Account.Fits for an owner.
func (s *Shares) Fits(owner string, bytes int64) bool {
	return s.account.Fits(Claim{owner, s.Held(owner), bytes})
}

// Admits is Account.Admits for an owner.
func (s *Shares) Admits(owner string, bytes int64) bool {
	return s.account.Admits(Claim{owner, s.Held(owner), bytes})
}

// Charge is the part of an owner's balance that one object holds.
type Charge struct {
	// Owner must not change while the charge holds bytes.
	Owner string
	bytes int64
}

// Bytes returns the size that was last set.
func (c *Charge) Bytes() int64 { return c.bytes }

// Set changes the size of a charge. It ignores the limit.
func (s *Shares) Set(c *Charge, bytes int64) {
	change := bytes - c.bytes
	if change == 0 {
		return
	}
	c.bytes = bytes
	s.account.Add(change)
	s.held[Application(c.Owner)] += change
}
