package healer

import (
	"strings"
	"testing"
	"time"

	"odradek/core/kafka"
	"odradek/core/protocol/healing/healingconfig"
)

// BenchmarkLargeCluster grows 200,000 partitions from 160 to 200 brokers. Only the job runs on a
// worker thread, because it takes over 2 s.
func BenchmarkLargeCluster(b *testing.B) {
	var assignments []ids
	for i := range kafka.BrokerID(200_000) {
		assignments = append(assignments, ids{1 + i%160, 1 + (i+1)%160, 1 + (i+2)%160})
	}
	c := newCluster(b, strings.Repeat("abcd", 50), assignments...)
	for i := range c.sizes {
		c.sizes[i] = int64(1+i%997) << 14
	}
	c.set(healingconfig.Mode, healingconfig.Balance)
	c.stuck = true
	c.now = c.now.Plus(time.Minute)
	c.run(2 * time.Second)
	if c.status().PlannedCount == 0 {
		b.Fatal("there is no plan")
	}
	b.Run("job", func(b *testing.B) {
		for b.Loop() {
			c.healer.newJob(c.Image, func(kafka.BrokerID) int { return 0 }).Run()
		}
	})
	b.Run("step", func(b *testing.B) {
		for b.Loop() {
			c.healer.Step(c.view(), nil)
		}
	})
	b.Run("status", func(b *testing.B) {
		for b.Loop() {
			c.status()
		}
	})
}
