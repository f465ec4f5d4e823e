package admin

import (
	"context"
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/core/base/units"
)

// CopyProgress estimates the progress of a reassignment from the sizes of its replicas.
type CopyProgress struct {
	Reassignment
	// Measured is false if no original replica reported its size, so that the sizes are unknown.
	Measured bool
	// Copied and Total are sums over the added replicas.
	Copied, Total units.ByteSize
	// Unreported lists the target brokers that did not report their replica. Those replicas count as
	// empty.
	Unreported []int32
}

// MeasureReassignments returns the progress of each reassignment, using the brokers that respond
// before ctx is done.
func MeasureReassignments(ctx context.Context, client *kgo.Client,
	ongoing []Reassignment) (all []CopyProgress) {
	logs := PlanOf(ongoing).describeLogs(ctx, client)
	for _, r := range ongoing {
		all = append(all, logs[r.String()].progress(r))
	}
	return all
}

func (logs replicaLogs) progress(r Reassignment) CopyProgress {
	p, sizes := CopyProgress{Reassignment: r}, map[int32]units.ByteSize{}
	for _, log := range logs {
		if !log.IsFuture {
			sizes[log.Broker] = units.ByteSize(log.Size)
		}
	}
	var largest units.ByteSize
	for _, id := range r.Original() {
		if size, reported := sizes[id]; reported {
			p.Measured, largest = true, max(largest, size)
		}
	}
	largest = units.ByteSize(logs.toCopy(int64(largest)))
	for _, id := range r.Adding {
		p.Copied, p.Total = p.Copied+min(sizes[id], largest), p.Total+largest
	}
	p.Unreported = Without(r.Target(), slices.Collect(maps.Keys(sizes)))
	return p
}
