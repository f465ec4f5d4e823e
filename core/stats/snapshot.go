package stats

import "slices"

// Snapshot is a copy of one shard's counters.
type Snapshot struct {
	Samples   []Sample
	Latencies []LatencySample
	// OmittedTopics are the topics whose samples Add discards.
	OmittedTopics map[string]bool
}

// Series identifies a Prometheus time series. Counter names end in _total.
type Series struct {
	Name string
	// Labels alternates keys and values.
	Labels []string
}

// Sample is one shard's contribution to a series.
type Sample struct {
	Series
	Value int64
}

// LatencySample is one shard's contribution to a distribution.
type LatencySample struct {
	Series
	Latency
}

// Add appends a sample.
func (s *Snapshot) Add(value int64, name string, labels ...string) {
	if len(labels) > 0 && labels[0] == "topic" && s.OmittedTopics[labels[1]] {
		return
	}
	if len(s.Samples) == cap(s.Samples) {
		s.Samples = slices.Grow(s.Samples, len(s.Samples)) // doubling leaves less garbage than append
	}
	s.Samples = append(s.Samples, Sample{Series{name, labels}, value})
}

// AddLatency appends a distribution.
func (s *Snapshot) AddLatency(l *Latency, name string, labels ...string) {
	s.Latencies = append(s.Latencies, LatencySample{Series{name, labels}, *l})
}
