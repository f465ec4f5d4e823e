package sim

import (
	"testing"

	"odradek/core/env"
	"odradek/core/env/diskguard"
	"odradek/core/env/envtest"
	"odradek/core/task"
	"odradek/sim/disk"
)

func TestGuardContract(t *testing.T) {
	h := &harness{}
	for range 4 { // Each iteration has a new seed, which varies when an abandoned call takes effect.
		envtest.GuardSuite(t, func(t *testing.T, body func(*task.Task, envtest.GuardedDisk)) {
			on := h.Directory(t).(*simulated)
			h.Run(t, on, func(tk *task.Task, w *env.World) {
				mount, d := w.Disk.(*disk.Mount), on.world.nodes[0].disk
				body(tk, envtest.GuardedDisk{Disk: diskguard.New(mount, w.Loop, mount),
					Hang: func() { d.Hang(h.seed, 0) }, Thaw: d.Thaw})
			})
		})
	}
}
