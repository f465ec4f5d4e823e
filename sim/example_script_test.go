package sim_test

import (
	"fmt"
	"time"

	"odradek/core/env"
	"odradek/core/task"
	"odradek/sim"
)

// A test can inject faults at chosen times instead of at random. Simulated time jumps to the next
// event, so the three days in this example pass immediately.
func ExampleNode_Kill() {
	const day = 24 * time.Hour
	world := sim.New(sim.Config{Seed: 1})
	node := world.AddNode("scheduler", 1, func(w *env.World) {
		fmt.Println("started")
		w.Loop.Spawn("daily job", func(t *task.Task) {
			for count := 1; ; count++ {
				t.Sleep(day)
				fmt.Println("job", count)
			}
		})
	})
	world.RunFor(2*day + time.Hour)
	node.Kill() // the node loses its memory, and restarts automatically
	world.RunFor(day + time.Hour)
	fmt.Println(world.Close().Verdict())
	// Output:
	// started
	// job 1
	// job 2
	// started
	// job 1
	// pass
}
