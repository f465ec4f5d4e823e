package ledger

import (
	"errors"
	"slices"
	"time"
)

// ErrNoLatency explains a nil statistic of a Latency.
var ErrNoLatency = errors.New("it depends on records that never succeeded")

// Latency is the distribution of the time that records took to succeed. Its percentiles use the
// nearest rank. A failed record ranks above all others, however quickly it failed, and a statistic
// that depends on one is nil.
type Latency struct {
	// Count includes the Failed records, and the Censored ones, which are still on their way. Those
	// count with their age, so the statistics are then lower bounds.
	Count    int `json:"count"`
	Failed   int `json:"failed"`
	Censored int `json:"censored"`

	Mean *time.Duration `json:"mean_ns"`
	P50  *time.Duration `json:"p50_ns"`
	P90  *time.Duration `json:"p90_ns"`
	P99  *time.Duration `json:"p99_ns"`
	Max  *time.Duration `json:"max_ns"`
}

// sample collects the records of a Latency.
type sample struct {
	succeeded, ages []time.Duration
	failed          int
}

// Latency returns the time from when each selected record was due until its acknowledgement. It
// returns nil if there are no records.
func (l *Ledger) Latency(f Filter) *Latency {
	var s sample
	for _, r := range l.records {
		switch {
		case !f.matches(r):
		case r.Outcome == Acknowledged:
			s.succeeded = append(s.succeeded, r.Ended-r.Due)
		case r.Outcome == Pending:
			s.ages = append(s.ages, l.cluster.Now()-r.Due)
		default:
			s.failed++
		}
	}
	return s.summarize()
}

// endToEnd returns the time from when a record was due until each reader of its partition first
// processed it. It is nil if no reader has processed any record, or if a log in which a reader has
// a position is unavailable.
func (l *Ledger) endToEnd() *Latency {
	var s sample
	for _, r := range l.readers {
		if err := r.addTo(&s); err != nil {
			return nil
		}
	}
	if len(s.succeeded) == 0 {
		return nil
	}
	return s.summarize()
}

// addTo adds the records of a reader's partitions to a sample, except those that the reader has
// passed, or that an abort or a cleanup has removed.
func (r *Reader) addTo(s *sample) error {
	cluster := r.ledger.cluster
	handled := map[*Record]bool{}
	for _, d := range r.deliveries {
		if !handled[d.Record] {
			handled[d.Record] = true
			s.succeeded = append(s.succeeded, d.at-d.Record.Due)
		}
	}
	offline := map[Partition]bool{}
	for p := range r.subscribed {
		progress := r.progress[p]
		entries, err := cluster.Log(p)
		if err != nil && progress != nil {
			return err
		}
		offline[p] = err != nil
		for _, e := range slices.Backward(entries) { // the last copy is the last to be passed
			readable := !e.Aborted && !e.Compacted && !e.Deleted
			passed := progress != nil && progress.hasPassed(e)
			if readable && !handled[e.Record] && !passed {
				s.ages = append(s.ages, cluster.Now()-e.Record.Due)
			}
			handled[e.Record] = true
		}
	}
	for _, record := range r.ledger.records {
		if !handled[record] && r.subscribed[record.Partition] {
			s.addAbsent(record, cluster.Now(), offline[record.Partition])
		}
	}
	return nil
}

// addAbsent adds a record that is not in the log, or whose log is offline and so may have it.
func (s *sample) addAbsent(r *Record, now time.Duration, offline bool) {
	switch {
	case r.Transaction != nil && r.Transaction.Aborted:
	case r.Outcome == Pending || r.mayBeInTransit(now) || (offline && r.Outcome != Failed):
		s.ages = append(s.ages, now-r.Due)
	default:
		s.failed++
	}
}

func (s *sample) summarize() *Latency {
	times := slices.Concat(s.succeeded, s.ages)
	count := len(times) + s.failed
	if count == 0 {
		return nil
	}
	slices.Sort(times)
	percentile := func(p int) *time.Duration {
		rank := (count*p + 99) / 100
		if rank > len(times) {
			return nil
		}
		return new(times[rank-1])
	}
	l := &Latency{
		Count:    count,
		Failed:   s.failed,
		Censored: len(s.ages),
		P50:      percentile(50),
		P90:      percentile(90),
		P99:      percentile(99),
		Max:      percentile(100),
	}
	if s.failed == 0 {
		var sum float64
		for _, d := range times {
			sum += float64(d)
		}
		l.Mean = new(time.Duration(sum / float64(count)))
	}
	return l
}
