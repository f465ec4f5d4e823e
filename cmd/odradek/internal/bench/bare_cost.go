package bench

import (
	"runtime"
	"time"

	"golang.org/x/sys/unix"

	"odradek/jepsen/measure"
)

// The bare cost of a codec or a cipher is the CPU time that it needs without a broker. That is the
// limit with which `odradek bench traffic` compares a broker.
//
// The measurements call the libraries directly, on one thread and with reused buffers. They must
// not use the decoders of core/batch, whose overhead is a part of what the benchmark measures.

const (
	// bareMeasurements is the number of measurements, of which the median counts.
	bareMeasurements = 3
	// bareMeasurementTime is the least CPU time of one measurement.
	bareMeasurementTime = 50 * time.Millisecond
)

// cpuSeconds returns the CPU time of one call of work, which must not use other goroutines.
func cpuSeconds(work func() error) (float64, error) {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	if err := work(); err != nil { // allocates the buffers
		return 0, err
	}
	var results []float64
	for range bareMeasurements {
		began, calls := threadTime(), 0
		for ; threadTime()-began < bareMeasurementTime; calls++ {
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
