package kraft

import (
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/controller"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/metadata/config"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
	"odradek/core/task"
)

// A controller-only node replicates the metadata log but does not register as a broker. It sends no
// heartbeats, hosts no partitions and is invisible to clients. It registers as a controller so that
// no feature is upgraded to a level it does not support.

// startControllerOnly joins the quorum and waits until the cluster's metadata is bootstrapped.
func (m *Manager) startControllerOnly(t *task.Task, found *log.Recovered) error {
	for _, known := range found.Logs {
		if known.Partition.Topic != kafka.MetadataTopicID() {
			return fmt.Errorf("the log directory has partitions, such as %s, but the node lacks the "+
				"broker role; add broker to %s and reassign them first", known.Dir, config.ProcessRoles)
		}
	}
	if err := m.joinQuorum(t); err != nil {
		return err
	}
	loader := m.metadataLoader
	for !m.Stopping {
		if _, begun := loader.image.Feature(controller.MetadataVersionFeature); begun {
			if err := controller.CheckFeatures(loader.image.Features()); err != nil {
				return err
			}
			m.Image = image.Empty()
			loader.start()
			loader.awaitApplied(t, loader.image.Provenance().LastOffset)
			m.checkCurrentReleases()
			m.World.Loop.Spawn("await kraft.version", m.awaitDynamicQuorum)
			m.World.Loop.Spawn("register as a controller", m.controllerRegistrationLoop)
			return nil
		}
		_ = m.metadataLog.advanced.Wait(t, t.Now().Plus(retryBackoff), "the first metadata")
	}
	return errors.New("the node was stopped while waiting for an active controller")
}

// awaitDynamicQuorum calls startVoterLoop periodically until the quorum is dynamic. A broker makes
// the same call between heartbeats.
func (m *Manager) awaitDynamicQuorum(t *task.Task) {
	for m.startVoterLoop(); !m.voterLoopStarted && !m.Stopping; m.startVoterLoop() {
		t.Sleep(kafka.Milliseconds(m.Node.Cluster.FetchMs))
	}
}

// controllerRegistrationLoop registers this process whenever the metadata lacks its incarnation ID.
// It keeps checking after a success, because a delayed request from the previous process can
// overwrite the registration. Source: KIP-919.
//
// A former broker also registers with each active controller, once its broker registration is
// inactive. Only then does a controller, unless it is Apache Kafka, record which is newer.
func (m *Manager) controllerRegistrationLoop(t *task.Task) {
	q := m.controllerRegistration()
	replacedIn := kafka.NoLeaderEpoch
	for checked := false; !m.Stopping; t.Sleep(kafka.Milliseconds(m.Node.Cluster.FetchMs)) {
		var err error
		view := controller.ViewOf(m.Context).At(m.metadataLoader.image)
		known := view.Image.Controller(m.Node.NodeID)
		broker := view.Image.Broker(m.Node.NodeID)
		epoch := m.quorum.Epoch()
		registered := known != nil && known.IncarnationID == q.IncarnationID
		replacesBroker := registered && broker != nil && !broker.Active() && replacedIn != epoch
		if !registered || replacesBroker {
			// The next iteration retries after any other failure.
			response := m.callController(t, lifecycleChannel, q, t.Now().Plus(registrationTimeout))
			if r, ok := response.(*kmsg.ControllerRegistrationResponse); ok {
				err = view.TieringRejection(kafka.ErrorCode(r.ErrorCode))
				if replacesBroker && r.ErrorCode == 0 {
					replacedIn = epoch
				}
			}
		} else if !checked {
			checked, err = true, view.CheckTiering()
		}
		if err != nil {
			m.Abort(err)
			return
		}
	}
}

// controllerRegistration builds this node's ControllerRegistration request.
func (m *Manager) controllerRegistration() *kmsg.ControllerRegistrationRequest {
	q := kmsg.NewPtrControllerRegistrationRequest()
	q.ControllerID = int32(m.Node.NodeID)
	q.IncarnationID = controller.RandomUUID(m.World.Random.Fork("incarnation"))
	l := m.Node.Cluster.Controllers
	q.Listeners = []kmsg.ControllerRegistrationRequestListener{{Name: l.Name, Host: l.AdvertisedHost,
		Port: l.AdvertisedPort, SecurityProtocol: int16(l.Protocol)}}
	features := append(Features(), record.Feature{Name: controller.ControllerFeature, Max: 1})
	features = m.withHealing(features)
	for _, f := range m.withTiering(features) {
		q.Features = append(q.Features, kmsg.ControllerRegistrationRequestFeature{Name: f.Name,
			MinSupportedVersion: f.Min, MaxSupportedVersion: f.Max})
	}
	return q
}
