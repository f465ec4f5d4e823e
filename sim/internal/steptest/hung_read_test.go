package steptest

import (
	"testing"

	"odradek/dev/testkit/enumerate"
)

// A read hangs on a file system without non-blocking reads. The shard must serve its other disk.
func TestHungReadDoesNotBlockOtherDisks(t *testing.T) {
	enumerate.Run(t, enumerate.Bounds{}, func(c *enumerate.Case) {
		// These values select hanging reads; see disk.Disk.Hang.
		value := uint64(3 + 4*c.Any("first hang", "second hang", "third hang", "fourth hang"))
		w := newWorld(c, 3)
		n := w.nodes[0]
		hung, healthy := w.latest.partitions[0], w.latest.partitions[1]
		w.do("place the replicas", func(a *actor) {
			a.assign(healthy, 1)
			a.moveTo(healthy, "/a")
			a.moveTo(hung, "/b")
			a.fetch(hung, 0) // opens the segment, so that the next call is a read
			a.task.Sleep(cleanupTime)
		})
		disk := n.LogDirs[1].Disk
		disk.Hang(value, 0)
		w.do("use both disks", func(a *actor) {
			a.send(n, fetchRequest(hung, 0))
			a.produce(healthy, record{})
			a.fetch(healthy, 0)
		})
		disk.Thaw()
		w.finish()
	})
}
