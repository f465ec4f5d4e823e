package fetchsession

import (
	"cmp"
	"slices"

	"odradek/core/assert"
)

// Subscription watches an idle partition, and calls Partition.Activate when the partition changes.
// An idle partition has nothing to return, so fetches skip it.
type Subscription interface {
	// Cancel is called once, when the partition becomes active or leaves the session.
	Cancel()
}

// Active returns the partitions that a fetch must read, in serving order. Its cost does not depend
// on the idle ones. The result is valid until the session changes.
func (s *Session) Active() []*Partition {
	s.active = slices.DeleteFunc(s.active, func(p *Partition) bool {
		p.listed = p.subscription == nil && !p.forgotten
		return !p.listed
	})
	slices.SortFunc(s.active, func(a, b *Partition) int { return cmp.Compare(a.rank, b.rank) })
	return s.active
}

// Omissions counts the consecutive responses that have omitted the partition since Activate.
func (p *Partition) Omissions() int { return int(p.omissions) }

// SetIdle excludes an active partition from Active until subscription reports a change. The
// partition keeps its position in the serving order.
func (p *Partition) SetIdle(subscription Subscription) {
	assert.That(p.subscription == nil && !p.forgotten, "only an active partition becomes idle")
	p.subscription = subscription
}

// Activate includes the partition in Active.
func (p *Partition) Activate() {
	p.omissions = 0
	p.unsubscribe()
	if !p.listed {
		p.listed = true
		p.session.active = append(p.session.active, p)
	}
}

// ActivateAll activates every partition.
func (s *Session) ActivateAll() {
	for p := s.first; p != nil; p = p.next {
		p.Activate()
	}
}

func (p *Partition) unsubscribe() {
	if subscription := p.subscription; subscription != nil {
		p.subscription = nil
		subscription.Cancel()
	}
}
