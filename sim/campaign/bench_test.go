package campaign_test

import (
	"syscall"
	"testing"
	"time"

	"odradek/sim"
	"odradek/sim/campaign"
)

// BenchmarkSeed measures the cost of a campaign on one core. Compare ops/cpu-s, which depends
// little on machine load, and use the same -benchtime=Nx before and after a change, because each
// iteration runs a different seed.
//
// In a build with -pgo, `odradek sim run --seeds 1-10000` simulated 286 hours in about 40 CPU
// minutes.
func BenchmarkSeed(b *testing.B) {
	seed, simulated, operations := uint64(1), 0.0, 0
	began := cpuTime(b)
	for b.Loop() {
		r := campaign.Do(sim.Config{Seed: seed, Faults: campaign.Everything(), Swarm: true})
		simulated += r.Report.Simulated.Seconds()
		operations += r.Operations
		seed++
	}
	b.ReportMetric(simulated/b.Elapsed().Seconds(), "simulated-s/s")
	b.ReportMetric(float64(operations)/(cpuTime(b)-began).Seconds(), "ops/cpu-s")
}

// cpuTime returns the user and system CPU time of the process.
func cpuTime(b *testing.B) time.Duration {
	var used syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &used); err != nil {
		b.Fatal(err)
	}
	return time.Duration(used.Utime.Nano() + used.Stime.Nano())
}
