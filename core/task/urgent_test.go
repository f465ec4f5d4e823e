package task

import (
	"testing"
	"time"

	"odradek/core/kafka"
)

func TestUrgentTaskOvertakesABacklog(t *testing.T) {
	const backlog, cost, sleep = 1000, time.Millisecond, 100 * time.Millisecond
	var clock, woke kafka.Instant
	l, done := NewLoop(clock), 0
	defer l.Close()
	l.ReadClock = func() kafka.Instant { return clock }
	for i := range backlog {
		l.Spawn("bulk", func(*Task) {
			if i != done {
				t.Errorf("task %d ran in position %d", i, done)
			}
			clock, done = clock.Plus(cost), done+1
		})
	}
	l.SpawnUrgent("heartbeat", func(heartbeat *Task) {
		heartbeat.Sleep(sleep)
		woke = clock
	})
	for l.Turn(clock) {
	}
	if late := woke.Since(0) - sleep; late < 0 || late > 2*turnTimeMax || done != backlog {
		t.Errorf("the urgent task woke %v late, and %d ordinary tasks ran", late, done)
	}
}
