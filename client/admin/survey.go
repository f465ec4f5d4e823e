package admin

import (
	"context"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// SampleLogs makes the next Probe record the end offset and size of each leader's log.
func (h *Health) SampleLogs() {
	for _, b := range h.Brokers {
		if b.Unfenced {
			b.Logs = make(map[PartitionID]LogExtent, b.Leaders)
		}
	}
}

// Survey is a variant of Probe for monitoring. It also records the end offset and size of each
// leader's log, and it does not depend on a seed broker, which may have died since the client was
// created.
func (h *Health) Survey(ctx context.Context, client *kgo.Client, timeout time.Duration) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	h.SampleLogs()
	var all sync.WaitGroup
	for _, b := range h.Brokers {
		if b.Unfenced {
			all.Go(func() { b.Unreachable = b.probe(ctx, client, h.Metadata) })
		} else if b.Endpoint != nil {
			all.Go(func() { b.probeFenced(ctx, client) })
		}
	}
	all.Wait()
	h.countPartitions()
	for _, b := range h.Brokers {
		if h.Quorum.State == nil && b.Quorum != (QuorumProbe{}) {
			h.Quorum = b.Quorum
		}
	}
}
