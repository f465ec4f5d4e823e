package sharepartition

import (
	"slices"

	"odradek/core/kafka"
)

// The acknowledgement types of the protocol.
const (
	Gap int8 = iota
	Accept
	Release
	Reject
	Renew
)

// Acknowledgement is a consumer's result for the offsets from First to Last, inclusive. Types has
// one element for all of them, or one for each.
type Acknowledgement struct {
	First, Last kafka.Offset
	Types       []int8
}

// Result is an error code with its message. The zero value means success.
type Result struct {
	Code    kafka.ErrorCode
	Message string
}

// WellFormed reports whether acknowledgements are in ascending order and have valid types. Renew is
// valid only if the renews parameter is true. As in Kafka, an acknowledgement that starts at the
// last offset of the previous one passes this check; Acknowledge rejects it.
func WellFormed(acks []Acknowledgement, renews bool) bool {
	previous := kafka.NoOffset
	for _, a := range acks {
		if a.First > a.Last || a.First < previous || len(a.Types) == 0 ||
			len(a.Types) > 1 && a.Last-a.First != kafka.Offset(len(a.Types)-1) {
			return false
		}
		for _, kind := range a.Types {
			if kind < Gap || kind > Renew || kind == Renew && !renews {
				return false
			}
		}
		previous = a.Last
	}
	return true
}

// Tally counts records by acknowledgement type.
type Tally [Renew + 1]int64

// Stores reports whether the acknowledgements need a state write, which all types except Renew do.
func (t Tally) Stores() bool { return t != Tally{Renew: t[Renew]} }

// Acknowledge applies well-formed acknowledgements, either all or none. Offsets below the start
// offset are ignored.
func (p *Partition) Acknowledge(now kafka.Instant, member string,
	acks []Acknowledgement) (tally Tally, result Result) {
	previous := kafka.NoOffset
	for _, a := range acks {
		if a.Last < p.start {
			continue
		}
		if a.First == previous {
			return tally, invalidState(offsetNotAcquired)
		}
		if result = p.check(member, a); result.Code != kafka.None {
			return tally, result
		}
		previous = a.Last
	}
	for _, a := range acks {
		p.update(Offsets{a.First, a.Last + 1}, func(s *span) {
			kind := a.Types[0]
			if len(a.Types) > 1 {
				types, n := a.Types[s.First-a.First:s.End-a.First], 1
				for kind = types[0]; n < len(types) && types[n] == kind; {
					n++
				}
				s.End = s.First + kafka.Offset(n)
			}
			tally[kind] += s.Len()
			p.apply(s, kind, now)
		})
	}
	p.commit()
	return tally, result
}

// Kafka's error messages. Kafka uses the "batch" wording for a batch whose records share one state,
// and the "offset" wording once it tracks them individually.
const (
	offsetNotAcquired = "The offset cannot be acknowledged. The offset is not acquired."
	batchNotAcquired  = "The batch cannot be acknowledged. The batch is not in the acquired state."
	notFound          = "Batch record not found. "
)

func invalidState(message string) Result { return Result{kafka.ErrInvalidRecordState, message} }

// check verifies that member holds the records of a.
func (p *Partition) check(member string, a Acknowledgement) Result {
	switch {
	case len(p.spans) == 0:
		return invalidState(notFound + "The request batch offsets are not found in the cache.")
	case a.First >= p.end:
		return Result{kafka.ErrInvalidRequest,
			notFound + "The first offset in request is past acquired records."}
	case a.Last >= p.end:
		return Result{kafka.ErrInvalidRequest,
			notFound + "The last offset in request is past acquired records."}
	}
	for i := p.find(a.First); i < len(p.spans) && p.spans[i].First <= a.Last; i++ {
		s := &p.spans[i]
		switch whole := s.First == s.unit.First && s.End >= s.unit.End; {
		case s.State != Acquired && whole:
			return invalidState(batchNotAcquired)
		case s.State != Acquired:
			return invalidState(offsetNotAcquired)
		case s.holder.Member != member && whole:
			return invalidState("Member is not the owner of batch record")
		case s.holder.Member != member:
			return invalidState("Member is not the owner of offset")
		}
	}
	if !p.Config.Renew && slices.Contains(a.Types, Renew) {
		return invalidState("Renewing acquisition locks is not enabled for the group.")
	}
	return Result{}
}

func (p *Partition) apply(s *span, kind int8, now kafka.Instant) {
	switch kind {
	case Gap:
		s.transition(Archived)
	case Accept:
		s.transition(Acknowledged)
	case Release:
		p.release(s)
		p.backOff(s, now)
	case Reject:
		p.discard(s)
		s.rejected = true
	case Renew:
		s.until = now.Plus(p.Config.LockDuration)
	}
}
