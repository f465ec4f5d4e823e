package campaign

import (
	"testing"
	"time"

	"odradek/dev/testkit/suite"
	"odradek/jepsen/check"
	"odradek/sim"
	"odradek/sim/campaign/internal/shape"
	"odradek/sim/disk"
	"odradek/sim/fault"
)

// With crashes armed at every moment of every crash point, each frequently reached point is hit and
// the broker recovers.
func TestEveryCrashPointCanBeHit(t *testing.T) {
	suite.LongOnly(t)
	// A crash point that is reached this often must have been hit at all three moments.
	const often = 12
	s := shape.Draw(1, shape.Mixed)
	for s.BackgroundFlush || s.BitRot || !s.Compacts {
		s = shape.Draw(s.Seed+1, shape.Mixed)
	}
	s.FaultDuration = 15 * time.Second
	run, err := compose(sim.Config{Seed: s.Seed, Faults: s.Faults(fault.Set(0).With(
		fault.DiskLostPages, fault.DiskLostEntries, fault.DiskTornPages, fault.DiskTornThrough))}, s)
	if err != nil {
		t.Fatal(err)
	}
	r := run.harness
	n := r.Cluster.Brokers[0]
	crashes := 0
	for _, place := range shape.AllCrashPoints() {
		for _, moment := range []disk.Moment{disk.Before, disk.Amid, disk.After} {
			if moment == disk.Amid && !place.Verb.Lasts() {
				continue
			}
			n.Disk().AimAt(place, moment, func() {
				crashes++
				r.WithFaults(func() { n.Doom(crashes%2 == 0) }, fault.NodeKill, fault.NodePowerLoss)
				r.World.RunAt(r.World.Now().Plus(time.Millisecond), n.Start)
			})
		}
	}
	var reached []disk.Reached
	r.World.RunAt(r.World.Now().Plus(s.FaultDuration), func() { reached = n.Disk().Reached() })
	result := run.execute()
	if result.Verdict != check.Pass {
		t.Fatalf("%v\n%v", result.Report, result.Open)
	}
	checked := 0
	for _, at := range reached {
		if at.Times < often {
			continue
		}
		checked++
		for moment, count := range at.Crashes {
			if m := disk.Moment(moment); count == 0 && (m != disk.Amid || at.Verb.Lasts()) {
				t.Errorf("no crash %s %s, which was reached %d times", m, at.Place, at.Times)
			}
		}
	}
	t.Logf("%d crashes; %d places were reached, %d of them often", crashes, len(reached), checked)
	if checked < 30 {
		t.Errorf("only %d places are reached often", checked)
	}
}
