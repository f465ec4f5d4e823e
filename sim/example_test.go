package sim_test

import (
	"errors"
	"fmt"
	"time"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/sim"
	"odradek/sim/fault"
)

// appendLog is the program under test. It appends a byte to a file every second and acknowledges
// it. After a restart, every acknowledged byte must still be in the file.
type appendLog struct {
	fsync bool
	// acknowledged is what a client would remember, so it survives the node's crashes.
	acknowledged int64
}

func (l *appendLog) serve(t *task.Task, disk env.Disk, world *sim.World) error {
	file, err := disk.Open("log")
	if errors.Is(err, env.ErrNotExist) {
		file, err = disk.Create("log")
	}
	if err != nil {
		return err
	}
	defer file.Close()
	if file.Size() < l.acknowledged {
		world.Fail("checker", "an acknowledged write was lost")
	}
	if err := disk.SyncDir(t, ""); err != nil {
		return err
	}
	for {
		err := file.WriteAt([]byte{1}, kafka.Position(file.Size()))
		if err == nil && l.fsync {
			err = file.Sync(t)
		}
		if err != nil {
			return err
		}
		l.acknowledged = file.Size()
		t.Sleep(time.Second)
	}
}

// appendLogRunner returns a Runner that exposes an appendLog to five simulated minutes of faults.
func appendLogRunner(fsync bool) sim.Runner {
	return func(config sim.Config) *sim.Report {
		world, log := sim.New(config), &appendLog{fsync: fsync}
		node := world.AddNode("store", 1, func(w *env.World) { // called again after each crash
			w.Loop.Spawn("serve", func(t *task.Task) { w.Halt(log.serve(t, w.Disk, world)) })
		})
		world.Unleash(node)
		world.RunFor(5 * time.Minute)
		world.Calm()
		world.RunFor(10 * time.Second)
		return world.Close()
	}
}

// This example finds a missing fsync, replays the failure, shrinks it to the faults that cause it,
// and verifies the fix.
func Example() {
	buggy, fixed := appendLogRunner(false), appendLogRunner(true)

	// kill -9 leaves the page cache intact, so it cannot expose the bug.
	config := sim.Config{Seed: 1, Faults: fault.Set(0).With(fault.NodeKill, fault.NodePause)}
	fmt.Println("kill -9:", buggy(config).Verdict())

	config.Faults = config.Faults.With(fault.NodePowerLoss, fault.DiskLostPages)
	failed := buggy(config)
	fmt.Println("power loss:", failed.Failure.Reason)
	fmt.Println("same seed, same run:", buggy(config).Hash == failed.Hash)

	shrunk := sim.Shrink(buggy, config, failed, 100, func() bool { return true })
	for _, decision := range shrunk.Decisions {
		fmt.Println("required fault:", decision.Kind)
	}
	fmt.Println("with fsync:", fixed(config).Verdict())
	// Output:
	// kill -9: pass
	// power loss: an acknowledged write was lost
	// same seed, same run: true
	// required fault: node.power-loss
	// required fault: disk.lost-pages
	// with fsync: pass
}
