package storage

import (
	"testing"

	"odradek/dev/testkit/suite"
	"odradek/sim"
	"odradek/sim/campaign/internal/clients"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/campaign/internal/shape"
	"odradek/sim/fault"
)

// A node formats the mount point of a new disk that it has never seen. It accepts the empty disk at
// that path only if the operator initializes it.
func TestNewDiskIsMountedOverAUsedMountPoint(t *testing.T) {
	r, err := harness.New(sim.Config{Seed: 1}, shape.Draw(1, shape.Disks))
	suite.NoError(t, err)
	defer r.Release()
	n := r.Cluster.Brokers[0]
	s := &scenario{Disks: AddDisks(r), node: n}
	s.scripted = true
	s.owner = clients.AddTopicOwner(r, "operator", "unused")
	r.Await("the broker serves", harness.StepTimeout, n.Serves)

	dir := newDisk(n)
	addDir(n, dir)
	mountPoint := initialized(n, n.AddDisk(dir.Path))
	r.WithFaults(func() { s.unmount(n, dir, mountPoint) }, fault.DiskBitRot)
	s.killAndAwait()
	addDir(n, s.mount(n))
	s.killAndAwait()
	s.awaitDescription()
	if failure := r.World.Close().Failure; failure != nil {
		t.Fatal(failure)
	}
}
