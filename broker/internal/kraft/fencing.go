package kraft

import (
	"errors"
	"time"

	"odradek/broker/internal/dial"
	"odradek/controller"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
	"odradek/core/shard"
	"odradek/core/task"
)

// The delay between the attempts of probeBroker doubles from probeBackoffMin to probeBackoffMax.
const (
	probeBackoffMin = 5 * time.Millisecond
	probeBackoffMax = 64 * probeBackoffMin
)

// probeBroker checks a broker whose connection to the controller has closed. If its address refuses
// connections, the process has exited and is fenced immediately. A broker that is fenced by mistake
// is unfenced by its next heartbeat.
//
// An exiting process may close its listening socket last, so the probe retries with backoff.
func (c *activeController) probeBroker(id kafka.BrokerID) {
	m := c.manager
	m.World.Loop.Spawn("look for a broker", func(t *task.Task) {
		b := c.image.Broker(id)
		if b == nil || b.Fenced || !c.leads() {
			return
		}
		at, ok := m.addressOf(id)
		if !ok {
			return
		}
		for pause := probeBackoffMin; pause <= probeBackoffMax; pause *= 2 {
			conn, err := m.World.Network.Dial(t, at, env.Options{FrameBytesMax: 1,
				UnsentBytesMax: 1}, dial.SilentHandler{}, t.Now().Plus(time.Second))
			if errors.Is(err, env.ErrRefused) {
				c.fenceExited(t, b)
				return
			}
			if err == nil {
				conn.Close()
			}
			t.Sleep(pause)
		}
	})
}

// fenceExited fences a broker whose process has exited, unless it has registered again.
func (c *activeController) fenceExited(t *task.Task, exited *image.Broker) {
	if !c.isExpectedDown(exited) {
		c.manager.World.Log.Warn("broker refuses connections", "broker", exited.ID)
	}
	c.manager.World.Trace.Event("broker is gone", "", int64(exited.ID), int64(exited.Epoch))
	c.runDecision(t, func(v controller.View) []record.Record {
		if now := v.Image.Broker(exited.ID); now == nil || now.Epoch != exited.Epoch {
			return nil
		}
		return v.Fence(exited.ID)
	})
}

// BrokerDisconnected makes the active controller probe a broker whose connection has closed.
func (m *Manager) BrokerDisconnected(id kafka.BrokerID) {
	if m.controller != nil {
		m.controller.probeBroker(id)
	}
}

// watchBrokers runs the controller's periodic work. It fences brokers whose sessions have expired,
// one at a time, and elects preferred leaders. After a settings change it also updates the ELRs,
// and holds any unclean elections that the settings now allow.
func (c *activeController) watchBrokers(t *task.Task) {
	view := controller.ViewOf(c.manager.Context).At(c.image)
	prefer, settled := view.NextLeaderRebalance(t.Now()), image.Empty()
	for c.runs() {
		if c.fenceExpired(t) {
			continue
		}
		if now := c.image; now.SharesSettings(settled) {
			settled = now // releases the old image
		} else if c.runDecision(t, controller.View.SettleEligible) &&
			c.runDecision(t, controller.View.ElectUnclean) {
			settled = now
		}
		if t.Now() >= prefer {
			prefer = controller.ViewOf(c.manager.Context).At(c.image).NextLeaderRebalance(t.Now())
			c.preferLeaders(t)
		}
		c.relieveBrokers(t)
		c.recordFirstWrites(t)
		interval := kafka.Milliseconds(c.manager.Node.Cluster.SessionMs) / 16
		at := t.Now().Plus(interval)
		t.SleepUntil(at)
		if late := t.Now().Since(at); late > interval {
			c.sessions.ExtendTimeouts(late)
		}
	}
}

// preferLeaders elects preferred leaders. It skips the scan if the metadata has not changed since
// the last scan and no broker was impaired at that time.
func (c *activeController) preferLeaders(t *task.Task) {
	at := c.image.Provenance().LastOffset
	if at != c.balancedAt && c.runDecision(t, controller.View.PreferLeaders) && c.impaired == nil {
		c.balancedAt = at
	}
}

// fenceExpired fences one broker whose session has expired, and reports whether it did.
func (c *activeController) fenceExpired(t *task.Task) bool {
	if _, expired := c.sessions.Expired(t.Now(), c.image); !expired || !c.lock(t) {
		return false
	}
	defer c.unlock()
	// Check again: a heartbeat may have arrived while this task waited for the lock.
	id, expired := c.sessions.Expired(t.Now(), c.image)
	if !expired || !c.decide(t, func(v controller.View) []record.Record { return v.Fence(id) }) {
		return false
	}
	if !c.isExpectedDown(c.image.Broker(id)) {
		c.manager.World.Log.Warn("broker session expired without a heartbeat", "broker", id)
	}
	return true
}

// isExpectedDown reports whether a broker was probably shut down on purpose.
func (c *activeController) isExpectedDown(b *image.Broker) bool {
	return b.InControlledShutdown || c.manager.metadataLoader.mayBeRestarting(b)
}

// runDecision makes a decision that no request has triggered, and reports whether its records were
// appended. It fails after a loss of leadership, or on a failed or full disk.
func (c *activeController) runDecision(t *task.Task,
	decide func(controller.View) []record.Record) (written bool) {
	if c.lock(t) {
		written = c.decide(t, decide)
		c.unlock()
	}
	return written
}

// decide is runDecision for a caller that holds the lock.
func (c *activeController) decide(t *task.Task,
	decide func(controller.View) []record.Record) (written bool) {
	var records []record.Record
	view := c.view()
	c.manager.Compute(t, shard.Entries(c.image), func() { records = decide(view) })
	return c.propose(t, records) == nil
}

// addressOf returns a node's controller address, or else its inter-broker address.
func (m *Manager) addressOf(id kafka.BrokerID) (env.Address, bool) {
	if at, ok := m.quorum.Address(id); ok {
		return at, true
	}
	if b := m.metadataLoader.image.Broker(id); b != nil {
		at, ok := b.Endpoint(m.Node.Cluster.Brokers)
		// Fall back to the first endpoint: a controller-only node does not know the name of the
		// inter-broker listener.
		if !ok && len(b.Endpoints) > 0 {
			at, ok = b.Endpoints[0], true
		}
		if ok {
			return env.Address(config.JoinHostPort(at.Host, at.Port)), true
		}
	}
	return "", false
}
