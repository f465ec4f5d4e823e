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
// It skips a group whose total could fall by at most tolerance.
func (m *Measurement) DiscountMarkers(ctx context.Context, tolerance int64) {
	var candidates []*Partition
	for _, g := range m.Groups {
		small := slices.DeleteFunc(slices.Clone(g.Partitions), func(p *Partition) bool {
			return p.Lag <= 0 || p.Lag > markersMax
		})
		if Sum(small...).Lag > tolerance {
			candidates = append(candidates, small...)
		}
	}
	m.addAges(ctx, candidates)
}
