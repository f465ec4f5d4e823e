package config

// Settings of the background scrub, which reads the logs to detect corruption. Apache Kafka has no
// scrub.
const (
	ScrubBytesPerSecond = "log.scrub.bytes.per.second"
	ScrubIntervalMs     = "log.scrub.interval.ms"
)

// Scrub is the configuration of the background scrub.
type Scrub struct {
	// BytesPerSecond limits the reads of the whole node; 0 disables the scrub.
	BytesPerSecond int64
	// IntervalMs is the minimum time between the starts of two passes.
	IntervalMs int64
}

func scrubDefinitions() []Definition {
	return []Definition{
		{Name: ScrubBytesPerSecond, Type: Long, Default: "8388608", Update: ClusterWide, check: least(0),
			Doc: "The rate in bytes per second at which a node reads its logs in the background to" +
				" detect corruption. 0 disables the scrub. On a standalone node, 0 also disables the" +
				" verification of reads."},
		{Name: ScrubIntervalMs, Type: Long, Default: "86400000", Update: ClusterWide, check: least(100),
			Doc: "The minimum interval in milliseconds between the starts of two scrub passes. Lower" +
				" it temporarily to start a pass at once."},
	}
}

// Scrub returns the configuration of the background scrub.
func (l Layers) Scrub() Scrub {
	rate, _, _ := l.BrokerValue(ScrubBytesPerSecond)
	interval, _, _ := l.BrokerValue(ScrubIntervalMs)
	return Scrub{BytesPerSecond: number(rate), IntervalMs: number(interval)}
}
