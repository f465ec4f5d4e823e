package flow

// Locator infers from a sample of a store's keys which partition has a given key.
type Locator struct {
	Count int32 // the number of partitions

	evidence evidence
	keys     int
	strays   int // the keys that murmur2 would place elsewhere
}

// Add adds a key of a partition to the sample.
func (l *Locator) Add(key []byte, partition int32) {
	l.evidence = l.evidence.with(key, partition, l.Count, bitmapBits)
	l.keys++
	if murmur2.partition(key, l.Count) != partition {
		l.strays++
	}
}

// Conclusive reports whether the sample has enough distinct keys to establish a partitioner.
func (l *Locator) Conclusive() bool {
	return l.Count < 2 || l.evidence.keys() >= keysToEstablish(l.Count)
}

// Established reports whether a known partitioner has placed a conclusive sample.
func (l *Locator) Established() bool { return l.evidence.candidates() != 0 && l.Conclusive() }

// Partition returns the partition of a key. If scattered is set, any other may have it instead.
// A few stray keys, such as a processor's total in each partition, do not cause that.
func (l *Locator) Partition(key []byte) (partition int32, scattered bool) {
	if l.Established() {
		return l.evidence.candidates().partition(key, l.Count), false
	}
	return murmur2.partition(key, l.Count), 4*l.strays > l.keys
}
