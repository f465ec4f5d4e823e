package task

import (
	"fmt"
	"testing"
	"time"

	"odradek/core/kafka"
)

// crowd is a loop with 1,000 tasks that each work for 20 slices.
type crowd struct {
	*Loop
	slices, inProgress, inProgressMax, finished int
}

func newCrowd(t *testing.T, class Class) *crowd {
	c := &crowd{Loop: NewLoop(0)}
	t.Cleanup(c.Close)
	for i := range 1000 {
		c.SpawnIn(class, fmt.Sprint("list ", i), func(t *Task) {
			c.inProgress++
			c.inProgressMax = max(c.inProgressMax, c.inProgress)
			for range 20 {
				c.slices++
				t.Pace(SliceWork)
			}
			c.inProgress--
			c.finished++
		})
	}
	return c
}

func TestShortTaskOvertakesLongOnes(t *testing.T) {
	for _, test := range []struct {
		crowd, class Class
		name         string
		after        int
	}{
		{Ordinary, Ordinary, "heartbeat", 0},
		{Ordinary, Ordinary, "heartbeat", 100},
		{Ordinary, Ordinary, "list", 1000},
		{Requests, Requests + 1, "list", 100},
		{Requests, Priority, "list", 100},
		{Priority, Requests, "list", 100},
		{Priority, Priority, "commit", 100},
	} {
		c := newCrowd(t, test.crowd)
		for range test.after {
			c.Turn(0)
		}
		before, waited := c.slices, -1
		c.SpawnIn(test.class, test.name, func(*Task) { waited = c.slices - before })
		for c.Turn(0) {
		}
		if waited < 0 || waited > 4 || c.finished != 1000 {
			t.Errorf("%+v: waited for %d slices, and %d tasks finished", test, waited, c.finished)
		}
	}
}

func TestFewLongRequestsAreInProgress(t *testing.T) {
	c := newCrowd(t, Requests)
	for c.Turn(0) {
	}
	if c.inProgressMax > 2*pacedMax {
		t.Errorf("%d requests were in progress at once", c.inProgressMax)
	}
}

func TestFlowsShareTimeEvenly(t *testing.T) {
	c := newCrowd(t, Requests)
	tenths := 0
	for range 2000 {
		c.Spawn("short", func(t *Task) {
			t.Pace(SliceWork / 10)
			tenths++
		})
	}
	for c.slices < 100 {
		c.Turn(0)
	}
	if tenths < 900 || tenths > 1100 {
		t.Errorf("one flow ran for 100 slices, and the other for %d", tenths/10)
	}
}

func TestPaceYieldsOnASimulatedClock(t *testing.T) {
	c := newCrowd(t, Ordinary)
	c.ReadClock = func() kafka.Instant { return 0 }
	c.CountsWork = true
	c.Turn(0)
	if c.slices != int(turnTimeMax/sliceTime) {
		t.Errorf("a turn ran %d slices", c.slices)
	}
}

func TestTimersLeaveTimeForTasks(t *testing.T) {
	var clock kafka.Instant
	l := NewLoop(clock)
	defer l.Close()
	l.ReadClock = func() kafka.Instant { return clock }
	fired, waited := 0, 0
	for range 1000 {
		l.NewTimer(func() {
			fired++
			clock = clock.Plus(time.Millisecond)
		}).Set(0)
	}
	l.Spawn("short", func(*Task) { waited = fired })
	for l.Turn(clock) {
	}
	if waited != timersPerClockRead || fired != 1000 {
		t.Errorf("the task waited for %d of %d timers", waited, fired)
	}
}

func TestTurnReportNamesTheLongestStep(t *testing.T) {
	clock := kafka.Instant(time.Hour)
	l := NewLoop(0)
	defer l.Close()
	l.ReadClock = func() kafka.Instant { return clock }
	var got TurnReport
	l.ObserveTurn = func(report TurnReport) { got = report }
	l.Spawn("slow", func(*Task) { clock = clock.Plus(2 * time.Second) })
	l.Advance(clock)
	l.Turn(clock)
	clock = clock.Plus(time.Second)
	l.Lap("send")
	l.EndTurn()
	if want := (TurnReport{3 * time.Second, "slow", 2 * time.Second}); got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
}
