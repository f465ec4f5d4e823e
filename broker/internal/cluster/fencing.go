package cluster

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
	"odradek/core/task"
)

// suspicionPause is the first pause of suspect, suspicionPauseMax the last.
const (
	suspicionPause    = 5 * time.Millisecond
	suspicionPauseMax = 64 * suspicionPause
)

// suspect is called on the active controller's shard when the connection has ended over which a
// broker speaks to it. If nobody listens any more where that broker was, its process is gone, and
// others take over at once. A broker that is fenced by mistake serves again with its next
// heartbeat.
//
// A process that ends closes one socket after the other, so the one that it listened with may be
// there for a moment: the controller looks again, with longer and longer pauses.
func (c *activeController) suspect(id kafka.BrokerID) {
	s := c.manager
	s.World.Loop.Spawn("look for a broker", func(t *task.Task) {
		b := c.image.Broker(id)
		if b == nil || b.Fenced || c.ended {
			return
		}
		at, ok := s.addressOf(id)
		if !ok {
			return
		}
		for pause := suspicionPause; pause <= suspicionPauseMax; pause *= 2 {
			conn, err := s.World.Network.Dial(t, at, env.Options{FrameBytesMax: 1,
				UnsentBytesMax: 1}, dial.SilentDoor{}, t.Now().Plus(time.Second))
			if errors.Is(err, env.ErrRefused) {
				c.replace(t, b)
				return
			}
			if err == nil {
				conn.Close()
			}
			t.Sleep(pause)
		}
	})
}

// replace has others take over from a broker whose process has ended, unless it has begun anew.
func (c *activeController) replace(t *task.Task, gone *image.Broker) {
	if !gone.InControlledShutdown {
		c.manager.World.Log.Warn("broker refuses connections", "broker", gone.ID)
	}
	c.manager.World.Trace.Event("broker is gone", "", int64(gone.ID), int64(gone.Epoch))
	c.act(t, func(v controller.View) []record.Record {
		if now := v.Image.Broker(gone.ID); now == nil || now.Epoch != gone.Epoch {
			return nil
		}
		return v.Fence(gone.ID)
	})
}

// BrokerDisconnected makes the active controller probe a broker whose connection has closed.
func (s *Manager) BrokerDisconnected(id kafka.BrokerID) {
	if s.controller != nil {
		s.controller.suspect(id)
	}
}

// watchBrokers fences brokers whose sessions have expired, one at a time, elects preferred leaders,
// and applies changed settings to the ELR and to leaderless partitions.
func (c *activeController) watchBrokers(t *task.Task) {
	prefer, settled := c.manager.View(c.image).NextLeaderRebalance(t.Now()), image.Empty()
	for !c.ended && !c.manager.Stopping {
		if id, silent := c.sessions.Expired(t.Now(), c.image); silent &&
			c.act(t, func(v controller.View) []record.Record { return v.Fence(id) }) {
			c.manager.World.Log.Warn("broker session expired without a heartbeat", "broker", id)
			continue
		}
		if now := c.image; !now.SharesSettings(settled) && c.act(t, controller.View.SettleEligible) &&
			c.act(t, controller.View.ElectUnclean) {
			settled = now
		}
		if t.Now() >= prefer {
			prefer = c.manager.View(c.image).NextLeaderRebalance(t.Now())
			c.act(t, controller.View.PreferLeaders)
		}
		c.watchDisks(t)
		look := kafka.Milliseconds(c.manager.Node.Cluster.SessionMs) / 16
		at := t.Now().Plus(look)
		t.SleepUntil(at)
		if late := t.Now().Since(at); late > look {
			c.sessions.Excuse(late)
		}
	}
}

// act decides something that nobody has asked for, and reports whether it was written. Who can't
// write any more ceases to lead, has failed, or waits for room.
func (c *activeController) act(t *task.Task,
	decide func(controller.View) []record.Record) (written bool) {
	if c.begin(t) {
		var records []record.Record
		view := c.view()
		c.compute(t, c.image.PartitionCount(), func() { records = decide(view) })
		written = c.propose(t, records) == nil
		c.end()
	}
	return written
}

// addressOf is where a node of the cluster listens for others.
func (s *Manager) addressOf(id kafka.BrokerID) (env.Address, bool) {
	if at, ok := s.quorum.Address(id); ok {
		return at, true
	}
	if b := s.metadataLoader.image.Broker(id); b != nil {
		at, ok := b.Endpoint(s.Node.Cluster.Brokers)
		if !ok && len(b.Endpoints) > 0 { // a node that is only a controller knows no such name
			at, ok = b.Endpoints[0], true
		}
		if ok {
			return env.Address(config.JoinHostPort(at.Host, at.Port)), true
		}
	}
	return "", false
}
