package checker

import (
	"cmp"
	"slices"
)

// checkRealTime finds the claims that began after the log had already passed their limit. Real time
// and the order of claims are both interval orders, so any cycle in their union contains such a
// pair: the check is exact.
func (a *analysis) checkRealTime() {
	var byCall []*claim
	var batch *claim
	for i := range a.claims {
		c := &a.claims[i]
		if slices.ContainsFunc(c.appended, func(e *entry) bool { return e.lost }) {
			continue
		}
		byCall = append(byCall, c)
		if c.isAppend() {
			batch = c
		} else if batch != nil && batch.limit < c.limit && c.limit < batch.reach {
			inside := batch.appended[c.limit-batch.limit-1:]
			a.report(InvalidBounds, about(inside[0], inside[1]).with(c.op),
				"%s found the end of the log at offset %d, inside the batch of %s", c.op, c.limit, batch.op)
		}
	}
	byReturn := slices.Clone(byCall)
	slices.SortFunc(byCall, func(x, y *claim) int { return cmp.Compare(x.call, y.call) })
	slices.SortFunc(byReturn, func(x, y *claim) int { return cmp.Compare(x.ret, y.ret) })
	var furthest *claim
	for _, c := range byCall {
		for ; len(byReturn) > 0 && byReturn[0].ret < c.call; byReturn = byReturn[1:] {
			if furthest == nil || byReturn[0].reach > furthest.reach {
				furthest = byReturn[0]
			}
		}
		if furthest != nil && furthest.reach > c.limit {
			a.reportInversion(furthest, c)
		}
	}
}

// reportInversion reports that first completed before second began, but must follow it.
func (a *analysis) reportInversion(first, second *claim) {
	proof := about().with(first.op)
	if first.isAppend() {
		proof = about(first.appended[len(first.appended)-1])
	}
	if !second.isAppend() {
		if second.op.end == noOffset && !first.isAppend() {
			proof.entries = append(proof.entries, a.log[firstAt(a.log, second.limit)])
		}
		a.report(StaleRead, proof.with(second.op),
			"the log included offset %d when %s completed, but later %s found its end at offset %d",
			first.reach-1, first.op, second.op, second.limit)
		return
	}
	e := second.appended[0]
	if e.witness != nil && e.witness.ret < second.call {
		a.report(FutureRead, about(e).with(e.witness),
			"%s returned %s at offset %d before %s began", e.witness, a.quote(e.value), e.offset, e.send)
		return
	}
	if i := firstAt(a.log, e.offset); i+1 < len(a.log) && a.log[i+1].offset == e.offset {
		return // checkOffsets reports it
	}
	name := RealTimeOrder
	if first.isAppend() && first.op.process == e.send.process {
		name = NonmonotonicSend
	}
	proof.entries = append(proof.entries, e)
	a.report(name, proof,
		"the log included offset %d when %s completed, but later %s appended %s at offset %d",
		first.reach-1, first.op, e.send, a.quote(e.value), e.offset)
}

// checkProducers checks that the batches of an idempotent producer are appended once, in order.
func (a *analysis) checkProducers() {
	latest := map[symbol]*entry{}
	for _, e := range a.log {
		if e.send == nil || e.send.producer == 0 || e.index > 0 || e.matched || e.lost {
			continue
		}
		if first := a.retries[e.send]; first != nil {
			original := &entry{offset: first.offset, send: first, acknowledged: true}
			if !a.mayExpireProducer(original, e) {
				a.report(Duplicate, about(e).with(first),
					"%s, but that is a retry of %s, which got offset %d", e, first, first.offset)
			}
			continue
		}
		previous := latest[e.send.producer]
		latest[e.send.producer] = e
		if previous == nil || !precedes(e.send, previous.send) {
			continue
		}
		isInversion := e.acknowledged && e.send.ret < previous.send.call // see checkRealTime
		if !isInversion && !a.mayExpireProducer(previous, e) {
			a.report(NonmonotonicSend, about(e, previous),
				"one producer sent %s before %s, but %s, and %s",
				a.quote(e.value), a.quote(previous.value), e, previous)
		}
	}
}

// precedes reports whether a producer ordered one batch before another.
func precedes(x, y *operation) bool {
	if x.sequence < 0 || y.sequence < 0 {
		return x.call < y.call
	}
	return (y.sequence-x.sequence)<<1 > 0 // sequence numbers wrap around after 31 bits
}
