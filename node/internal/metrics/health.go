package metrics

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"odradek/broker"
	"odradek/core/env"
	"odradek/core/stats"
	"odradek/netio"
)

// Stalls are counted in ticks rather than in elapsed time, so that shards are not reported as
// stalled after the whole process was suspended.
const (
	// TickInterval is the interval at which the caller must call ShardHealth.Tick.
	TickInterval = time.Second
	// stallTicksUnready is the number of ticks after which a stall is logged and /readyz fails.
	stallTicksUnready = 5
	// stallTicksDead is the number of ticks after which /healthz fails, which usually causes a
	// restart.
	stallTicksDead = 60
)

// readyTimeout is how long NotReady waits for shard 0.
const readyTimeout = 2 * time.Second

// ShardHealth monitors the shards of a node and runs functions on them. Its watchdog detects a
// stalled shard, and it provides the results of /healthz, /readyz and /insyncz. See
// docs/operate/monitor.md.
type ShardHealth struct {
	// Network runs the shards. Only Register may be called before it is set.
	Network *netio.Node
	watched []watchedShard
}

type watchedShard struct {
	// shard and monitor belong to the shard's thread. They are nil if it failed to boot.
	shard   *broker.Shard
	monitor *broker.Monitor
	// ticks counts the calls to Tick since the shard last ran its monitor check. It stays at 0 or 1
	// while the shard is responsive.
	ticks atomic.Int64
}

// NewShardHealth returns count shards that have not booted yet.
func NewShardHealth(count int) *ShardHealth {
	return &ShardHealth{watched: make([]watchedShard, count)}
}

// Register starts monitoring a shard. It is called on that shard's thread.
func (s *ShardHealth) Register(index int, shard *broker.Shard) {
	s.watched[index].shard, s.watched[index].monitor = shard, broker.NewMonitor(shard)
}

// Post schedules fn on shard 0, and reports false if that shard has stopped.
func (s *ShardHealth) Post(fn func(first *broker.Shard)) bool {
	return s.Network.Shard(0).Post(func() {
		if first := s.watched[0].shard; first != nil {
			fn(first)
		}
	})
}

// callShard runs fn on shard 0, and returns the value that fn passes to done.
func callShard[T any](ctx context.Context, s *ShardHealth,
	fn func(first *broker.Shard, done func(T))) (value T, err error) {
	result := make(chan T, 1)
	if !s.Post(func(first *broker.Shard) { fn(first, func(v T) { result <- v }) }) {
		return value, errors.New("the node has stopped")
	}
	select {
	case value = <-result:
		return value, nil
	case <-ctx.Done():
		return value, ctx.Err()
	}
}

// Tick posts a monitor check to each shard, and logs the shards whose previous check has still not
// run after stallTicksUnready ticks.
func (s *ShardHealth) Tick(log env.Log) {
	s.tick(log, func(shard int, fn func()) { s.Network.Shard(shard).Post(fn) })
}

func (s *ShardHealth) tick(log env.Log, post func(shard int, fn func())) {
	for i := range s.watched {
		w := &s.watched[i]
		ticks := w.ticks.Add(1) - 1
		if ticks == 0 {
			post(i, func() {
				if w.ticks.Store(0); w.monitor != nil {
					w.monitor.Check()
				}
			})
		} else if ticks%stallTicksDead == stallTicksUnready {
			log.Error("shard is not responding", "shard", i, "waited", time.Duration(ticks)*TickInterval,
				"remedy", "check the disk and the CPU quota; SIGQUIT exits with a stack dump")
		}
	}
}

// Responsive reports whether the shards are running and none is stalled. s may be nil.
func (s *ShardHealth) Responsive() bool { return s != nil && s.stalled(stallTicksUnready) == "" }

// Stalls returns the gauges of stalled shards and, if shard 0 responds, of stalled directories. s
// may be nil.
func (s *ShardHealth) Stalls(ctx context.Context) (gauges stats.Snapshot) {
	if s == nil {
		return gauges
	}
	if s.watched[0].ticks.Load() <= stallTicksUnready {
		ctx, cancel := context.WithTimeout(ctx, readyTimeout)
		defer cancel()
		// A failure leaves gauges empty.
		gauges, _ = callShard(ctx, s, func(_ *broker.Shard, done func(stats.Snapshot)) {
			done(s.watched[0].monitor.Stalls())
		})
	}
	var count int64
	for i := range s.watched {
		count += stats.One(s.watched[i].ticks.Load() > stallTicksUnready)
	}
	gauges.Add(count, "odradek_unresponsive_shards")
	return gauges
}

// NotLive returns why the node needs a restart, or "". A long recovery or a lost quorum is not a
// reason, because a restart would not help. s is nil while no shards run.
func (s *ShardHealth) NotLive() string {
	if s == nil {
		return ""
	}
	return s.stalled(stallTicksDead)
}

// NotReady returns why the node cannot serve clients, or "". s is nil while no shards run.
func (s *ShardHealth) NotReady(ctx context.Context) string {
	if s == nil {
		return "starting: opening the log directory or waiting for free space"
	}
	if reason := s.stalled(stallTicksUnready); reason != "" {
		return reason
	}
	ctx, cancel := context.WithTimeout(ctx, readyTimeout)
	defer cancel()
	reason, err := callShard(ctx, s, func(_ *broker.Shard, done func(string)) {
		done(s.watched[0].monitor.NotReady())
	})
	if err != nil {
		return "shard 0 is not responding"
	}
	return reason
}

// stalled describes a shard that has not responded for more than ticks, or returns "".
func (s *ShardHealth) stalled(ticks int64) string {
	for i := range s.watched {
		if s.watched[i].ticks.Load() > ticks {
			return fmt.Sprintf("shard %d is not responding", i)
		}
	}
	return ""
}
