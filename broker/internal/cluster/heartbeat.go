package cluster

import (
	"errors"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/controller"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/task"
)

// ErrUnregistered ends a node whose registration is another process's, or was removed.
var ErrUnregistered = errors.New("the cluster does not know this process any more: start it again")

// tellController tells the active controller that this broker is there, and what it wants. It
// returns what that says; nil if there was no answer.
func (s *Manager) tellController(t *task.Task, stop bool) *kmsg.BrokerHeartbeatResponse {
	q := kmsg.NewPtrBrokerHeartbeatRequest()
	q.Version, q.BrokerID, q.BrokerEpoch = 1, int32(s.Node.NodeID), int64(s.registered)
	q.CurrentMetadataOffset, q.WantShutdown = int64(s.metadataLoader.appliedEverywhere()), stop
	if s.World.Disk.Full() {
		controller.ReportFullDisk(q)
	}
	interval := kafka.Milliseconds(s.Node.Cluster.HeartbeatMs)
	response, _ := s.askActive(t, purposeLife, q, t.Now().Plus(max(interval,
		time.Second))).(*kmsg.BrokerHeartbeatResponse)
	if response != nil && kafka.ErrorCode(response.ErrorCode) == kafka.ErrStaleBrokerEpoch && !stop {
		s.World.Halt(ErrUnregistered)
	}
	if response != nil && response.ErrorCode != 0 {
		return nil
	}
	return response
}

// liveInCluster sends heartbeats. It calls unfenced once this broker may serve.
func (s *Manager) liveInCluster(t *task.Task, unfenced func()) {
	interval := kafka.Milliseconds(s.Node.Cluster.HeartbeatMs)
	for !s.Stopping {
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

// Leave has others take over before this node stops. If there is no controller, or nobody
// who could, it stops all the same.
func (s *Manager) Leave(t *task.Task) {
	if s.quorum == nil {
		return
	}
	heard, until := t.Now(), t.Now().Plus(leavePatience)
	if enabled, _ := s.Static.Get(config.ControlledShutdown); enabled == "false" {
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
