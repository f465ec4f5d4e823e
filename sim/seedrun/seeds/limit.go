package main

import (
	"fmt"
	"runtime/metrics"
	"sync"
	"syscall"
	"time"
)

const (
	// heapMax is the heap limit in bytes. It is several times the heap of the largest run without a
	// bug.
	heapMax = 2 << 30
	// checkInterval is the interval between limit checks. A runaway loop can allocate a few hundred
	// megabytes in that time.
	checkInterval = 50 * time.Millisecond
)

// limit enforces the CPU and heap limits of one run.
type limit struct {
	began time.Duration
	// lock guards ended, which is set when the run finishes or exceeds a limit.
	lock  sync.Mutex
	ended bool
}

// exceededFunc receives the reason why a run must end, and the CPU time that the run has used.
type exceededFunc func(reason string, used time.Duration)

// startLimit calls exceeded on another goroutine if the run uses more than cpuLimit or heapMax.
// A cpuLimit of 0 disables both limits.
func startLimit(cpuLimit time.Duration, exceeded exceededFunc) *limit {
	l := &limit{began: cpuTime()}
	if cpuLimit == 0 {
		return l
	}
	go func() {
		for {
			time.Sleep(checkInterval)
			if !l.check(cpuLimit, exceeded) {
				return
			}
		}
	}()
	return l
}

// check enforces the limits and reports whether the run is still in progress.
func (l *limit) check(cpuLimit time.Duration, exceeded exceededFunc) bool {
	l.lock.Lock()
	defer l.lock.Unlock()
	heap := []metrics.Sample{{Name: "/memory/classes/heap/objects:bytes"}}
	metrics.Read(heap)
	switch used := cpuTime() - l.began; {
	case l.ended:
	case used > cpuLimit:
		l.ended = true
		exceeded(fmt.Sprintf("the run does not end: it was given %v of processor time", cpuLimit), used)
	case heap[0].Value.Uint64() > heapMax:
		l.ended = true
		exceeded(fmt.Sprintf("the run takes more than %d MiB of memory", heapMax>>20), used)
	}
	return !l.ended
}

// stop stops checking and returns the run's CPU time.
func (l *limit) stop() time.Duration {
	l.lock.Lock()
	defer l.lock.Unlock()
	l.ended = true
	return cpuTime() - l.began
}

// cpuTime returns the CPU time used by this process.
func cpuTime() time.Duration {
	var used syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &used); err != nil {
		panic(err) // fails only for an invalid argument
	}
	return time.Duration(used.Utime.Nano() + used.Stime.Nano())
}
