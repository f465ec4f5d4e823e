package streams

import (
	"slices"
	"strconv"
	"testing"

	"pgregory.net/rapid"

	"odradek/core/coordinator/group/streams/internal/topology"
	_ "odradek/dev/testkit/suite/fixedseed"
)

// TestAssignSticky adds and removes members one at a time. Every assignment must be complete and
// balanced, and move no more active tasks than the change requires.
//
//soak:random
func TestAssignSticky(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		spec := &stickySpec{Standbys: rapid.IntRange(0, 2).Draw(t, "standbys")}
		for _, subtopology := range []string{"0", "1"} {
			for p := range rapid.Int32Range(1, 20).Draw(t, "partitions") {
				spec.Tasks = append(spec.Tasks, topology.TaskID{Subtopology: subtopology, Partition: p})
			}
		}
		spec.Stateful = spec.Tasks.Without(func(id topology.TaskID) bool { return id.Subtopology == "0" })
		for range 15 {
			movesMax := 0
			if n := len(spec.Members); n > 1 && rapid.IntRange(0, 2).Draw(t, "leave") == 2 {
				i := rapid.IntRange(0, n-1).Draw(t, "member")
				spec.Members = slices.Delete(spec.Members, i, i+1)
			} else {
				process := strconv.Itoa(rapid.IntRange(0, 4).Draw(t, "process"))
				spec.Members = append(spec.Members, stickyMember{Process: process})
				movesMax = len(spec.Tasks) / (n + 1)
			}
			moves := 0
			for i, next := range assignSticky(spec) {
				moves += len(spec.Members[i].Previous.Minus(next).Active)
				spec.Members[i].Previous = next
			}
			if moves > movesMax {
				t.Fatalf("%d active tasks moved, want at most %d", moves, movesMax)
			}
			checkPlacement(t, spec)
		}
	})
}

func checkPlacement(t *rapid.T, spec *stickySpec) {
	active := map[topology.TaskID]int{}
	processes := map[string]bool{}
	holders := map[topology.TaskID][]string{}
	for _, m := range spec.Members {
		processes[m.Process] = true
		if extra := len(m.Previous.Active) - len(spec.Tasks)/len(spec.Members); extra < 0 || extra > 1 {
			t.Fatalf("unbalanced: %v", spec.Members)
		}
		for _, id := range m.Previous.Active {
			active[id]++
		}
		for _, id := range slices.Concat(m.Previous.Active, m.Previous.Standby) {
			if slices.Contains(holders[id], m.Process) {
				t.Fatalf("process %s has %v twice", m.Process, id)
			}
			holders[id] = append(holders[id], m.Process)
		}
	}
	for _, id := range spec.Tasks {
		want := 1
		if spec.Stateful.Has(id) {
			want = min(1+spec.Standbys, len(processes))
		}
		if active[id] != 1 || len(holders[id]) != want {
			t.Fatalf("%v has %d active owners and copies on %v, want %d", id, active[id], holders[id], want)
		}
	}
}
