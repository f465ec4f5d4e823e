package serve

import (
	"context"
	"fmt"
	"net/http"
	"sync/atomic"
	"time"

	"odradek/broker"
	"odradek/core/env"
	"odradek/netio"
)

// Stalls are counted in ticks of the watchdog, one a second, so that a process that was suspended
// as a whole does not blame its shards.
const (
	// stallTicksUnready is when a stall is logged and fails /readyz.
	stallTicksUnready = 5
	// stallTicksDead is when it fails /healthz, which usually gets the process restarted.
	stallTicksDead = 60
)

// readyTimeout is how long /readyz waits for shard 0.
const readyTimeout = 2 * time.Second

// watchdog runs the monitors of all shards, and notices a shard that does not get to its monitor.
type watchdog []watchedShard

type watchedShard struct {
	// shard and monitor belong to the shard's thread. They are nil if it failed to boot.
	shard   *broker.Shard
	monitor *broker.Monitor
	// ticks counts those since the shard was asked for a check that it has not made yet.
	ticks atomic.Int64
}

// tick asks each shard for a check. post runs a function on a shard's thread.
func (d watchdog) tick(log env.Log, post func(shard int, fn func())) {
	for i := range d {
		w := &d[i]
		ticks := w.ticks.Add(1) - 1
		if ticks == 0 {
			post(i, func() {
				if w.ticks.Store(0); w.monitor != nil {
					w.monitor.Check()
				}
			})
		} else if ticks%stallTicksDead == stallTicksUnready {
			log.Error("shard is not responding", "shard", i, "waited", time.Duration(ticks)*time.Second,
				"remedy", "check the disk and the CPU quota; SIGQUIT ends the node with a stack dump")
		}
	}
}

// stalled names a shard that has not responded for some ticks, or is "".
func (d watchdog) stalled(ticks int64) string {
	for i := range d {
		if d[i].ticks.Load() > ticks {
			return fmt.Sprintf("shard %d is not responding", i)
		}
	}
	return ""
}

// run ticks until the context ends.
func (d watchdog) run(ctx context.Context, log env.Log, running *netio.Node) {
	everySecond(ctx, func() {
		d.tick(log, func(shard int, fn func()) { running.Shard(shard).Post(fn) })
	})
}

// notReady returns why the node is not ready, or "". n is nil while no shards run.
func (n *observedNode) notReady(ctx context.Context) string {
	if n == nil {
		return "starting: opening the log directory or waiting for free space"
	}
	if reason := n.shards.stalled(stallTicksUnready); reason != "" {
		return reason
	}
	ctx, cancel := context.WithTimeout(ctx, readyTimeout)
	defer cancel()
	reason, err := onFirstShard(ctx, n, func(_ *broker.Shard, done func(string)) {
		done(n.shards[0].monitor.NotReady())
	})
	if err != nil {
		return "shard 0 is not responding"
	}
	return reason
}

// healthz fails only for what a restart can fix: not for a long recovery or a lost quorum.
func (m *metricsServer) healthz(w http.ResponseWriter, _ *http.Request) {
	reason := ""
	if n := m.node.Load(); n != nil {
		reason = n.shards.stalled(stallTicksDead)
	}
	writeProbe(w, reason)
}

func (m *metricsServer) readyz(w http.ResponseWriter, r *http.Request) {
	writeProbe(w, m.node.Load().notReady(r.Context()))
}

func writeProbe(w http.ResponseWriter, failure string) {
	if failure != "" {
		http.Error(w, failure, http.StatusServiceUnavailable)
		return
	}
	fmt.Fprintln(w, "ok")
}
