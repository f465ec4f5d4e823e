package cluster

import (
	"context"
	"fmt"
	"time"

	"odradek/cmd/odradek/internal/cli/console"
	"odradek/controller/balance"
	"odradek/internal/base/units"
	"odradek/internal/storage/dirstate"
)

// sizesInterval is both the interval between requests for replica sizes and their timeout.
const sizesInterval = 2 * time.Second

// replicaSizes holds sizes by partition name.
type replicaSizes map[string]partitionSizes

type partitionSizes struct {
	local map[int32]int64 // bytes by broker ID
	tiers *dirstate.Tiers // nil unless the partition is tiered
}

func (s replicaSizes) largest(topic string, partition int32) (bytes int64) {
	for _, size := range s[fmt.Sprint(topic, "-", partition)].local {
		bytes = max(bytes, size)
	}
	return bytes
}

// remaining returns the number of bytes that the new replicas still have to fetch.
func (s replicaSizes) remaining(moves ...balance.Move) (bytes int64) {
	for _, m := range moves {
		sizes, fetched := s[fmt.Sprint(m.Topic, "-", m.Number)], s.largest(m.Topic, m.Number)
		if sizes.tiers != nil {
			fetched = sizes.tiers.Copied
		}
		for _, id := range m.New() {
			bytes += max(0, fetched-sizes.local[int32(id)])
		}
	}
	return bytes
}

// refreshSizes updates the replica sizes, at most once per sizesInterval. It ignores errors and
// keeps the old sizes, because they only affect the progress line.
func (r *reassignment) refreshSizes(ctx context.Context) {
	if r.Console.Now().Sub(r.sizedAt) < sizesInterval {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, sizesInterval)
	defer cancel()
	if sizes, _, err := fetchSizes(ctx, r.client, r.drained); err == nil {
		r.sizes = sizes
	}
	r.sizedAt = r.Console.Now()
}

func (r *reassignment) report(line *console.Status, all int) {
	line.Set(fmt.Sprintf("%d of %d partitions have moved, %s to copy", r.done, all,
		units.ByteSize(r.sizes.remaining(r.moves...)+r.sizes.remaining(r.waiting...))))
}
