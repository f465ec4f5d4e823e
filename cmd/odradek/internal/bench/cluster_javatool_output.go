package bench

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"
)

// endToEnd is the result of EndToEndLatency, in milliseconds. The tool truncates each latency to
// whole milliseconds for the percentiles, but not for the mean.
type endToEnd struct {
	mean, p50, p99 float64
	// began and ended are the arrival times of its first progress line and of its result.
	began, ended time.Time
}

// parseEndToEnd parses the output of EndToEndLatency:
//
//	0	61.254
//	1000	2.107
//	Avg latency: 2.4518 ms
//	Percentiles: 50th = 1, 99th = 12, 99.9th = 31
func parseEndToEnd(lines []outputLine) (e endToEnd, _ error) {
	for _, line := range lines {
		if strings.HasPrefix(line.text, "0\t") {
			e.began = line.at
		}
		if _, err := fmt.Sscanf(line.text, "Avg latency: %f ms", &e.mean); err == nil {
			e.ended = line.at
		}
		_, err := fmt.Sscanf(line.text, "Percentiles: 50th = %f, 99th = %f,", &e.p50, &e.p99)
		if err == nil && !e.began.IsZero() && !e.ended.IsZero() {
			return e, nil
		}
	}
	return endToEnd{}, errors.New("printed no latencies")
}

// parseProducerP99 returns the p99 latency in milliseconds from the summary that
// ProducerPerformance prints for the records after its warm-up:
//
//	9000 steady state records sent, ..., 3 ms 50th, 9 ms 95th, 21 ms 99th, 40 ms 99.9th.
func parseProducerP99(lines []outputLine) (float64, error) {
	for _, line := range lines {
		if !strings.Contains(line.text, " steady state records sent, ") {
			continue
		}
		for field := range strings.SplitSeq(line.text, ", ") {
			if number, ok := strings.CutSuffix(field, " ms 99th"); ok {
				return strconv.ParseFloat(number, 64)
			}
		}
	}
	return 0, errors.New("printed no steady state summary")
}

// consumed is a progress report of ConsumerPerformance.
type consumed struct {
	at time.Time
	// mib is the total so far. The tool calls the unit MB.
	mib float64
}

// parseConsumed returns the reports of ConsumerPerformance --show-detailed-stats:
//
//	time, threadId, data.consumed.in.MB, MB.sec, data.consumed.in.nMsg, nMsg.sec, ...
//	2026-01-01 12:00:00:100, 0, 25.3906, 253.9063, 26000, 260000.0000, 0, 100, 253.9063, 260000.0000
func parseConsumed(lines []outputLine) (reports []consumed) {
	const fieldCount, totalField = 10, 2
	for _, line := range lines {
		fields := strings.Split(line.text, ", ")
		if len(fields) != fieldCount {
			continue
		}
		if mib, err := strconv.ParseFloat(fields[totalField], 64); err == nil {
			reports = append(reports, consumed{line.at, mib})
		}
	}
	return reports
}

// consumedBetween returns the MiB that a consumer read from began to ended, and for how much of
// that time it was running. It assumes a constant rate between two reports.
func consumedBetween(reports []consumed, began, ended time.Time) (mib float64, ran time.Duration) {
	for i := 1; i < len(reports); i++ {
		from, to := reports[i-1], reports[i]
		interval := to.at.Sub(from.at)
		overlap := interval - max(began.Sub(from.at), 0) - max(to.at.Sub(ended), 0)
		if overlap > 0 {
			mib += (to.mib - from.mib) * float64(overlap) / float64(interval)
			ran += overlap
		}
	}
	return mib, ran
}
