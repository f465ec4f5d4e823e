package queues

import (
	"fmt"
	"slices"

	"github.com/anishathalye/porcupine"

	"odradek/core/kafka"
	"odradek/jepsen/check"
)

// The rules in the other files compare pairs of operations. The linearizability search in this file
// requires a single legal order of all operations on a record, so it also finds two redeliveries
// after one release, or an accept by a former holder.

// searchOperationsMax bounds one search, whose cost is exponential in the concurrent operations.
const searchOperationsMax = 24

// lockState is the state of a record in the sequential model.
type lockState struct {
	count int16
	final bool
	// holder is the fetch that acquired the record, or nil if the record is available. The lock lasts
	// at least until expiry.
	holder *Fetch
	expiry kafka.Instant
}

func (c *checker) linearizable(r *record) {
	if len(r.deliveries) < 2 && len(r.acks) < 2 {
		return // the other rules cover a single pair
	}
	for i, d := range r.deliveries {
		searched := func(earlier delivery) bool { return earlier.Term == d.Term }
		if d.Term != 0 && !slices.ContainsFunc(r.deliveries[:i], searched) {
			c.searchTerm(r, d.Term)
		}
	}
}

func (c *checker) searchTerm(r *record, term uint64) {
	operations, ids := r.operations(term)
	if len(operations) > searchOperationsMax {
		c.searched.Wide++
		return
	}
	if most := c.search.OperationsMax; most > 0 && c.searched.Operations+len(operations) > most {
		c.searched.Left++
		return
	}
	c.searched.Add(check.Searched{Windows: 1, Operations: len(operations)})
	model := porcupine.Model{
		Init: func() any { return lockState{} },
		Step: func(state, input, _ any) (bool, any) {
			if d, ok := input.(delivery); ok {
				return r.stepDelivery(state.(lockState), d)
			}
			return r.stepAck(state.(lockState), input.(ack), term)
		},
	}
	switch c.search.Order(model, operations) {
	case porcupine.Illegal:
		c.report(ids, "no order explains %v and %v", r.deliveries, r.acks)
	case porcupine.Unknown:
		c.verdict.Add(check.Verdict{Open: []string{fmt.Sprintf(
			"%s: the linearizability search of offset %d took too many steps", c.history.Name, r.offset)}})
	}
}

// operations returns the record's operations in one leader term (see Request.Term), and their IDs.
// If it is unknown whether a release took effect, its return event is set to check.Never. The
// search can then order that release last, where it affects no other operation.
func (r *record) operations(term uint64) (all []porcupine.Operation, ids []int) {
	add := func(input any, q *Request, returned check.Event) {
		all = append(all, porcupine.Operation{Input: input, Call: int64(q.Call), Return: int64(returned)})
		ids = append(ids, q.ID)
	}
	for _, d := range r.deliveries {
		if d.Term == term {
			add(d, &d.Request, d.Return)
		}
	}
	for _, a := range r.acks {
		if a.Outcome == check.OK && a.Term == term {
			add(a, a.Request, a.Return)
		} else if a.kind == Release && (a.Term == 0 || a.Term == term) {
			add(a, a.Request, check.Never)
		}
	}
	return all, ids
}

func (r *record) stepDelivery(s lockState, d delivery) (bool, lockState) {
	available := s.holder == nil || d.Received >= s.expiry || d.Return > s.holder.Session.OpenUntil
	return available && !s.final && d.Count > s.count,
		lockState{count: d.Count, holder: d.Fetch, expiry: d.Sent.Plus(r.view.settings.Lock)}
}

func (r *record) stepAck(s lockState, a ack, term uint64) (bool, lockState) {
	holds := s.holder != nil && s.holder.Member == a.Member
	switch {
	case holds && a.kind == Renew:
		s.expiry = a.Sent.Plus(r.view.settings.Lock)
	case holds:
		s.holder, s.final = nil, a.kind.isFinal()
	case s.final || a.Outcome != check.OK || a.Term != term:
	case r.mayHoldUnseen(a):
		s.holder, s.final = nil, a.kind.isFinal()
	default: // a non-holder's ack succeeds only if the record is below the start offset
		return r.mayEndUnseen(a), lockState{final: true}
	}
	return true, s
}

// mayHoldUnseen reports whether the sender of a may have acquired the record through a fetch that
// is left out of the search, because the fetch's outcome or term is unknown.
func (r *record) mayHoldUnseen(a ack) bool {
	omitted := func(f *Fetch) bool { return f.Member == a.Member && f.Call < a.Return }
	return slices.ContainsFunc(r.view.lost, omitted) ||
		slices.ContainsFunc(r.deliveries, func(d delivery) bool {
			return d.Term == 0 && omitted(d.Fetch)
		})
}

// mayEndUnseen reports whether something that is left out of the search may have finished the
// record before a returned: the group skipping the record, the delivery limit, or a final
// acknowledgement whose outcome or term is unknown.
func (r *record) mayEndUnseen(a ack) bool {
	return r.mayBeSkipped() || r.mayBeExhausted(a.Return) ||
		slices.ContainsFunc(r.acks, func(other ack) bool {
			omitted := other.Outcome != check.OK || other.Term == 0
			return omitted && other.kind.isFinal() && other.Call < a.Return
		})
}
