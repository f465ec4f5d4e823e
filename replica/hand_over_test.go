package replica

import (
	"testing"
	"time"

	"odradek/core/kafka"
)

func TestHandOverKeepsAnISRExpansionInDoubt(t *testing.T) {
	w := newWorld(t)
	defer w.loop.Close()
	r := w.replica
	r.Assign(0, Assignment{Leader: r.self, Epoch: 5, Version: 5,
		Replicas: []kafka.BrokerID{r.self, 8, 9}, ISR: []kafka.BrokerID{r.self, 8}})
	r.FetchedBy(0, 9, 1, 0, 0)
	mayJoin := func(kafka.BrokerID, kafka.BrokerEpoch) bool { return true }
	expansion := r.Propose(0, time.Second, mayJoin)
	r.ProposalInDoubt(expansion)
	if r.HandOver(); !r.WaitsFor(9) {
		t.Error("the leader commits without a follower that may be in the ISR")
	}
	if r.ProposalRejected(expansion); r.HandOver() == nil {
		t.Error("the leader does not hand over after the expansion was rejected")
	}
}
