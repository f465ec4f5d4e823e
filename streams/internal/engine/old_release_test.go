package engine_test

import (
	"errors"
	"sync/atomic"
	"testing"

	"odradek/streams"
	"odradek/streams/internal/assign"
	"odradek/streams/internal/engine"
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
