package task_test

import (
	"errors"
	"slices"
	"testing"
	"time"

	"odradek/core/kafka"
	"odradek/core/task"

	"pgregory.net/rapid"
)

func TestALockIsNotRetakenAheadOfItsWaiters(t *testing.T) {
	l := task.NewLoop(0)
	var lock task.Lock
	var got []string
	for _, name := range []string{"a", "b", "c"} {
		l.Spawn(name, func(t *task.Task) {
			for range 2 {
				lock.Acquire(t, "the test")
				got = append(got, name)
				t.Yield()
				lock.Release()
			}
		})
	}
	run(l)
	if !slices.Equal(got, []string{"a", "b", "c", "a", "b", "c"}) || lock.Held() {
		t.Fatalf("got %q, held %v", got, lock.Held())
	}
}

func TestACancelledWaiterPassesTheLockOn(t *testing.T) {
	for _, when := range []string{"before the release", "after the release", "at Close"} {
		l := task.NewLoop(0)
		var lock task.Lock
		var got []string
		use := func(t *task.Task) {
			lock.Acquire(t, "the test")
			defer lock.Release()
			got = append(got, t.Name())
		}
		l.Spawn("holder", func(t *task.Task) { lock.Acquire(t, "the test") })
		first := l.Spawn("first", use)
		l.Spawn("second", use)
		run(l)
		switch when {
		case "before the release":
			first.Cancel()
			lock.Release()
			run(l)
		case "after the release":
			lock.Release()
			first.Cancel()
			run(l)
		case "at Close":
			lock.Release()
			l.Close()
		}
		if !slices.Equal(got, []string{"second"}) || lock.Held() {
			t.Errorf("cancelled %s: got %q, held %v", when, got, lock.Held())
		}
	}
}

func TestAChangedLimitAppliesToWaiters(t *testing.T) {
	l := task.NewLoop(0)
	var s task.Semaphore
	admitted := 0
	for range 5 {
		l.Spawn("user", func(t *task.Task) {
			s.Acquire(t, "the test")
			admitted++
		})
	}
	expect := func(want int) {
		t.Helper()
		run(l)
		if admitted != want {
			t.Fatalf("%d tasks were admitted, want %d", admitted, want)
		}
	}
	expect(1)
	s.SetLimit(3)
	expect(3)
	s.SetLimit(2)
	s.Release()
	expect(3)
	s.Release()
	expect(4)
	l.Close()
}

func TestASemaphoreKeepsItsOrderAndPermitsThroughTimeoutsAndCancellations(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		l := task.NewLoop(0)
		var s task.Semaphore
		s.SetLimit(rapid.IntRange(1, 3).Draw(rt, "limit"))
		draw := func(name string) kafka.Instant {
			return kafka.Instant(rapid.IntRange(0, 8).Draw(rt, name)) * ms
		}
		var admitted []int
		holders, holdersMax := 0, 0
		for i := range rapid.IntRange(1, 10).Draw(rt, "tasks") {
			deadline, hold, cancelAt := draw("deadline"), draw("hold"), draw("cancel")
			user := l.Spawn("user", func(t *task.Task) {
				if errors.Is(s.AcquireBefore(t, deadline, "the test"), task.ErrDeadline) {
					return
				}
				defer s.Release()
				admitted = append(admitted, i)
				holders++
				defer func() { holders-- }()
				holdersMax = max(holdersMax, holders)
				t.Sleep(time.Duration(hold))
			})
			l.Spawn("canceller", func(t *task.Task) {
				t.SleepUntil(cancelAt)
				user.Cancel()
			})
		}
		run(l)
		free := 0
		l.Spawn("counter", func(t *task.Task) {
			for s.AcquireBefore(t, t.Now(), "the test") == nil {
				free++
			}
		})
		run(l)
		if !slices.IsSorted(admitted) || holdersMax > s.Limit() || free != s.Limit() {
			rt.Fatalf("admitted %v, %d at once, %d permits left", admitted, holdersMax, free)
		}
	})
}
