package stats

import (
	"math/bits"
	"time"
)

const (
	// The histogram has 1<<stepBits buckets between one power of two and the next.
	stepBits = 3
	steps    = 1 << stepBits
	// microsBits bounds durations at 2^32 microseconds, more than an hour.
	microsBits = 32
)

// Latency is a histogram of durations. Its resolution is 1 microsecond or an eighth of the
// duration, whichever is larger.
type Latency struct {
	Count, SumMicros int64
	buckets          [(microsBits - stepBits + 1) * steps]int64
}

// Observe counts one duration.
func (l *Latency) Observe(d time.Duration) {
	micros := min(max(d.Microseconds(), 0), 1<<microsBits-1)
	shift := max(bits.Len64(uint64(micros))-stepBits-1, 0)
	l.buckets[shift*steps+int(micros>>shift)]++
	l.Count++
	l.SumMicros += micros
}

// Merge adds another histogram.
func (l *Latency) Merge(other *Latency) {
	l.Count, l.SumMicros = l.Count+other.Count, l.SumMicros+other.SumMicros
	for i, n := range &other.buckets {
		l.buckets[i] += n
	}
}

// Quantile returns an upper bound for a quantile, given in thousandths. It covers only the
// durations observed since the copy of l passed as earlier was taken, and returns zero if there are
// none.
func (l *Latency) Quantile(thousandths int64, earlier *Latency) time.Duration {
	left, i := ((l.Count-earlier.Count)*thousandths+999)/1000, 0
	for ; i < len(l.buckets)-1; i++ {
		if left -= l.buckets[i] - earlier.buckets[i]; left <= 0 {
			break
		}
	}
	shift := max(i/steps-1, 0)
	return (time.Duration(i-shift*steps+1)<<shift - 1) * time.Microsecond
}
