package kraft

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
func (m *Manager) heartbeat(stop bool) *kmsg.BrokerHeartbeatRequest {
	q := kmsg.NewPtrBrokerHeartbeatRequest()
	q.Version, q.BrokerID, q.BrokerEpoch = 1, int32(m.Node.NodeID), int64(m.registered)
	q.CurrentMetadataOffset, q.WantShutdown = int64(m.metadataLoader.appliedEverywhere()), stop
	q.OfflineLogDirs = rawIDs(m.store.FailedIDs())
	m.addCordons(q)
	m.addProgress(q)
	m.addFirstWrites(q)
	return q
}

// sendHeartbeat sends a heartbeat to the active controller. It returns nil on failure.
func (m *Manager) sendHeartbeat(t *task.Task, stop bool) *kmsg.BrokerHeartbeatResponse {
	q, interval := m.heartbeat(stop), kafka.Milliseconds(m.Node.Cluster.HeartbeatMs)
	response, _ := m.callController(t, lifecycleChannel, q, t.Now().Plus(max(interval,
		time.Second))).(*kmsg.BrokerHeartbeatResponse)
	if response != nil && kafka.ErrorCode(response.ErrorCode) == kafka.ErrStaleBrokerEpoch && !stop {
		// STALE_BROKER_EPOCH may also come from a controller with a different metadata history, so it
		// does not prove that the registration is gone. Halt only if the local metadata confirms the
		// loss, or if that metadata is stalled and cannot be checked.
		if m.MetadataStalled || m.brokerEpochIn(m.metadataLoader) != m.registered {
			m.World.Halt(ErrUnregistered)
		}
	}
	if response != nil && response.ErrorCode != 0 {
		return nil
	}
	m.withdrawIfFenced(response)
	return response
}

// heartbeatLoop sends heartbeats. It calls unfenced once this broker may serve.
func (m *Manager) heartbeatLoop(t *task.Task, unfenced func()) {
	interval := kafka.Milliseconds(m.Node.Cluster.HeartbeatMs)
	for !m.Stopping && !m.leaving {
		response := m.sendHeartbeat(t, false)
		switch {
		case response == nil:
			t.Sleep(retryBackoff)
			continue
		case !response.IsFenced && unfenced != nil:
			unfenced()
			unfenced = nil
		case response.IsFenced && !m.wantsFence():
			t.Sleep(min(interval, retryBackoff))
			continue
		}
		m.startVoterLoop()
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
func (m *Manager) Leave(t *task.Task) {
	if m.quorum == nil {
		return
	}
	if m.Serving && m.registered >= 0 {
		m.store.RecordShutdown(t)
	}
	lastResponse, until := t.Now(), t.Now().Plus(controlledShutdownTimeout)
	if enabled, _ := m.Static.Get(config.ControlledShutdown); enabled == "false" {
		until = t.Now()
	}
	m.leaving = true // stops regular heartbeats, which would unfence the broker after the shutdown
	for m.registered >= 0 && t.Now() < until && t.Now().Since(lastResponse) < noControllerTimeout {
		if response := m.sendHeartbeat(t, true); response != nil {
			lastResponse = t.Now()
			if response.ShouldShutdown {
				break
			}
		}
		t.Sleep(retryBackoff)
	}
	m.quorum.Stop(t)
}
