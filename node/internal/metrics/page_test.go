package metrics

import (
	"fmt"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/VictoriaMetrics/metrics"

	"odradek/core/stats"
	"odradek/dev/testkit/suite"
)

func textOf(t *testing.T, p *page) string {
	var text strings.Builder
	p.seal()
	if err := p.write(&text); err != nil {
		t.Fatal(err)
	}
	return text.String()
}

func TestPageHasUniqueSeriesInContiguousFamilies(t *testing.T) {
	p := &page{}
	p.put(1, "a", "k", "\xff\n")
	p.putMicros(1500, "a_sum")
	p.put(2, "a", "k", "\xfe\n")
	p.put(4, "a")
	offsets := []stats.GroupOffset{{Topic: "t", Offset: 5, Lag: 2}, {Topic: "u", Lag: -1}}
	p.addGroups(stats.Groups{Reported: []stats.Group{{ID: `"`, Members: 1, Offsets: offsets},
		{ID: "\xff"}, {ID: "\xfe"}}})
	want := `kafka_consumergroup_current_offset{consumergroup="\"",topic="t",partition="0"} 5
kafka_consumergroup_current_offset{consumergroup="\"",topic="u",partition="0"} 0
kafka_consumergroup_lag{consumergroup="\"",topic="t",partition="0"} 2
kafka_consumergroup_members{consumergroup="\""} 1
kafka_consumergroup_members{consumergroup="?"} 0
a 4
a{k="?\n"} 3
a_sum 1.5
odradek_metrics_omitted_group_offsets 0
odradek_metrics_omitted_groups 1
odradek_metrics_omitted_series 0
odradek_metrics_unknown_lags 1
`
	if got := textOf(t, p); got != strings.ReplaceAll(want, "?", "\uFFFD") {
		t.Error(got)
	}
}

func TestEachFamilyHasOneType(t *testing.T) {
	metrics.ExposeMetadata(true)
	defer metrics.ExposeMetadata(false)
	p := &page{groups: []stats.Group{{Offsets: make([]stats.GroupOffset, 2)}}}
	p.put(1, "a_total")
	p.addLatency(&stats.LatencySample{Series: stats.Series{Name: "b"}}, &stats.Latency{})
	got := textOf(t, p)
	for _, want := range []string{"a_total counter", "b gauge", "b_count counter", "b_sum counter",
		"kafka_consumergroup_lag gauge", "kafka_consumergroup_members gauge"} {
		if strings.Count(got, "# TYPE "+want+"\n") != 1 {
			t.Errorf("want one type %q in:\n%s", want, got)
		}
	}
}

func TestFamilyLimitKeepsTheLargestSums(t *testing.T) {
	p := &page{}
	for i := range int64(familySeriesMax + 3) {
		p.put(i, "a", "client_id", fmt.Sprint(i))
		p.put(i, "b", "topic", fmt.Sprint(i))
	}
	p.put(100, "a", "client_id", "1")
	got := textOf(t, p)
	if !strings.Contains(got, `a{client_id="1"} 101`) || strings.Contains(got, `client_id="3"`) ||
		!strings.HasSuffix(got, "omitted_series 3\n") {
		t.Error("the wrong series were omitted")
	}
}

func TestWritingAllocatesOnlyABuffer(t *testing.T) {
	p := &page{}
	for i := range 10_000 {
		p.put(1, "a", "topic", fmt.Sprint(i))
		p.groups = append(p.groups, stats.Group{ID: "g", Offsets: make([]stats.GroupOffset, 8)})
	}
	if bytes := suite.AllocatedBytes(func() { _ = p.write(io.Discard) }); bytes > 16*flushBytes {
		t.Errorf("allocated %d bytes", bytes)
	}
}

func TestSlowScrapersHoldTwoLargePages(t *testing.T) {
	var all rounds
	now, aborted := time.Unix(1, 0), 0
	joined := map[*reader]*round{}
	join := func(wantNew bool) *round {
		t.Helper()
		scraper := &reader{abort: func() { aborted++ }}
		r, isNew := all.join(scraper, now)
		if isNew != wantNew || len(all.open) > 2 {
			t.Fatalf("new: %t, with %d rounds", isNew, len(all.open))
		}
		joined[scraper] = r
		return r
	}
	large := &page{bytes: heldBytesMax}
	all.finish(join(true), nil, io.EOF)
	join(true)
	all.finish(join(false), large, nil)
	all.finish(join(true), large, nil)
	join(false)
	now = now.Add(scrapeTimeout)
	all.finish(join(true), large, nil)
	for scraper, r := range joined {
		all.leave(r, scraper)
	}
	if aborted != 2 || len(all.open) != 0 {
		t.Errorf("%d scrapers were aborted, %d rounds are left", aborted, len(all.open))
	}
}
