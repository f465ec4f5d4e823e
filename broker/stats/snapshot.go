package stats

// Snapshot is a copy of one shard's counters.
type Snapshot struct {
	Samples   []Sample
	Latencies []LatencySample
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
	s.Samples = append(s.Samples, Sample{Series{name, labels}, value})
}

// AddLatency appends a distribution.
func (s *Snapshot) AddLatency(l *Latency, name string, labels ...string) {
	s.Latencies = append(s.Latencies, LatencySample{Series{name, labels}, *l})
}
