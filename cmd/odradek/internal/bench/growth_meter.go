package bench

import (
	"context"
	"fmt"
	"time"

	"odradek/core/base/units"
	"odradek/jepsen/process"
	"odradek/netio/wait"
)

// memorySampleInterval is the time between samples of memory. The kernel records only the peak of
// all resident memory, which includes mapped files.
const memorySampleInterval = 10 * time.Millisecond

// growthUsage is what the nodes have used during a period.
type growthUsage struct {
	began   time.Time
	elapsed time.Duration
	// cpu is the CPU time of all nodes.
	cpu time.Duration
	// memoryPeak is the most anonymous resident memory of any one node.
	memoryPeak units.ByteSize
}

func (u growthUsage) String() string {
	return fmt.Sprintf("%.2f s, %.2f s of CPU, %v", u.elapsed.Seconds(), u.cpu.Seconds(), u.memoryPeak)
}

// growthMeter samples processes. If one exits, its last sample remains.
type growthMeter struct {
	pids []int
	// cpu holds the CPU time of each process at the last sample.
	cpu    []time.Duration
	usage  growthUsage
	cancel func()
	done   chan struct{}
}

// startGrowthMeter starts sampling. The caller must call stop.
func startGrowthMeter(pids ...int) *growthMeter {
	ctx, cancel := context.WithCancel(context.Background())
	m := &growthMeter{pids: pids, cancel: cancel, done: make(chan struct{})}
	m.cpu = make([]time.Duration, len(pids))
	m.sample()
	m.usage.cpu = 0
	m.usage.began = time.Now()
	go func() {
		defer close(m.done)
		for wait.Sleep(ctx, memorySampleInterval) {
			m.sample()
		}
	}()
	return m
}

func (m *growthMeter) stop() growthUsage {
	m.cancel()
	<-m.done
	m.sample()
	m.usage.elapsed = time.Since(m.usage.began)
	return m.usage
}

func (m *growthMeter) sample() {
	for i, pid := range m.pids {
		if cpu, err := process.CPUTime(pid); err == nil {
			m.usage.cpu += cpu - m.cpu[i]
			m.cpu[i] = cpu
		}
		if memory, err := process.ReadMemory(pid); err == nil {
			m.usage.memoryPeak = max(m.usage.memoryPeak, units.ByteSize(memory.Anonymous))
		}
	}
}
