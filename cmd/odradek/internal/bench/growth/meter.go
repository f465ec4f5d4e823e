package growth

import (
	"context"
	"fmt"
	"time"

	"odradek/internal/base/units"
	"odradek/internal/base/wait"
	"odradek/internal/testing/procfs"
)

// sampleInterval is the time between samples of memory. The kernel records only the peak of all
// resident memory, which includes mapped files.
const sampleInterval = 10 * time.Millisecond

// usage is what the nodes have used during a period.
type usage struct {
	began   time.Time
	elapsed time.Duration
	// cpu is the CPU time of all nodes.
	cpu time.Duration
	// memoryPeak is the most anonymous resident memory of any one node.
	memoryPeak units.ByteSize
}

func (u usage) String() string {
	return fmt.Sprintf("%.2f s, %.2f s of CPU, %v", u.elapsed.Seconds(), u.cpu.Seconds(), u.memoryPeak)
}

// meter samples processes. If one exits, its last sample remains.
type meter struct {
	pids []int
	// cpu holds the CPU time of each process at the last sample.
	cpu    []time.Duration
	usage  usage
	cancel func()
	done   chan struct{}
}

// startMeter starts sampling. The caller must call stop.
func startMeter(pids ...int) *meter {
	ctx, cancel := context.WithCancel(context.Background())
	m := &meter{pids: pids, cancel: cancel, done: make(chan struct{})}
	m.cpu = make([]time.Duration, len(pids))
	m.sample()
	m.usage.cpu = 0
	m.usage.began = time.Now()
	go func() {
		defer close(m.done)
		for wait.Sleep(ctx, sampleInterval) {
			m.sample()
		}
	}()
	return m
}

func (m *meter) stop() usage {
	m.cancel()
	<-m.done
	m.sample()
	m.usage.elapsed = time.Since(m.usage.began)
	return m.usage
}

func (m *meter) sample() {
	for i, pid := range m.pids {
		if cpu, err := procfs.CPUTime(pid); err == nil {
			m.usage.cpu += cpu - m.cpu[i]
			m.cpu[i] = cpu
		}
		if memory, err := procfs.ReadMemory(pid); err == nil {
			m.usage.memoryPeak = max(m.usage.memoryPeak, units.ByteSize(memory.Anonymous))
		}
	}
}
