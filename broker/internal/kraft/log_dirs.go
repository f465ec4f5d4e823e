package kraft

import (
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/authorize"
	"odradek/controller"
	"odradek/core/kafka"
	"odradek/core/metadata/record"
	"odradek/core/task"
)

// assignmentTimeout limits the wait for an AssignReplicasToDirs response.
const assignmentTimeout = 5 * time.Second

// addLogDirs adds the online log directories to a registration.
func (m *Manager) addLogDirs(q *kmsg.BrokerRegistrationRequest) {
	if q.LogDirs = rawIDs(m.store.OnlineIDs()); len(m.store.All) > 1 {
		q.Features = append(q.Features, kmsg.BrokerRegistrationRequestFeature{
			Name: controller.LogDirsFeature, MaxSupportedVersion: 1})
	}
}

// addCordons adds the cordoned directories to a heartbeat, if there are any or the registration
// still has some. It relies on shard 0 having applied the broker's dynamic settings.
func (m *Manager) addCordons(q *kmsg.BrokerHeartbeatRequest) {
	cordoned, img := [][16]byte{}, m.metadataLoader.image
	for _, d := range m.store.Dirs {
		if d.IsCordoned() && d.Failed() == nil {
			cordoned = append(cordoned, d.ID)
		}
	}
	b := img.Broker(m.Node.NodeID)
	if controller.TracksCordons(img) && (len(cordoned) > 0 || b != nil && len(b.CordonedLogDirs) > 0) {
		q.Version, q.CordonedLogDirs = 2, cordoned
	}
}

func rawIDs(ids []record.UUID) (raw [][16]byte) {
	for _, id := range ids {
		raw = append(raw, id)
	}
	return raw
}

// AssignReplicasToDirs sends q to the active controller and returns the top-level error code. The
// result for each partition appears in the metadata.
func (m *Manager) AssignReplicasToDirs(t *task.Task,
	q *kmsg.AssignReplicasToDirsRequest) kafka.ErrorCode {
	var response kmsg.Response
	m.shards.On(t, 0, "AssignReplicasToDirs", func(t *task.Task, first *Manager) {
		if first.quorum == nil {
			response = first.handleLocally(t, authorize.Self(), q)
		} else {
			response = first.callController(t, directoriesChannel, q, t.Now().Plus(assignmentTimeout))
		}
	})
	if r, ok := response.(*kmsg.AssignReplicasToDirsResponse); ok {
		return kafka.ErrorCode(r.ErrorCode)
	}
	return kafka.ErrRequestTimedOut
}
