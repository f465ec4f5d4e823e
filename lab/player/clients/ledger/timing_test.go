package ledger

import (
	"testing"
	"time"
)

// span is a record's life in milliseconds.
type span struct {
	partition  int32
	due, ended time.Duration
	outcome    Outcome
}

// ledgerOf returns a ledger at 10 s.
func ledgerOf(spans []span) *Ledger {
	l := New(Cluster{Now: func() time.Duration { return 10 * time.Second }})
	for _, s := range spans {
		l.records = append(l.records, &Record{
			Source:    Source{OutageThreshold: time.Second},
			Partition: Partition{"t", s.partition},
			Due:       s.due * time.Millisecond,
			Ended:     s.ended * time.Millisecond,
			Outcome:   s.outcome,
		})
	}
	return l
}

func TestUnavailability(t *testing.T) {
	const ok = Acknowledged
	for _, test := range []struct {
		name   string
		spans  []span
		millis int64
	}{
		{"idle time", []span{{0, 0, 10, ok}, {0, 5000, 5010, ok}}, 0},
		{"one outage", []span{{0, 0, 3000, ok}, {0, 1000, 3001, ok}}, 3000},
		{"two outages", []span{{0, 0, 2000, ok}, {0, 5000, 6000, ok}}, 3000},
		{"a draining backlog", []span{{0, 0, 900, ok}, {0, 0, 1800, ok}}, 0},
		{"fast failures", []span{{0, 0, 5, Failed}, {0, 200, 205, Unknown}, {0, 400, 410, ok}}, 410},
		{"no recovery", []span{{0, 0, 5, Failed}, {0, 200, 205, Failed}}, 205},
		{"unfinished", []span{{0, 0, 5, ok}, {0, 4000, 0, Pending}}, 6000},
		{"another partition works", []span{{0, 0, 1500, ok}, {1, 700, 710, ok}}, 1500},
		{"overlapping outages", []span{{0, 0, 3000, ok}, {1, 2000, 4000, ok}}, 4000},
	} {
		got := ledgerOf(test.spans).Availability(Filter{}).Unavailability
		if got.Milliseconds() != test.millis {
			t.Errorf("%s: got %v, want %d ms", test.name, got, test.millis)
		}
	}
}

func TestLatency(t *testing.T) {
	spans := []span{{0, 0, 0, Pending}}
	for millis := range time.Duration(99) {
		spans = append(spans, span{0, 0, millis + 1, Acknowledged})
	}
	got := ledgerOf(spans).Latency(Filter{})
	if *got.P50 != 50*time.Millisecond || *got.P99 != 99*time.Millisecond ||
		*got.Max != 10*time.Second || got.Censored != 1 {
		t.Errorf("got %+v", got)
	}
	if got := ledgerOf(nil).Latency(Filter{}); got != nil {
		t.Errorf("got %+v without records", got)
	}
}

func TestQuickFailuresRankLast(t *testing.T) {
	spans := []span{{0, 0, 1, Failed}, {0, 0, 20, Acknowledged}, {0, 0, 30, Acknowledged}}
	got := ledgerOf(spans).Latency(Filter{})
	if *got.P50 != 30*time.Millisecond || got.P90 != nil || got.Mean != nil || got.Failed != 1 {
		t.Errorf("got %+v", got)
	}
}

func TestEndToEndCountsRecordsThatTheLogLacks(t *testing.T) {
	const ok = Acknowledged
	l := ledgerOf([]span{{0, 0, 1, ok}, {0, 0, 1, ok}, {0, 0, 0, Pending}, {1, 0, 1, Failed}})
	read := l.records[0]
	l.cluster.Log = func(Partition) ([]Entry, error) { return []Entry{{Record: read}}, nil }
	reader := l.AddConsumer("c", "")
	reader.Subscribe(read.Partition)
	reader.Deliver("c", Copy{Record: read})
	reader.Move("c", read.Partition, Position{Offset: 1})
	if got := l.endToEnd(); got.Count != 3 || got.Failed != 1 || got.Censored != 1 {
		t.Errorf("got %+v", got)
	}
}

func TestThresholdWarning(t *testing.T) {
	const ok = Acknowledged
	for want, spans := range map[string][]span{
		"":           {{0, 0, 5, ok}, {0, 1000, 4000, ok}},
		warnOmitted:  {{0, 0, 5, ok}, {0, 1000, 1900, ok}},
		warnOrdinary: {{0, 0, 1200, ok}, {0, 2000, 3200, ok}},
	} {
		if got := ledgerOf(spans).Availability(Filter{}).ThresholdWarning; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
