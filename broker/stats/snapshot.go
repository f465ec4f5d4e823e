package stats

// Snapshot is a copy of one shard's counters.
type Snapshot struct {
	Samples   []Sample
	Latencies []LatencySample
}

// Series names a metric as Prometheus does. The name of a counter ends in _total.
type Series struct {
	Name string
	// Labels are key, value, key, value and so on.
	Labels []string
}

// Sample is a shard's part of the value of a series.
type Sample struct {
	Series
	Value int64
}

// LatencySample is a shard's part of a distribution.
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
