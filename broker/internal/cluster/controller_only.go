package cluster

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
func (s *Manager) startControllerOnly(t *task.Task, found *log.Recovered) error {
	for _, known := range found.Logs {
		if known.Partition.Topic != kafka.MetadataTopicID() {
			return fmt.Errorf("the log directory has partitions, such as %s, but the node lacks the "+
				"broker role; add broker to %s and reassign them first", known.Dir, config.ProcessRoles)
		}
	}
	if err := s.joinQuorum(t); err != nil {
		return err
	}
	loader := s.metadataLoader
	for !s.Stopping {
		if _, begun := loader.image.Feature(controller.MetadataVersionFeature); begun {
			s.Image = image.Empty()
			loader.start()
			loader.awaitApplied(t, loader.image.Provenance().LastOffset)
			s.World.Loop.Spawn("await kraft.version", s.awaitDynamicQuorum)
			s.World.Loop.Spawn("register as a controller", s.controllerRegistrationLoop)
			return nil
		}
		_ = s.metadataLog.advanced.Wait(t, t.Now().Plus(retryBackoff), "the first metadata")
	}
	return errors.New("the node was stopped while waiting for an active controller")
}

// awaitDynamicQuorum polls startVoterLoop, as a broker does between heartbeats.
func (s *Manager) awaitDynamicQuorum(t *task.Task) {
	for s.startVoterLoop(); !s.voterLoopStarted && !s.Stopping; s.startVoterLoop() {
		t.Sleep(kafka.Milliseconds(s.Node.Cluster.FetchMs))
	}
}

// controllerRegistrationLoop registers this process whenever the metadata lacks its incarnation ID.
// A delayed request from the previous process can overwrite the registration. Source: KIP-919.
func (s *Manager) controllerRegistrationLoop(t *task.Task) {
	q := s.controllerRegistration()
	for ; !s.Stopping; t.Sleep(kafka.Milliseconds(s.Node.Cluster.FetchMs)) {
		known := s.metadataLoader.image.Controller(s.Node.NodeID)
		if known == nil || known.IncarnationID != q.IncarnationID {
			s.callController(t, lifecycleChannel, q, t.Now().Plus(registrationTimeout)) // retried on failure
		}
	}
}

// controllerRegistration builds this node's ControllerRegistration request.
func (s *Manager) controllerRegistration() *kmsg.ControllerRegistrationRequest {
	q := kmsg.NewPtrControllerRegistrationRequest()
	q.ControllerID = int32(s.Node.NodeID)
	q.IncarnationID = controller.RandomUUID(s.World.Random.Fork("incarnation"))
	l := s.Node.Cluster.Controllers
	q.Listeners = []kmsg.ControllerRegistrationRequestListener{{Name: l.Name, Host: l.AdvertisedHost,
		Port: l.AdvertisedPort, SecurityProtocol: int16(l.Protocol)}}
	for _, f := range append(Features(), record.Feature{Name: controller.ControllerFeature, Max: 1}) {
		q.Features = append(q.Features, kmsg.ControllerRegistrationRequestFeature{Name: f.Name,
			MinSupportedVersion: f.Min, MaxSupportedVersion: f.Max})
	}
	return q
}
