package lag

import (
	"context"
	"slices"
)

// markersMax is the highest lag for which DiscountMarkers reads a partition. A consumer that has
// caught up is behind by one marker for each transaction that was open at the last record.
const markersMax = 4

// DiscountMarkers is a cheaper AddAges for callers that need only the lag. It reads the partitions
// whose lag is small enough to consist of transaction markers, and sets it to 0 if it does.
func (m *Measurement) DiscountMarkers(ctx context.Context) {
	m.addAges(ctx, slices.DeleteFunc(m.lagging(nil), func(p *Partition) bool {
		return p.Lag > markersMax
	}))
}
