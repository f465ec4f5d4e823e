package model

import (
	"errors"
	"fmt"
	"slices"

	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// statesMax is how many states are followed. More say that the client has lost too many answers.
const statesMax = 256

// triedMax is how many states are tried, beyond one for each answer, before the judge begins anew.
// Most clients need some hundred. One that never learns what became of a few requests would need
// more and more time, and nobody would find out more by it.
const triedMax = 5000

// Judge follows a client, and says whether the answers that it gets are right.
//
// A client that sends one request after another tells of each when it was answered, by Answered.
// One that has requests under way at the same time, on several connections, tells of those by Sent
// as well. What happens until all of them are answered is judged then: only then is it known what
// each of them has come to, and in which order that is possible.
type Judge struct {
	broker Broker
	// states are all that explain what came so far.
	states []*Kafka
	// open are the requests that were told by Sent and are under way.
	open []*Exchange
	// moments are what has happened since all was judged.
	moments []moment
	// heard is a time at which the broker was there: it has answered what was sent then.
	heard kafka.Instant
	// begun is what heard was when the broker began anew last.
	begun kafka.Instant
	// past are the last moments that were judged, for lookBack.
	past []past
	// tried is how many states were tried beyond one for each answer.
	tried int
	// lost is set when an answer could not be judged, as too much is possible.
	lost bool
}

// moment is something that happened to a client.
type moment struct {
	kind momentKind
	x    *Exchange
	// after and before are times between which it was, of a restart. again says that nobody has heard
	// of the process before: it may have come to nothing.
	after, before kafka.Instant
	again         bool
	// processes is how many have begun between those times.
	processes int
	// least and most are what the broker's clock said at the two ends of a jump.
	least, most kafka.Timestamp
}

type momentKind int

const (
	sent momentKind = iota
	answered
	lost
	settled
	restarted
	jumped
)

// NewJudge begins with a broker that has nothing which begins with prefix.
func NewJudge(prefix string, broker Broker) *Judge {
	j := &Judge{broker: broker}
	j.Anew(prefix)
	return j
}

// Anew forgets everything: the client goes on with names that begin otherwise.
func (j *Judge) Anew(prefix string) {
	j.states = []*Kafka{New(prefix, j.broker)}
	j.open, j.moments, j.past, j.lost, j.tried = nil, nil, nil, false, 0
}

// Some is a state that explains all answers that were judged. It must not be changed.
func (j *Judge) Some() *Kafka { return j.states[0] }

// Copy is a judge that goes on by itself.
func (j *Judge) Copy() *Judge {
	other := &Judge{broker: j.broker, open: slices.Clone(j.open), moments: slices.Clone(j.moments),
		heard: j.heard, begun: j.begun}
	for _, k := range j.states {
		other.states = append(other.states, copyOf(k))
	}
	return other
}

// Open is how many requests are under way.
func (j *Judge) Open() int { return len(j.open) }

// Lost reports whether too much is possible for the judge to be of use: it has to begin anew.
func (j *Judge) Lost() bool {
	return j.lost || len(j.states) > statesMax || j.tried > triedMax
}

// Sent takes in that a request is under way, while the client asks for other things.
func (j *Judge) Sent(x *Exchange) {
	j.open = append(j.open, x)
	j.moments = append(j.moments, moment{kind: sent, x: x})
}

// Answered takes in an answer. An error says in what it is wrong, or another that came before and
// could not be judged yet; the judge goes on as if the right one had come.
func (j *Judge) Answered(x *Exchange) error {
	j.end(x)
	j.heard = max(j.heard, x.Called)
	j.moments = append(j.moments, moment{kind: answered, x: x})
	return j.judge()
}

// Unanswered takes in a request whose answer did not come, or says nothing: it may have been done,
// may be done later, or never.
func (j *Judge) Unanswered(x *Exchange) error {
	j.end(x)
	if x.Seen != nil {
		unanswered := *x
		unanswered.Seen = nil
		for i := range j.moments {
			if j.moments[i].x == x {
				j.moments[i].x = &unanswered
			}
		}
		x = &unanswered
	}
	j.moments = append(j.moments, moment{kind: lost, x: x})
	return j.judge()
}

// end takes a request from those that are under way. Of one that was not told by Sent nothing was
// asked meanwhile.
func (j *Judge) end(x *Exchange) {
	if at := slices.Index(j.open, x); at >= 0 {
		j.open = slices.Delete(j.open, at, at+1)
		return
	}
	j.moments = append(j.moments, moment{kind: sent, x: x})
}

// Restarted takes in that the broker has begun anew by now, once for each of some processes.
func (j *Judge) Restarted(now kafka.Instant, processes int) error {
	j.moments = append(j.moments, moment{kind: settled}, moment{kind: restarted, after: j.heard,
		before: now, again: j.begun == j.heard, processes: processes})
	j.begun = j.heard
	return j.judge()
}

// ClockJumped takes in that the broker's clock has jumped from one of two readings to the other.
// No request may be under way.
func (j *Judge) ClockJumped(least, most kafka.Timestamp) error {
	j.moments = append(j.moments, moment{kind: jumped, least: least, most: most})
	return j.judge()
}

// Settled takes in that no request is under way any more: what has not been done never will be.
func (j *Judge) Settled() error {
	j.moments = append(j.moments, moment{kind: settled})
	return j.judge()
}

// judge judges all that has happened, unless something is under way.
func (j *Judge) judge() error {
	if len(j.open) > 0 {
		return nil
	}
	var wrong []error
	for _, m := range j.moments {
		if j.Lost() {
			break // the more is possible, the longer it takes to find nothing out
		}
		j.remember(m)
		wrong = append(wrong, j.take(m))
	}
	j.moments = nil
	return errors.Join(wrong...)
}

// take goes on with the states that there may be after a moment.
func (j *Judge) take(m moment) error {
	switch m.kind {
	case sent:
		for _, k := range j.states {
			k.Late = append(k.Late, m.x)
		}
	case answered:
		return j.explain(m.x)
	case lost:
		for _, k := range j.states {
			k.Sessions, k.SessionsLost = nil, true // who has lost an answer begins new ones
		}
		parts := j.partsOf(m.x)
		for _, k := range j.states {
			if at := slices.Index(k.Late, m.x); at >= 0 {
				k.Late = slices.Replace(k.Late, at, at+1, parts...)
			}
		}
	case settled:
		s := search{}
		s.from(j.states)
		j.lost = j.lost || s.isCut()
		var next stateSet
		for _, k := range s.reached.all {
			k.Late = nil
			next.add(k)
		}
		j.states = next.all
	case restarted:
		for i, k := range j.states {
			j.states[i] = copyOf(k)
			j.states[i].newLeaders(m.again)
			j.states[i].restarted(m.after, m.before)
			for range m.processes {
				j.states[i].reloadTransactions()
			}
		}
	case jumped:
		j.states = afterJump(j.states, m.least, m.most)
	}
	return nil
}

// afterJump are the states after the broker's clock has said two times. What was old by the later
// one may be gone, and a request without an answer may have been done at either.
func afterJump(states []*Kafka, least, most kafka.Timestamp) (all []*Kafka) {
	wider := map[*Exchange]*Exchange{} // states are alike only if they share their exchanges
	for _, k := range states {
		next := copyOf(k)
		next.ages(most)
		for i, x := range next.Late {
			if x.Seen != nil || x.Silent {
				continue
			}
			if wider[x] == nil {
				one := *x
				one.WallFrom, one.WallUntil = min(x.WallFrom, least), max(x.WallUntil, most)
				wider[x] = &one
			}
			next.Late[i] = wider[x]
		}
		all = append(all, next)
	}
	return all
}

// explain goes on with the states in which a request has the answer that came.
func (j *Judge) explain(x *Exchange) error {
	s := search{x: x}
	s.explain(j.states)
	j.tried += max(len(s.reached.all)-1, 0)
	j.lost = j.lost || s.isCut()
	if len(s.right.all) > 0 {
		j.states = s.right.all
		return nil
	}
	if j.lost {
		return nil
	}
	if j.lookBack(x) {
		return nil
	}
	j.past = nil
	if s.instead != nil {
		j.states = []*Kafka{s.instead}
	}
	for _, k := range j.states {
		k.drop(x)
	}
	if s.wrong == "" {
		s.wrong = "answered too early: it has to wait, and nothing can have ended that"
	}
	return fmt.Errorf("%s v%d: %s\nasked: %s", kmsg.NameForKey(x.Request.Key()),
		x.Request.GetVersion(), s.wrong, Show(x.Request))
}
