package server

import (
	"time"

	"odradek/broker"
	"odradek/core/env"
)

// monitor runs a shard's broker.Monitor about once a second. It does so at the end of event-loop
// turns that happen anyway, because a timer would add simulator events and so change the course of
// the run.
func (n *Node) monitor(w *env.World, shard *broker.Shard) {
	if shard == nil {
		return
	}
	m, checked := broker.NewMonitor(shard), w.Loop.Now()
	if w.Shards.Self() == 0 {
		n.firstMonitor = m
	}
	w.Loop.AtTurnEnd(func() {
		if now := w.Loop.Now(); now.Since(checked) >= time.Second {
			checked = now
			m.Check()
			if logger := n.Logger(); logger != nil {
				logger.Tick()
			}
		}
	})
}

// NotReady returns the reason that the broker's /readyz would report, or "" if it is ready.
func (n *Node) NotReady() string { return n.firstMonitor.NotReady() }
