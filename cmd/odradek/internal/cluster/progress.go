package cluster

import (
	"context"
	"fmt"
	"time"

	"odradek/cmd/odradek/internal/console"
	"odradek/controller/balance"
	"odradek/internal/base/units"
)

// sizesInterval is both the interval between requests for replica sizes and their timeout.
const sizesInterval = 2 * time.Second

// replicaSizes holds sizes in bytes by partition name and broker ID.
type replicaSizes map[string]map[int32]int64

func (s replicaSizes) largest(topic string, partition int32) (bytes int64) {
	for _, size := range s[fmt.Sprint(topic, "-", partition)] {
		bytes = max(bytes, size)
	}
	return bytes
}

// remaining returns the number of bytes that the new replicas still have to fetch.
func (s replicaSizes) remaining(moves ...balance.Move) (bytes int64) {
	for _, m := range moves {
		for _, id := range m.New() {
			bytes += s.largest(m.Topic, m.Number) - s[fmt.Sprint(m.Topic, "-", m.Number)][int32(id)]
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
	if sizes, err := fetchSizes(ctx, r.admin, r.drained); err == nil {
		r.sizes = sizes
	}
	r.sizedAt = r.Console.Now()
}

func (r *reassignment) report(line *console.Status, all int) {
	line.Set(fmt.Sprintf("%d of %d partitions have moved, %s to copy", r.done, all,
		units.ByteSize(r.sizes.remaining(r.moves...)+r.sizes.remaining(r.waiting...))))
}
