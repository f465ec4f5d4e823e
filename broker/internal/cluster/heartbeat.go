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

// sendHeartbeat tells the active controller that this broker is there, and what it wants. It
// returns what that says; nil if there was no answer.
func (s *Manager) sendHeartbeat(t *task.Task, stop bool) *kmsg.BrokerHeartbeatResponse {
	q := kmsg.NewPtrBrokerHeartbeatRequest()
	q.Version, q.BrokerID, q.BrokerEpoch = 1, int32(s.Node.NodeID), int64(s.registered)
	q.CurrentMetadataOffset, q.WantShutdown = int64(s.metadataLoader.appliedEverywhere()), stop
	if s.World.Disk.Full() {
		controller.ReportFullDisk(q)
	}
	interval := kafka.Milliseconds(s.Node.Cluster.HeartbeatMs)
	response, _ := s.callController(t, lifecycleChannel, q, t.Now().Plus(max(interval,
		time.Second))).(*kmsg.BrokerHeartbeatResponse)
	if response != nil && kafka.ErrorCode(response.ErrorCode) == kafka.ErrStaleBrokerEpoch && !stop {
		s.World.Halt(ErrUnregistered)
	}
	if response != nil && response.ErrorCode != 0 {
		return nil
	}
	return response
}

// heartbeatLoop sends heartbeats. It calls unfenced once this broker may serve.
func (s *Manager) heartbeatLoop(t *task.Task, unfenced func()) {
	interval := kafka.Milliseconds(s.Node.Cluster.HeartbeatMs)
	for !s.Stopping {
		response := s.sendHeartbeat(t, false)
		switch {
		case response == nil:
			t.Sleep(retryBackoff)
			continue
		case !response.IsFenced && unfenced != nil:
			unfenced()
			unfenced = nil
		case response.IsFenced:
			t.Sleep(min(interval, retryBackoff))
			continue
		}
		s.startVoterLoop()
		t.Sleep(interval)
	}
}

// controlledShutdownTimeout is how long a stop waits for others to lead what this broker leads, and
// noControllerTimeout how long of that for a controller: where several nodes stop, the last ones
// have none any more.
const (
	controlledShutdownTimeout = 10 * time.Second
	noControllerTimeout       = 2 * time.Second
)

// Leave has others take over before this node stops. If there is no controller, or nobody
// who could, it stops all the same.
func (s *Manager) Leave(t *task.Task) {
	if s.quorum == nil {
		return
	}
	lastResponse, until := t.Now(), t.Now().Plus(controlledShutdownTimeout)
	if enabled, _ := s.Static.Get(config.ControlledShutdown); enabled == "false" {
		until = t.Now()
	}
	for s.registered >= 0 && t.Now() < until && t.Now().Since(lastResponse) < noControllerTimeout {
		if response := s.sendHeartbeat(t, true); response != nil {
			lastResponse = t.Now()
			if response.ShouldShutdown {
				break
			}
		}
		t.Sleep(retryBackoff)
	}
	s.quorum.Stop(t)
}
