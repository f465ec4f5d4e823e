package mirror_test

import (
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/dev/testkit/suite"
	"odradek/node/nodetest"
)

func TestFailbackHoldsAGroupOnlyForUncopiedRecords(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	east, west := startSite(t, "east", nodetest.Topic("t", 3)), startSite(t, "west")
	const complete, uncopied, late = 0, 1, 2
	for partition := range int32(3) {
		east.produce("t", partition, "a")
	}
	forward := west.run(west.topicsFrom(east, identity))
	for partition := range int32(3) {
		west.expect("t", partition, "a")
	}
	forward.stop()
	east.produce("t", uncopied, "x")
	for partition := range int32(3) {
		west.produce("t", partition, "b c")
	}

	back := east.run(east.topicsFrom(west, identity, "offset.lag.max=0"))
	east.expect("t", late, "a b c")
	east.produce("t", late, "y")
	for partition := range int32(3) {
		west.produce("t", partition, "d unread")
		west.commit("g", "t", partition, west.read("t", partition)[4].Offset)
	}
	east.expect("t", complete, "a b c d unread")
	east.expect("t", uncopied, "a x b c d unread")
	east.expect("t", late, "a b c y d unread")
	back.stop()
	east.run(east.groupsFrom(west, identity))
	for partition, want := range map[int32]string{complete: "unread", uncopied: "x", late: "y"} {
		records := east.read("t", partition)
		next := records[countBefore(records, east.awaitCommit("g", "t", partition))]
		if string(next.Value) != want {
			t.Errorf("partition %d resumes at %s, want %s", partition, next.Value, want)
		}
	}
}

func TestFailbackWhileTheFirstMirrorRuns(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	east, west := startSite(t, "east", nodetest.Topic("t", 1)), startSite(t, "west")
	const lag = "offset.lag.max=10"
	producer := east.newClient(kgo.TransactionalID("orders"))
	for range 3 {
		east.must(producer.BeginTransaction())
		east.must(producer.ProduceSync(east.ctx, &kgo.Record{Topic: "t", Value: []byte("a")}).FirstErr())
		east.must(producer.EndTransaction(east.ctx, kgo.TryCommit))
	}
	forward := west.run(west.topicsFrom(east, identity, lag))
	west.expect("t", 0, "a a a")
	west.produce("t", 0, strings.Repeat("outage ", 50))
	west.commit("g", "t", 0, west.read("t", 0)[52].Offset+1)
	back := east.run(east.topicsFrom(west, identity, lag))
	east.awaitRecords("t", 0, 53)
	east.produce("t", 0, "unread") // the producers move before the consumers
	west.awaitRecords("t", 0, 54)
	forward.stop()
	back.stop()
	east.run(east.groupsFrom(west, identity))
	offset := east.awaitCommit("g", "t", 0)
	if repeats := 53 - countBefore(east.read("t", 0), offset); repeats < 0 || repeats > 10 {
		t.Errorf("the group repeats %d records", repeats)
	}
}

func TestRewindInTheTargetHolds(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	east, west := startSite(t, "east", nodetest.Topic("t", 2)), startSite(t, "west")
	east.produce("t", 0, "a b c d")
	east.produce("t", 1, "a b c d e f")
	topics := west.run(west.topicsFrom(east, "offset.lag.max=0"))
	copies := west.expect("east.t", 0, "a b c d")
	west.expect("east.t", 1, "a b c d e f")
	topics.stop()
	// Partition 1 shows when a round has seen the preceding changes.
	var rounds int64
	expect := func(want int64) {
		t.Helper()
		rounds++
		previous := west.committed("g", "east.t", 1)
		east.commit("g", "t", 1, rounds)
		west.await("a round", func() bool { return west.committed("g", "east.t", 1) > previous })
		if got := west.committed("g", "east.t", 0); got != want {
			t.Fatalf("round %d: the group is at %d, want %d", rounds, got, want)
		}
	}
	east.commit("g", "t", 0, 1)
	groups := west.run(west.groupsFrom(east))
	expect(copies[1].Offset)
	west.awaitRecords("east.checkpoints.internal", 0, 2)
	west.commit("g", "east.t", 0, 0)
	expect(0)
	groups.stop()
	west.run(west.groupsFrom(east))
	expect(0)

	// The opposite mirror may still be translating the position from before a rewind.
	west.commit("g", "east.t", 0, copies[2].Offset)
	expect(copies[2].Offset)
	west.commit("g", "east.t", 0, 0)
	east.commit("g", "t", 0, 2)
	expect(0)
	east.commit("g", "t", 0, 3)
	expect(copies[3].Offset)

	west.must(west.admin.DeleteGroup(west.ctx, "g")) // as when its offsets expire
	if got := west.awaitCommit("g", "east.t", 0); got != copies[3].Offset {
		t.Errorf("the deleted group is at %d", got)
	}
}
