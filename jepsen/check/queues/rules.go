package queues

import (
	"fmt"

	"odradek/jepsen/check"
)

// violationsMax limits the violations reported per rule and history.
const violationsMax = 3

// rule is a guarantee. Names begin with Q- for safety and QL- for liveness.
type rule struct {
	name, doc string
	check     func(*checker)
}

func rules() []rule {
	return []rule{
		{"Q-Content", "A delivered record equals the record in the log.", (*checker).content},
		{"Q-Isolation", "A read_committed group receives no aborted records, and none from the last " +
			"stable offset on.", (*checker).isolation},
		{"Q-Exclusive", "A leader redelivers a record only after a release, the end of the share " +
			"session or the expiry of the lock.", eachRecord((*checker).exclusive)},
		{"Q-Final", "A record is not delivered after a confirmed accept or reject, or below the start " +
			"offset.", eachRecord((*checker).final)},
		{"Q-DeliveryCount", "Delivery counts rise under one leader and after a confirmed release, " +
			"and stay within the limit.", eachRecord((*checker).deliveryCount)},
		{"Q-Backoff", "A released record is not redelivered before its delay.",
			eachRecord((*checker).backoff)},
		{"Q-HolderOnly", "Only its holder can acknowledge an unfinished record.",
			eachRecord((*checker).holderOnly)},
		{"Q-LockKept", "A member can acknowledge the records that it holds.",
			eachPeriod((*checker).lockKept)},
		{"Q-StartMonotonic", "The durable start offset falls only in a reset.",
			eachPeriod((*checker).startMonotonic)},
		{"Q-NoneSkipped", "The start offset passes only finished records.",
			eachRecord((*checker).noneSkipped)},
		{"Q-Lag", "The lag includes every unfinished record.", eachPeriod((*checker).lag)},
		{"Q-DeadLetterKept", "Every rejected or exhausted record has a dead letter.",
			eachRecord((*checker).deadLetterKept)},
		{"Q-DeadLetterValid", "A dead letter matches a rejected or exhausted record.",
			(*checker).deadLetterValid},
		{"QL-Drains", "Without faults every record is finished and the lag reaches 0.",
			(*checker).drains},
		{"Q-Linearizable", "Under one leader, the operations on a record have a legal order.",
			eachRecord((*checker).linearizable)},
	}
}

// checker is the state of one Run.
type checker struct {
	history  *History
	views    []*view
	search   check.Search
	searched check.Searched
	verdict  check.Verdict
	// rule is the rule being checked, and reported counts its violations.
	rule     rule
	reported int
}

// Run checks a history against every rule. It is undecided if the linearizability search takes too
// many steps.
func Run(h *History, search check.Search) (check.Verdict, check.Searched) {
	c := &checker{history: h, search: search}
	for _, p := range h.Periods {
		c.views = append(c.views, newView(h, p))
	}
	for _, one := range rules() {
		c.rule, c.reported = one, 0
		one.check(c)
	}
	return c.verdict, c.searched
}

// eachPeriod applies a check to the periods that certainly contain no reset.
func eachPeriod(visit func(*checker, *view)) func(*checker) {
	return func(c *checker) {
		for _, v := range c.views {
			if !v.MayReset {
				visit(c, v)
			}
		}
	}
}

// eachRecord applies a check to every record of the periods that certainly contain no reset.
func eachRecord(visit func(*checker, *record)) func(*checker) {
	return eachPeriod(func(c *checker, v *view) {
		for i := range v.records {
			visit(c, &v.records[i])
		}
	})
}

// report adds a violation of the current rule.
func (c *checker) report(operations []int, format string, args ...any) {
	if c.reported++; c.reported > violationsMax {
		return
	}
	observed, name := fmt.Sprintf(format, args...), c.history.Name
	c.verdict.Add(check.Verdict{Violations: []check.Violation{{Check: c.rule.name, About: name,
		Sentence: name + ": " + observed, Operations: operations, Expected: c.rule.doc,
		Came: observed}}})
}
