package replica

import (
	"slices"
	"testing"
	"time"

	"odradek/core/kafka"
)

// Retention has advanced the log start offset past the offset in a DeleteRecords request, so the
// response reports the log start offset. A follower with records below the reported offset must not
// join the ISR: if elected, it would report a lower start offset.
func TestFollowerBelowReportedStartCannotJoinISR(t *testing.T) {
	const other = 2
	w := newWorld(t)
	w.report = func(_, outcome string) {
		if outcome != "deleted below 8" {
			t.Errorf("told: %s", outcome)
		}
	}
	r := w.replica
	r.Assign(0, Assignment{Leader: self, Epoch: 1, Version: 1,
		Replicas: []kafka.BrokerID{self, other}, ISR: []kafka.BrokerID{self}})
	end, err := w.append(10)
	if w.settle(); err != nil || r.Log.DeleteRecords(8) != nil {
		t.Fatal("the log takes no records, or does not give them up", err)
	}
	w.settle()
	w.deleteRecords("admin", 3)
	w.settle()
	var joined []kafka.Offset
	for _, start := range []kafka.Offset{3, 7, 8} {
		r.FetchedBy(0, other, 1, end, start)
		p := r.Propose(0, time.Second, func(kafka.BrokerID, kafka.BrokerEpoch) bool { return true })
		if p != nil {
			joined = append(joined, start)
			r.ProposalRejected(p)
		}
	}
	if !slices.Equal(joined, []kafka.Offset{8}) {
		t.Errorf("it joins with a log that starts at %v, want only 8", joined)
	}
}

// Retention has deleted the leader's records up to the follower's log end offset. The leader
// therefore cannot check the follower's records, which may come from a deposed leader. The follower
// must delete them before it joins the ISR, or it would serve them if elected.
func TestFollowerDeletesUncheckedRecordsBeforeItJoins(t *testing.T) {
	const other = 2
	w := newWorld(t)
	r := w.replica
	r.Assign(0, Assignment{Leader: self, Epoch: 1, Version: 1,
		Replicas: []kafka.BrokerID{self, other}, ISR: []kafka.BrokerID{self}})
	end, err := w.append(10)
	if w.settle(); err != nil || r.Log.DeleteRecords(end) != nil {
		t.Fatal("cannot append or delete records", err)
	}
	w.settle()
	for _, start := range []kafka.Offset{0, end} {
		r.FetchedBy(0, other, 1, end, start)
		p := r.Propose(0, time.Second, func(kafka.BrokerID, kafka.BrokerEpoch) bool { return true })
		if joins := p != nil; joins != (start == end) {
			t.Errorf("with log start offset %d, the follower joins: %v", start, joins)
		}
	}
}

// A delayed fetch reports a stale log start offset for the follower. A later DeleteRecords response
// must still not report a lower start offset than an earlier one did.
func TestLateFetchDoesNotLowerReportedStart(t *testing.T) {
	const other = 2
	w := newWorld(t)
	var outcomes []string
	w.report = func(_, outcome string) { outcomes = append(outcomes, outcome) }
	r, both := w.replica, []kafka.BrokerID{self, other}
	r.Assign(0, Assignment{Leader: self, Epoch: 1, Version: 1, Replicas: both, ISR: both})
	end, err := w.append(10)
	if err != nil {
		t.Fatal(err)
	}
	for _, before := range []kafka.Offset{8, 0} {
		w.settle()
		r.FetchedBy(0, other, 1, end, 0)
		w.deleteRecords("admin", before)
		w.settle()
		r.FetchedBy(0, other, 1, end, 8)
	}
	if w.settle(); !slices.Equal(outcomes, []string{"deleted below 8", "deleted below 8"}) {
		t.Errorf("told: %q", outcomes)
	}
}

// A consumer waits at a follower's high watermark while the leader deletes the records from there
// on. It must learn that its offset is out of range.
func TestANewLogStartWakesTheConsumersOfAFollower(t *testing.T) {
	const other = 2
	w := newWorld(t)
	r := w.replica
	both := []kafka.BrokerID{self, other}
	r.Assign(0, Assignment{Leader: self, Epoch: 1, Version: 1, Replicas: both, ISR: both})
	if _, err := w.append(10); err != nil {
		t.Fatal(err)
	}
	w.settle()
	r.Assign(0, Assignment{Leader: other, Epoch: 2, Version: 2, Replicas: both, ISR: both})
	var consumer countingWatcher
	r.Watch(&Watch{Owner: &consumer})

	if err := r.Log.DeleteRecords(8); err != nil {
		t.Fatal(err)
	}
	r.LogTruncated()
	r.Followed(8)
	if consumer.times != 1 {
		t.Errorf("%d notifications of the high watermark %d, want 1", consumer.times, r.HighWatermark())
	}
}
