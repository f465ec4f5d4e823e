package metrics

import (
	"cmp"
	"slices"
	"strings"

	"odradek/core/stats"
)

// familySeriesMax limits the series of a metric whose labels clients choose, such as client IDs.
// Topics and groups have settings instead.
const familySeriesMax = 10_000

// Estimates of a page's memory.
const (
	sampleBytes = 128
	groupBytes  = 48
	offsetBytes = 40
	lineBytes   = 32
)

// page holds the values of one collection, without their text. It is immutable after seal.
type page struct {
	families map[string]*family
	groups   []stats.Group
	// pushed has the sorted lines of client telemetry.
	pushed []string
	bytes  int64
}

// family has the samples of one metric.
type family struct {
	samples []*stats.Sample
	// micros is set if the values are microseconds, which are written as milliseconds.
	micros    bool
	isCounter bool
}

// put adds to a series. labels alternate between keys and values.
func (p *page) put(value int64, name string, labels ...string) {
	p.add(&stats.Sample{Series: stats.Series{Name: name, Labels: labels}, Value: value})
}

func (p *page) putMicros(value int64, name string, labels ...string) {
	p.put(value, name, labels...)
	p.families[name].micros = true
}

// add takes ownership of a sample.
func (p *page) add(s *stats.Sample) {
	if p.families == nil {
		p.families = map[string]*family{}
	}
	f := p.families[s.Name]
	if f == nil {
		f = &family{isCounter: strings.HasSuffix(s.Name, "_total")}
		p.families[s.Name] = f
	}
	for i, label := range s.Labels {
		if valid := validText(label); valid != label {
			s.Labels[i] = valid
		}
	}
	f.samples = append(f.samples, s)
	p.bytes += sampleBytes
}

// addGroups takes ownership of the groups. Of several IDs that differ only in invalid UTF-8, it
// keeps one, because a series must be unique.
func (p *page) addGroups(all stats.Groups) {
	for i := range all.Reported {
		all.Reported[i].ID = validText(all.Reported[i].ID)
	}
	slices.SortFunc(all.Reported, func(a, b stats.Group) int { return strings.Compare(a.ID, b.ID) })
	p.groups = all.Reported[:0]
	var unknown int64
	for _, g := range all.Reported {
		if n := len(p.groups); n > 0 && p.groups[n-1].ID == g.ID {
			all.OmittedGroups++
			all.OmittedOffsets += int64(len(g.Offsets))
			continue
		}
		p.groups = append(p.groups, g)
		p.bytes += int64(groupBytes + len(g.Offsets)*offsetBytes)
		for _, o := range g.Offsets {
			unknown += stats.One(o.Lag < 0)
		}
	}
	p.put(all.OmittedGroups, "odradek_metrics_omitted_groups")
	p.put(all.OmittedOffsets, "odradek_metrics_omitted_group_offsets")
	p.put(unknown, "odradek_metrics_unknown_lags")
}

func validText(label string) string { return strings.ToValidUTF8(label, "\uFFFD") }

// seal sums the samples of each series, and only then applies familySeriesMax, so that no series
// lacks the part of a shard.
func (p *page) seal() {
	omitted := 0
	for _, f := range p.families {
		f.merge()
		omitted += f.limit()
	}
	p.put(int64(omitted), "odradek_metrics_omitted_series")
	for _, line := range p.pushed {
		p.bytes += int64(lineBytes + len(line))
	}
}

func (f *family) merge() {
	slices.SortFunc(f.samples,
		func(a, b *stats.Sample) int { return slices.Compare(a.Labels, b.Labels) })
	merged := f.samples[:1]
	for _, s := range f.samples[1:] {
		if last := merged[len(merged)-1]; slices.Equal(last.Labels, s.Labels) {
			last.Value += s.Value
		} else {
			merged = append(merged, s)
		}
	}
	f.samples = merged
}

// limit keeps the largest values, and returns the number of series that it has removed.
func (f *family) limit() int {
	excess := len(f.samples) - familySeriesMax
	if excess <= 0 || f.samples[len(f.samples)-1].Labels[0] == "topic" {
		return 0
	}
	slices.SortStableFunc(f.samples,
		func(a, b *stats.Sample) int { return cmp.Compare(b.Value, a.Value) })
	f.samples = f.samples[:familySeriesMax]
	return excess
}
