package ledger

import (
	"cmp"
	"slices"
	"time"
)

// A stall is ordinary if it is at most ordinaryFactor times the latency of its stream's fastest
// record. It is conspicuous if it exceeds both conspicuousFactor times that and conspicuousMin.
// These constants affect only the warnings and StallUnfinished.
const (
	ordinaryFactor    = 4
	conspicuousFactor = 10
	conspicuousMin    = 100 * time.Millisecond
)

const (
	warnOrdinary = "unavailability includes waits that are close to the normal latency; " +
		"raise outage-threshold"
	warnOmitted = "unavailability omits stalls shorter than outage-threshold; " +
		"lower it, or see longest-stall"
)

// Availability describes the producers' stalls. Its durations are nil if nothing was sent.
type Availability struct {
	// Unavailability is the total time during which any producer was in an outage.
	Unavailability *time.Duration `json:"unavailability_ns"`
	// LongestStall does not depend on a threshold.
	LongestStall *time.Duration `json:"longest_stall_ns"`
	// StallUnfinished is set if no acknowledgement has ended the longest stall or a possible outage.
	// Both durations are then lower bounds.
	StallUnfinished bool `json:"stall_unfinished,omitempty"`
	// ThresholdWarning is set if a threshold that suits the run would change Unavailability by more
	// than a tenth.
	ThresholdWarning string `json:"threshold_warning,omitempty"`
}

func (l *Ledger) endOf(r *Record) time.Duration {
	if r.Outcome == Pending {
		return l.cluster.Now()
	}
	return r.Ended
}

// stall is a period in which a producer had a record for a partition, and got no acknowledgement
// from it.
type stall struct {
	from, to time.Duration
	failed   bool
	finished bool
	source   Source
	// fastest is the lowest latency of that producer's records in that partition, or 0.
	fastest time.Duration
}

// wait is the stall's length without the time for which the producer may have chosen to linger.
func (s stall) wait() time.Duration { return s.to - s.from - s.source.Linger }

func (s stall) isOutage() bool { return s.failed || s.wait() >= s.source.OutageThreshold }

func (s stall) isClearOutage() bool {
	return s.failed || (s.isOutage() && s.wait() > ordinaryFactor*s.fastest)
}

func (s stall) isPossibleOutage() bool {
	return s.isOutage() || s.wait() > max(conspicuousFactor*s.fastest, conspicuousMin)
}

// Availability measures the stalls of the selected records.
func (l *Ledger) Availability(f Filter) Availability {
	stalls := l.sortedStalls(f)
	if len(stalls) == 0 {
		return Availability{}
	}
	var longest time.Duration
	for _, s := range stalls {
		longest = max(longest, s.to-s.from)
	}
	total := timeCovered(stalls, stall.isOutage)
	a := Availability{Unavailability: &total, LongestStall: &longest}
	a.StallUnfinished = slices.ContainsFunc(stalls, func(s stall) bool {
		return !s.finished && (s.isPossibleOutage() || s.to-s.from == longest)
	})
	switch {
	case timeCovered(stalls, stall.isClearOutage) < total-total/10:
		a.ThresholdWarning = warnOrdinary
	case timeCovered(stalls, stall.isPossibleOutage) > total+total/10:
		a.ThresholdWarning = warnOmitted
	}
	return a
}

// timeCovered returns the length of the union of the selected stalls.
func timeCovered(sorted []stall, selected func(stall) bool) (total time.Duration) {
	var end time.Duration
	for _, s := range sorted {
		if selected(s) {
			total += max(0, s.to-max(s.from, end))
			end = max(end, s.to)
		}
	}
	return total
}

// sortedStalls returns the stalls of the selected records in the order of their starts.
func (l *Ledger) sortedStalls(f Filter) (stalls []stall) {
	type stream struct {
		Source
		Partition
	}
	streams := map[stream][]*Record{}
	for _, r := range l.records {
		if f.matches(r) {
			key := stream{r.Source, r.Partition}
			streams[key] = append(streams[key], r)
		}
	}
	for _, records := range streams {
		stalls = append(stalls, l.stalls(records)...)
	}
	slices.SortFunc(stalls, func(a, b stall) int { return cmp.Compare(a.from, b.from) })
	return stalls
}

// stalls returns the stalls of one process and partition. A stall begins when a record is due, or
// at an acknowledgement that leaves another record waiting. It ends at the next acknowledgement or,
// if none follows, with its last record. A refusal ends a stall as an acknowledgement does.
func (l *Ledger) stalls(records []*Record) (stalls []stall) {
	byEnd := slices.Clone(records)
	slices.SortStableFunc(byEnd, func(a, b *Record) int { return cmp.Compare(l.endOf(a), l.endOf(b)) })
	// firstDue[i] is the earliest due time in byEnd[i:].
	firstDue := make([]time.Duration, len(byEnd))
	earliest := l.cluster.Now()
	for i, r := range slices.Backward(byEnd) {
		earliest = min(earliest, r.Due)
		firstDue[i] = earliest
	}
	current := stall{from: firstDue[0], source: records[0].Source, fastest: lowestLatency(records)}
	for i, r := range byEnd {
		current.to = l.endOf(r)
		current.finished = r.Outcome == Acknowledged || r.Rejected
		if !current.finished && r.Outcome != Pending {
			current.failed = true
		}
		if current.finished && i+1 < len(byEnd) {
			stalls = append(stalls, current)
			current.from = max(r.Ended, firstDue[i+1])
			current.failed = false
		}
	}
	return append(stalls, current)
}

func lowestLatency(records []*Record) time.Duration {
	var latencies []time.Duration
	for _, r := range records {
		if r.Outcome == Acknowledged {
			latencies = append(latencies, r.Ended-r.Due)
		}
	}
	if len(latencies) == 0 {
		return 0
	}
	return slices.Min(latencies)
}
