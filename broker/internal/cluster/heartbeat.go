package cluster

import (
	"errors"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/task"
)

// ErrUnregistered halts a node whose registration was removed or replaced by another process.
var ErrUnregistered = errors.New("the broker's registration was removed or replaced; restart the " +
	"node")

// heartbeat builds a BrokerHeartbeat, which requests a controlled shutdown if stop is set.
func (s *Manager) heartbeat(stop bool) *kmsg.BrokerHeartbeatRequest {
	q := kmsg.NewPtrBrokerHeartbeatRequest()
	q.Version, q.BrokerID, q.BrokerEpoch = 1, int32(s.Node.NodeID), int64(s.registered)
	q.CurrentMetadataOffset, q.WantShutdown = int64(s.metadataLoader.appliedEverywhere()), stop
	q.OfflineLogDirs = rawIDs(s.store.FailedIDs())
	s.addProgress(q)
	return q
}

// sendHeartbeat sends a heartbeat to the active controller. It returns nil on failure.
func (s *Manager) sendHeartbeat(t *task.Task, stop bool) *kmsg.BrokerHeartbeatResponse {
	q, interval := s.heartbeat(stop), kafka.Milliseconds(s.Node.Cluster.HeartbeatMs)
	response, _ := s.callController(t, lifecycleChannel, q, t.Now().Plus(max(interval,
		time.Second))).(*kmsg.BrokerHeartbeatResponse)
	if response != nil && kafka.ErrorCode(response.ErrorCode) == kafka.ErrStaleBrokerEpoch && !stop {
		// A controller with another metadata history rejects the epoch too, so the broker waits for
		// its own metadata to agree, unless it cannot apply any.
		if s.MetadataStalled || s.brokerEpochIn(s.metadataLoader) != s.registered {
			s.World.Halt(ErrUnregistered)
		}
	}
	if response != nil && response.ErrorCode != 0 {
		return nil
	}
	s.withdrawIfFenced(response)
	return response
}

// heartbeatLoop sends heartbeats. It calls unfenced once this broker may serve.
func (s *Manager) heartbeatLoop(t *task.Task, unfenced func()) {
	interval := kafka.Milliseconds(s.Node.Cluster.HeartbeatMs)
	for !s.Stopping && !s.leaving {
		response := s.sendHeartbeat(t, false)
		switch {
		case response == nil:
			t.Sleep(retryBackoff)
			continue
		case !response.IsFenced && unfenced != nil:
			unfenced()
			unfenced = nil
		case response.IsFenced && !s.wantsFence():
			t.Sleep(min(interval, retryBackoff))
			continue
		}
		s.startVoterLoop()
		t.Sleep(interval)
	}
}

// controlledShutdownTimeout limits the wait for leadership to move to other brokers.
// noControllerTimeout ends that wait early if no controller responds, as happens when the whole
// cluster stops.
const (
	controlledShutdownTimeout = 10 * time.Second
	noControllerTimeout       = 2 * time.Second
)

// Leave performs a controlled shutdown and stops the quorum. It returns even if no controller or
// replacement leader is available.
func (s *Manager) Leave(t *task.Task) {
	if s.quorum == nil {
		return
	}
	lastResponse, until := t.Now(), t.Now().Plus(controlledShutdownTimeout)
	if enabled, _ := s.Static.Get(config.ControlledShutdown); enabled == "false" {
		until = t.Now()
	}
	s.leaving = true // a regular heartbeat after the shutdown is granted would unfence the broker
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
