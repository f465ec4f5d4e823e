package sharestate

import (
	"fmt"
	"testing"

	"odradek/core/base/budget"
	"odradek/core/kafka"
	"odradek/dev/testkit/suite"
)

func TestRandomGroupsLeaveMemoryForOtherTopics(t *testing.T) {
	w, memory := newWorld(t, 500, 1<<20), budget.Budget{LimitBytes: 4 << 20}
	account := memory.Open(budget.ShareState)
	w.reloads = false
	w.UseBudget(&account)
	w.run(initializeOp(1, 0))
	before := suite.LiveBytes()
	ops := make([]Operation, 15_000)
	for i := range ops {
		ops[i] = initializeOp(1, 0)
		ops[i].Key.Group = fmt.Sprint("random-", i)
	}
	last := w.run(ops...)[len(ops)-1].Code
	w.log = nil
	live, counted := suite.LiveBytes()-before, account.Bytes()
	if last != kafka.ErrPolicyViolation || counted < live*3/4 || counted > 2*live {
		t.Errorf("%v with %d bytes, counted %d", last, live, counted)
	}
	for i, o := range w.run(on(1, initializeOp(1, 0)), writeOp(1, 0, 5), initializeOp(2, 0)) {
		if o.Code != kafka.None {
			t.Errorf("operation %d: %v", i, o.Code)
		}
	}
	if !w.RemoveTopics(w.BeginScan(), func(kafka.TopicID) bool { return false }).More {
		t.Errorf("one step visited %d keys", w.Len())
	}
	for scan := w.BeginScan(); w.Len() > 0; {
		w.commit(w.RemoveTopics(scan, func(kafka.TopicID) bool { return true }))
	}
	if account.Bytes() != 0 || len(w.keysByTopic) != 0 {
		t.Errorf("%d bytes are left", account.Bytes())
	}
}
