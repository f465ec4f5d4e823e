package checks

import (
	"testing"
	"time"

	"odradek/core/task"
	"odradek/sim/internal/disturbance"
)

func TestAWideFetchInSmallSlicesExplainsOnlyAWaitForMemory(t *testing.T) {
	const turns = 1000
	whole := disturbance.Entries{{To: at(5000)}}
	for _, c := range []struct {
		name, task      string
		sliceWork, node int
		waits           disturbance.Entries
		want            time.Duration
	}{
		{"a longer wait", "wide fetch", 1, 0, whole, turns * timePerTurn},
		{"a shorter wait", "wide fetch", 1, 0, disturbance.Entries{{To: at(1)}}, time.Millisecond},
		{"no wait", "wide fetch", 1, 0, nil, 0},
		{"another node", "wide fetch", 1, 1, whole, 0},
		{"another task", "cleaner", 1, 0, whole, 0},
		{"the default slice", "wide fetch", task.SliceWork, 0, whole, 0},
	} {
		loop := task.NewLoop(0)
		loop.SliceWork = c.sliceWork
		loop.Observe = func(*task.Task) {}
		w := wideFetches{disturbance.New(loop.Now)}
		w.watch(0, loop)
		loop.Spawn(c.task, func(on *task.Task) {
			for range turns {
				on.Pace(1)
			}
		})
		for turn := range time.Duration(turns) {
			loop.Turn(at(0).Plus(turn * timePerTurn))
		}
		if got := w.during(c.waits, c.node).Duration(); got != c.want {
			t.Errorf("%s: explains %v, want %v", c.name, got, c.want)
		}
		loop.Close()
	}
}
