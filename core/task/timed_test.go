package task

import (
	"testing"
	"time"
)

func TestTimedIncludesWorkersButNotWaiting(t *testing.T) {
	loop := NewLoop(1)
	var spent time.Duration
	loop.Spawn("request", func(run *Task) {
		run.AddWorkerTime(time.Hour)
		spent = run.Timed(loop.Now, func() {
			run.Sleep(time.Minute)
			run.AddWorkerTime(time.Second)
		})
	})
	loop.Turn(1)
	loop.Turn(loop.NextDeadline())
	if spent != time.Second {
		t.Errorf("spent %v", spent)
	}
}
