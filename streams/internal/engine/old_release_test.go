package engine_test

import (
	"errors"
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/client/manifest"
	"odradek/dev/testkit/suite"
	"odradek/streams"
	"odradek/streams/internal/assign"
	"odradek/streams/internal/engine"
	"odradek/streams/internal/watermark"
)

// `make upgrade-previous` repeats the first two cases with release 0.3 itself.
func TestOldReleaseIsRejected(t *testing.T) {
	scenarios(t, map[string]func(*fixture){
		"it leads":                   oldLeaderStopsNewInstance,
		"it follows":                 oldMemberGetsNoTask,
		"it leads running instances": func(f *fixture) { instanceOutlastsOldRelease(f, leadAs03) },
		"release 0.6 admits it":      func(f *fixture) { instanceOutlastsOldRelease(f, admit03) },
	})
}

// Release 0.4 cannot be rejected, and cannot continue a task that has processed records beyond its
// committed offset. It gets such a task only once that is in offset order.
func TestReorderedTaskMovesInOffsetOrder(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	f := newFixture(t)
	var lines []*kgo.Record
	for i := range 1000 {
		lines = append(lines, &kgo.Record{Topic: "lines", Key: fmt.Append(nil, i), Value: []byte("v"),
			Timestamp: time.Unix(int64(i+1), 0)})
	}
	suite.NoError(f, f.client.ProduceSync(f.Context(), lines...).FirstErr())
	var joined atomic.Bool
	leader := f.newPeer(bystander(), editing(func(_ assign.Subscription, a *assign.Assignment) {
		a.Ordered = !joined.Load()
		if !a.Ordered {
			a.Share = assign.Share{}
		}
	}))
	topology := streams.NewTopology("app")
	from(topology, "lines").Repartition("words", 3).Peek(func(_, _ string) {
		//tidy:allow sleeping-test a slow handler makes the task commit in the middle of its input
		time.Sleep(5 * time.Millisecond)
	}).GroupByKey().Reduce("last", func(_, value string) string { return value })
	isReordered := func() bool {
		offsets, err := f.admin.FetchOffsets(f.Context(), "app")
		suite.NoError(f, err)
		for _, o := range offsets[repartition] {
			metadata, _ := manifest.CutStamp(o.Metadata)
			if _, progress := watermark.CutProgress(metadata, repartition); progress != nil {
				return true
			}
		}
		return false
	}
	in := f.start(topology, streams.Config{})
	leader.admit()
	f.await("a commit out of offset order", isReordered)
	joined.Store(true)
	leader.startJoin()
	leader.finishJoin()
	leader.serve()
	in.awaitTasks(0, 0)
	if isReordered() {
		f.Error("a task was released out of offset order")
	}
}

// leadAs03 leaves the fields that a leader of release 0.3 sends to a member without its layout.
func leadAs03(_ assign.Subscription, a *assign.Assignment) {
	*a = assign.Assignment{Layout: assign.Layout{Topology: "t"}, Nonce: a.Nonce, Address: a.Address}
}

// admit03 adds what a leader of release 0.6 reports about a member of release 0.3.
func admit03(_ assign.Subscription, a *assign.Assignment) { a.Legacy = true }

func oldLeaderStopsNewInstance(f *fixture) {
	leader := f.newPeer(bystander(), editing(leadAs03))
	in := f.start(wordCount(), streams.Config{})
	leader.admit()
	if err := in.wait(); !errors.Is(err, engine.ErrOldRelease) {
		f.Errorf("Run returned %v", err)
	}
}

// oldMemberGetsNoTask keeps the old member in the group, like one whose session has not expired.
func oldMemberGetsNoTask(f *fixture) {
	in := f.start(wordCount(), streams.Config{})
	in.awaitTasks(4, 0)
	f.newPeer(assign.Subscription{Layout: assign.Layout{Topology: "t"}}, editing(leadAs03))
	in.awaitLog(engine.ErrOldRelease.Error())
	in.awaitTasks(4, 0)
	f.write(10)
	f.expectCounts()
}

// instanceOutlastsOldRelease expects an instance to wait, and to continue once the leader has left.
func instanceOutlastsOldRelease(f *fixture, edit func(assign.Subscription, *assign.Assignment)) {
	var old atomic.Bool
	leader := f.newPeer(bystander(), editing(func(s assign.Subscription, a *assign.Assignment) {
		if old.Load() {
			edit(s, a)
		}
	}))
	in := f.start(wordCount(), streams.Config{})
	leader.admit()
	in.awaitTasks(4, 0)
	old.Store(true)
	leader.startJoin()
	leader.finishJoin()
	in.awaitLog(engine.ErrOldRelease.Error())
	f.write(10)
	leader.admit()
	if n := in.Metrics().Processed; n != 0 {
		f.Errorf("the instance has committed %d records", n)
	}
	leader.Leave()
	f.expectCounts()
}
