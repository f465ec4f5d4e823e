package config

import "math"

// Cleaner holds a node's log cleaner settings. The limits apply to all shards together.
type Cleaner struct {
	// Enabled turns log compaction on.
	Enabled bool
	// BackoffMs is how long the cleaner sleeps when idle.
	BackoffMs int64
	// DedupeBytes is the memory for the key map, and LoadFactor the fraction of it that may be filled.
	DedupeBytes int64
	LoadFactor  Ratio
	// ReadBytes is the size of one read.
	ReadBytes int64
	// BytesPerSecondMax limits reads and writes. 0 means unlimited.
	BytesPerSecondMax int64
}

func (l Layers) cleaner() Cleaner {
	text := func(name string) string {
		value, _, _ := l.BrokerValue(name)
		return value
	}
	c := Cleaner{
		Enabled:     text(CleanerEnable) == "true",
		BackoffMs:   number(text(CleanerBackoffMs)),
		DedupeBytes: number(text(CleanerDedupeBufferSize)),
		LoadFactor:  ratioOf(text(CleanerLoadFactor)),
		ReadBytes:   number(text(CleanerIOBufferSize)),
	}
	if rate := scaleDecimal(text(CleanerIOBytesPerSecond), 1); rate < math.MaxInt64 {
		c.BytesPerSecondMax = max(rate, 1)
	}
	return c
}
