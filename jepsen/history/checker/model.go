package checker

import (
	"cmp"
	"slices"

	"github.com/anishathalye/porcupine"

	"odradek/jepsen/history"
)

// state is an immutable log in Porcupine's model. Its offsets may have gaps.
type state struct {
	log []*entry
	// end is the lowest offset that the next append can get.
	end int64
	// unplaced is a record that was appended at an unknown offset, and that no read returned.
	unplaced *entry
	// limits holds the limits of the claims that are still to come, sorted. If it is not empty, the
	// model rejects a step that would make one of them impossible. That never changes the result, but
	// it lets Porcupine linearize a legal history without backtracking, whatever its concurrency.
	limits []int64
}

// problem is a set of claims for Porcupine to linearize.
type problem struct {
	*analysis
	// initial is the state at the moment begin, before which no claim can take effect.
	initial state
	begin   moment
	members []*claim
	// only, unless nil, holds the records that reads are compared on.
	only map[slot]bool
	// stepsLeft bounds the search. A timer cannot interrupt it under WebAssembly.
	stepsLeft int
}

// stepsMax is far more than a legal window needs, which is the square of its size.
const stepsMax = 500_000

// operations returns Porcupine's input. The first operation has a nil claim, and sets the state.
func (p *problem) operations() []porcupine.Operation {
	all := make([]porcupine.Operation, 1, len(p.members)+1)
	all[0] = porcupine.Operation{Input: (*claim)(nil), Call: int64(p.begin), Return: int64(p.begin)}
	for _, c := range p.members {
		all = append(all, porcupine.Operation{Input: c, Call: int64(c.call), Return: int64(c.ret)})
	}
	return all
}

func (p *problem) model() porcupine.Model {
	p.stepsLeft = stepsMax
	return porcupine.Model{
		Init: func() any { return (*state)(nil) },
		Step: func(before, input, _ any) (bool, any) {
			after := p.step(before.(*state), input.(*claim))
			return after != nil, after
		},
		// Porcupine compares only states that the same operations produced, and those are equal.
		Equal: func(_, _ any) bool { return true },
	}
}

func (p *problem) solve() porcupine.CheckResult {
	switch {
	case porcupine.CheckOperations(p.model(), p.operations()):
		return porcupine.Ok
	case p.stepsLeft < 0:
		return porcupine.Unknown
	}
	return porcupine.Illegal
}

// step returns the state after a claim, or nil if the claim cannot come next.
func (p *problem) step(before *state, c *claim) *state {
	p.stepsLeft--
	switch {
	case c == nil:
		return &p.initial
	case before == nil || p.stepsLeft < 0:
		return nil
	case c.isAppend() && c.limit == noOffset && c.appended[0].acknowledged:
		return &state{log: before.log, end: before.end, unplaced: c.appended[0]}
	case before.end > c.limit || before.blocks(c):
		return nil
	case !c.isAppend() && c.op != nil && !p.explains(before, c):
		return nil
	}
	return &state{
		log:      p.extend(before.log, c.appended),
		end:      max(before.end, c.reach),
		unplaced: before.unplaced,
		limits:   without(before.limits, c.limit),
	}
}

// blocks reports whether a claim would take the log past the limit of another that is to come.
func (s *state) blocks(c *claim) bool {
	others := s.limits
	if len(others) > 0 && others[0] == c.limit {
		others = others[1:]
	}
	return len(others) > 0 && others[0] < c.reach
}

func without(limits []int64, limit int64) []int64 {
	switch i, found := slices.BinarySearch(limits, limit); {
	case !found:
		return limits
	case i == 0:
		return limits[1:]
	default:
		return slices.Concat(limits[:i], limits[i+1:])
	}
}

// extend appends a batch to a log. It shares the partition's log while the result is a prefix.
func (p *problem) extend(log, batch []*entry) []*entry {
	if len(batch) == 0 {
		return log
	}
	length := len(log) + len(batch)
	isPrefix := len(log) == 0 || &log[0] == &p.log[0]
	if isPrefix && length <= len(p.log) && slices.Equal(p.log[len(log):length], batch) {
		return p.log[:length]
	}
	p.stepsLeft -= length / 16 // charge for the copy
	return slices.Concat(log, batch)
}

// explains reports whether a log can produce the response of a read.
func (p *problem) explains(s *state, c *claim) bool {
	read := c.op
	if s.unplaced != nil && read.f == history.Scan {
		return false
	}
	if disorder(read) >= 0 || (read.end != noOffset && c.reach > read.end) {
		return false
	}
	log := s.log[firstAt(s.log, c.from):]
	skipTo := func(offset int64) bool {
		for ; len(log) > 0 && log[0].offset < offset; log = log[1:] {
			if !p.mayOmit(read, log[0]) {
				return false
			}
		}
		return true
	}
	for _, r := range read.records {
		if p.only != nil && !p.only[slot{r.offset, r.value}] {
			continue
		}
		if !skipTo(r.offset) || len(log) == 0 || log[0].offset != r.offset || log[0].value != r.value {
			return false
		}
		if read.readCommitted && !log[0].txn.mayBeVisible(read) {
			return false
		}
		log = log[1:]
	}
	return skipTo(c.to)
}

// lookAhead enables the pruning that state.limits describes.
func (p *problem) lookAhead() {
	for _, c := range p.members {
		if c.limit != unbounded {
			p.initial.limits = append(p.initial.limits, c.limit)
		}
	}
	slices.Sort(p.initial.limits)
}

func compareOffset(r record, offset int64) int { return cmp.Compare(r.offset, offset) }
