package replica

import (
	"testing"

	"odradek/core/kafka"
	"odradek/dev/testkit/suite"
)

// watermarkCase is the state of leader 1, which has appended 10 records and flushed 8 of them. Its
// high watermark is 2.
type watermarkCase struct {
	rule               string
	isr, elr, proposed []kafka.BrokerID
	// ends are the flushed end offsets of brokers 2, 3 and so on.
	ends []kafka.Offset
	want kafka.Offset
}

// Students read these failure messages in the course's first code lab.
func TestFlushedByAll(t *testing.T) {
	type ids = []kafka.BrokerID
	type ends = []kafka.Offset
	for _, c := range []watermarkCase{
		{rule: "a sole replica commits what it has flushed",
			isr: ids{1}, want: 8},
		{rule: "the slowest ISR member decides, not a majority",
			isr: ids{1, 2, 3}, ends: ends{7, 5}, want: 5},
		{rule: "every follower in the ISR counts",
			isr: ids{1, 2, 3, 4}, ends: ends{4, 7, 6}, want: 4},
		{rule: "followers can flush before the leader does",
			isr: ids{1, 2, 3}, ends: ends{10, 9}, want: 8},
		{rule: "a replica that cannot be elected does not count",
			isr: ids{1, 3}, ends: ends{3, 7}, want: 7},
		{rule: "a replica that cannot be elected need not have fetched",
			isr: ids{1, 2}, ends: ends{7, kafka.NoOffset}, want: 7},
		{rule: "an ELR member can be elected",
			isr: ids{1}, elr: ids{3}, ends: ends{3, 4}, want: 4},
		{rule: "the controller may have accepted a proposed expansion",
			isr: ids{1, 2}, proposed: ids{1, 2, 3}, ends: ends{7, 5}, want: 5},
		{rule: "the controller may reject a proposed shrink",
			isr: ids{1, 2, 3}, proposed: ids{1, 2}, ends: ends{7, 5}, want: 5},
		{rule: "an ISR member that has not fetched holds the high watermark where it is",
			isr: ids{1, 2, 3}, ends: ends{7, kafka.NoOffset}, want: 2},
		{rule: "a delayed fetch does not lower the high watermark",
			isr: ids{1, 2}, ends: ends{1}, want: 2},
	} {
		r := c.leader(t)
		if got := r.FlushedByAll(); got != c.want {
			t.Errorf("%s: got %d, want %d\n"+
				"leader 1 has appended 10 records and flushed 8; the high watermark is 2\n"+
				"ISR %v, ELR %v, proposed ISR %v; ends of the followers, from broker 2: %v",
				c.rule, got, c.want, c.isr, c.elr, c.proposed, c.ends)
		}
		if r.highWatermark != 2 {
			t.Fatal("FlushedByAll must not change the high watermark: its caller does that")
		}
	}
}

// leader builds the replica without calling FlushedByAll.
func (c watermarkCase) leader(t *testing.T) *Replica {
	w := newWorld(t)
	t.Cleanup(w.loop.Close)
	r := w.replica
	r.role = Leader
	r.leader, r.epoch = self, 1
	r.Log.BeginEpoch(r.epoch)
	suite.Must(w.append(8))
	w.settle()
	suite.Must(w.append(2))
	r.highWatermark = 2
	r.isr, r.elr = c.isr, c.elr
	for i, end := range c.ends {
		r.followers = append(r.followers, follower{id: kafka.BrokerID(i + 2), end: end})
	}
	if c.proposed != nil {
		r.proposal = &Proposal{}
	}
	for _, id := range c.proposed {
		r.proposal.ISR = append(r.proposal.ISR, Member{ID: id})
	}
	return r
}
