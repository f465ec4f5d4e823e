package fetchsession_test

import (
	"slices"
	"testing"

	"odradek/broker/fetchsession"
	"odradek/core/kafka"
)

type cancelCounter int

func (c *cancelCounter) Cancel() { *c++ }

func TestIdlePartitionsKeepTheirPosition(t *testing.T) {
	c := fetchsession.NewCache(1)
	s := c.Create(0, true, 5, counter())
	for p := range kafka.Partition(5) {
		c.Want(s, key(p), fetchsession.Wanted{})
	}
	all, cancelled := slices.Clone(s.Active()), cancelCounter(0)
	for _, p := range all {
		p.SetIdle(&cancelled)
	}
	expect := func(step string, cancels cancelCounter, want ...kafka.Partition) {
		t.Helper()
		var got []kafka.Partition
		for _, p := range s.Active() {
			got = append(got, p.Partition)
		}
		if !slices.Equal(got, want) || cancelled != cancels {
			t.Errorf("%s: active %v, %d cancellations", step, got, cancelled)
		}
	}
	expect("all idle", 0)
	all[3].Activate()
	c.Want(s, key(1), fetchsession.Wanted{})
	expect("one changed, one requested", 2, 1, 3)
	s.Report(all[1], fetchsession.Result{Bytes: 1})
	all[4].Activate()
	expect("records served", 3, 3, 4, 1)
	c.Forget(s, key(2))
	s.Report(all[2], fetchsession.Result{Bytes: 1})
	expect("a late response for a forgotten partition", 4, 3, 4, 1)
	c.Remove(s.ID())
	expect("removed", 5, 0, 3, 4, 1)
}
