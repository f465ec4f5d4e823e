package barecost

import (
	"runtime"
	"time"

	"golang.org/x/sys/unix"

	"odradek/cmd/internal/measure"
)

const (
	// trials is the number of measurements, of which the median counts.
	trials = 3
	// trialTime is the least CPU time of one measurement.
	trialTime = 50 * time.Millisecond
)

// cpuSeconds returns the CPU time of one call of work, which must not use other goroutines.
func cpuSeconds(work func() error) (float64, error) {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	if err := work(); err != nil { // allocates the buffers
		return 0, err
	}
	var results []float64
	for range trials {
		began, calls := threadTime(), 0
		for ; threadTime()-began < trialTime; calls++ {
			if err := work(); err != nil {
				return 0, err
			}
		}
		results = append(results, (threadTime()-began).Seconds()/float64(calls))
	}
	return measure.Median(results), nil
}

func threadTime() time.Duration {
	var used unix.Timespec
	_ = unix.ClockGettime(unix.CLOCK_THREAD_CPUTIME_ID, &used) // this clock always exists
	return time.Duration(used.Nano())
}
