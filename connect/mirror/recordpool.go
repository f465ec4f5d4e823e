package mirror

import (
	"sync"

	"github.com/twmb/franz-go/pkg/kgo"
)

// recordPool reuses the consumer's decoded records, which are half of a mirror's allocations when
// records are small. Keys and values stay valid after a record is recycled.
type recordPool struct{ free sync.Pool }

// GetRecords implements kgo.PoolRecords.
func (p *recordPool) GetRecords(n int) []kgo.Record {
	// kgo clears a slice's whole capacity, so a much larger one would cost more than a new one.
	if records, ok := p.free.Get().(*[]kgo.Record); ok && n <= cap(*records) && cap(*records) <= 4*n {
		return *records
	}
	return make([]kgo.Record, n, n+n/8)
}

// PutRecords implements kgo.PoolRecords.
func (p *recordPool) PutRecords(records []kgo.Record) { p.free.Put(&records) }
