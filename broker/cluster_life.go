package broker

import (
	"errors"
	"time"

	"odradek/controller"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
	"odradek/core/task"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// errReplaced ends a node whose registration is another process's, or was removed.
var errReplaced = errors.New("the cluster does not know this process any more: start it again")

// tellController tells the active controller that this broker is there, and what it wants. It
// returns what that says; nil if there was no answer.
func (s *Shard) tellController(t *task.Task, stop bool) *kmsg.BrokerHeartbeatResponse {
	q := kmsg.NewPtrBrokerHeartbeatRequest()
	q.Version, q.BrokerID, q.BrokerEpoch = 1, int32(s.node.NodeID), int64(s.registered)
	q.CurrentMetadataOffset, q.WantShutdown = int64(s.metadataLoader.appliedEverywhere()), stop
	if s.world.Disk.Full() {
		controller.ReportFullDisk(q)
	}
	interval := kafka.Milliseconds(s.node.Cluster.HeartbeatMs)
	response, _ := s.askActive(t, purposeLife, q, t.Now().Plus(max(interval,
		time.Second))).(*kmsg.BrokerHeartbeatResponse)
	if response != nil && kafka.ErrorCode(response.ErrorCode) == kafka.ErrStaleBrokerEpoch && !stop {
		s.world.Halt(errReplaced)
	}
	if response != nil && response.ErrorCode != 0 {
		return nil
	}
	return response
}

// liveInCluster sends heartbeats. It calls unfenced once this broker may serve.
func (s *Shard) liveInCluster(t *task.Task, unfenced func()) {
	interval := kafka.Milliseconds(s.node.Cluster.HeartbeatMs)
	for !s.stopping {
		response := s.tellController(t, false)
		switch {
		case response == nil:
			t.Sleep(registrationPause)
			continue
		case !response.IsFenced && unfenced != nil:
			unfenced()
			unfenced = nil
		case response.IsFenced:
			t.Sleep(min(interval, registrationPause))
			continue
		}
		s.careForVote()
		t.Sleep(interval)
	}
}

// leavePatience is how long a stop waits for others to lead what this broker leads, and
// controllerPatience how long of that for a controller: where several nodes stop, the last ones
// have none any more.
const (
	leavePatience      = 10 * time.Second
	controllerPatience = 2 * time.Second
)

// leaveCluster has others take over before this node stops. If there is no controller, or nobody
// who could, it stops all the same.
func (s *Shard) leaveCluster(t *task.Task) {
	if s.quorum == nil {
		return
	}
	heard, until := t.Now(), t.Now().Plus(leavePatience)
	if enabled, _ := s.static.Get(config.ControlledShutdown); enabled == "false" {
		until = t.Now()
	}
	for s.registered >= 0 && t.Now() < until && t.Now().Since(heard) < controllerPatience {
		if response := s.tellController(t, true); response != nil {
			heard = t.Now()
			if response.ShouldShutdown {
				break
			}
		}
		t.Sleep(registrationPause)
	}
	s.quorum.Stop(t)
}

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
	s := c.shard
	s.world.Loop.Spawn("look for a broker", func(t *task.Task) {
		b := c.image.Broker(id)
		if b == nil || b.Fenced || c.ended {
			return
		}
		at, ok := s.addressOf(id)
		if !ok {
			return
		}
		for pause := suspicionPause; pause <= suspicionPauseMax; pause *= 2 {
			conn, err := s.world.Network.Dial(t, at, env.Options{FrameBytesMax: 1,
				UnsentBytesMax: 1}, silentDoor{}, t.Now().Plus(time.Second))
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
		c.shard.world.Log.Warn("broker refuses connections", "broker", gone.ID)
	}
	c.shard.world.Trace.Event("broker is gone", "", int64(gone.ID), int64(gone.Epoch))
	c.act(t, func(v controller.View) []record.Record {
		if now := v.Image.Broker(gone.ID); now == nil || now.Epoch != gone.Epoch {
			return nil
		}
		return v.Fence(gone.ID)
	})
}

// silentDoor takes nothing in.
type silentDoor struct{}

// Opened implements env.Door.
func (silentDoor) Opened(env.Conn) {}

// Received implements env.Door.
//
//sim:unreached a broker says nothing before it is asked
func (silentDoor) Received(_ env.Conn, frame *env.Frame) { frame.Release() }

// Closed implements env.Door.
func (silentDoor) Closed(env.Conn, error) {}
