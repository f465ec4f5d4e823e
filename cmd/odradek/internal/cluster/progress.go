package cluster

import (
	"context"
	"fmt"
	"time"

	"odradek/cmd/odradek/internal/console"
	"odradek/controller/balance"
	"odradek/internal/base/units"
)

// sizesInterval is the pause between two requests for replica sizes, and their timeout.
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

// refreshSizes keeps the previous sizes after an error: they only serve the progress line.
func (m *reassignment) refreshSizes(ctx context.Context) {
	if m.Console.Now().Sub(m.sizedAt) < sizesInterval {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, sizesInterval)
	defer cancel()
	if sizes, err := fetchSizes(ctx, m.admin, m.drained); err == nil {
		m.sizes = sizes
	}
	m.sizedAt = m.Console.Now()
}

func (m *reassignment) report(line *console.Status, all int) {
	line.Set(fmt.Sprintf("%d of %d partitions have moved, %s to copy", m.done, all,
		units.ByteSize(m.sizes.remaining(m.moves...)+m.sizes.remaining(m.waiting...))))
}
