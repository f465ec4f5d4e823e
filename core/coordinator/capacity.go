package coordinator

// Limits on the records that one step of a Machine adds to a Decision. They apply to steps that can
// leave their remaining work for later, and Capacity enforces them.
const (
	// recordsMax limits the record count. Writing this many records of about 100 bytes takes a few
	// milliseconds.
	recordsMax = 1000
	// bytesMax limits the total size, because names can be long.
	bytesMax = 256 << 10
)

// Capacity tracks the remaining capacity of a decision. Steps with unbounded work, such as offset
// expiration, use it to stop early, so that their batches stay within the partition's size limit.
type Capacity struct {
	d     *Decision
	limit int
	// seen is the number of records already counted in bytes.
	seen, bytes int
	scratch     []byte
}

// NewCapacity returns a Capacity for d, given the partition's batch size limit. The Capacity is
// full at half that limit at the latest, so a caller can safely add a few records after each call
// to Full.
func NewCapacity(d *Decision, batchBytesMax int) *Capacity {
	return &Capacity{d: d, limit: min(bytesMax, batchBytesMax/2)}
}

// Full reports whether the step must stop. Each record is measured only once.
func (r *Capacity) Full() bool {
	for ; r.seen < len(r.d.Records); r.seen++ {
		record := r.d.Records[r.seen]
		r.scratch = record.AppendKey(r.scratch[:0])
		r.bytes += recordBytes + len(r.scratch)
		if value := record.AppendValue(r.scratch[:0]); value != nil { // a tombstone has none
			r.bytes += len(value)
			r.scratch = value
		}
	}
	return r.seen >= recordsMax || r.seen > 0 && r.bytes >= r.limit
}

// recordBytes is the approximate per-record overhead in a batch.
const recordBytes = 16
