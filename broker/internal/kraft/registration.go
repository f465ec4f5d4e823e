package kraft

import (
	"cmp"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/membership"
	"odradek/controller"
	"odradek/controller/ledger"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/metadata/record"
	"odradek/core/protocol/healing"
	"odradek/core/protocol/healing/healingconfig"
	"odradek/core/remote"
	"odradek/core/task"
)

// sendRegistration retries until the active controller has assigned a broker epoch.
func (m *Manager) sendRegistration(t *task.Task, request *kmsg.BrokerRegistrationRequest) error {
	duplicateSince, warned := kafka.Never, false
	for !m.Stopping {
		response, _ := m.callController(t, lifecycleChannel, request,
			t.Now().Plus(registrationTimeout)).(*kmsg.BrokerRegistrationResponse)
		code := kafka.ErrNotController
		if response != nil {
			code = kafka.ErrorCode(response.ErrorCode)
		}
		switch code {
		case kafka.None:
			m.registered = kafka.BrokerEpoch(response.BrokerEpoch)
			return nil
		case kafka.ErrDuplicateBrokerRegistration:
			if duplicateSince == kafka.Never {
				duplicateSince = t.Now()
				m.World.Log.Info("waiting for the session of the previous process with this node ID to expire")
			}
			if !warned && t.Now().Since(duplicateSince) >= 2*m.previousSessionTimeout() {
				warned = true
				m.Notify(m.errDuplicate())
			}
			t.Sleep(retryBackoff)
		case kafka.ErrNotController, kafka.ErrKafkaStorageError:
			t.Sleep(retryBackoff)
		case kafka.ErrUnsupportedVersion:
			return fmt.Errorf("the active controller rejected the broker registration: %w: %w", code,
				m.findUnsupportedFeature(t))
		default:
			view := controller.ViewOf(m.Context).At(m.metadataLoader.image)
			return fmt.Errorf("the active controller rejected the broker registration: %w",
				cmp.Or(view.TieringRejection(code), error(code)))
		}
	}
	return errors.New("the node was stopped while waiting for an active controller")
}

// findUnsupportedFeature explains an UNSUPPORTED_VERSION response, which names no feature. The node
// replicates the metadata log even without a registration, so it waits for the level to arrive.
func (m *Manager) findUnsupportedFeature(t *task.Task) error {
	for until := t.Now().Plus(featureLevelsTimeout); !m.Stopping && t.Now() < until; {
		if err := controller.CheckFeatures(m.metadataLoader.image.Features()); err != nil {
			return err
		}
		t.Sleep(retryBackoff)
	}
	supported := ""
	for _, f := range Features() {
		supported += fmt.Sprintf(", %s %d to %d", f.Name, f.Min, f.Max)
	}
	return fmt.Errorf("the cluster has a feature level that this node lacks; compare `odradek "+
		"features describe` with the supported levels (%s), and run a newer Odradek or Apache Kafka on "+
		"this node", supported[2:])
}

// previousSessionTimeout estimates how long the session of this node's previous process lasts.
func (m *Manager) previousSessionTimeout() time.Duration {
	if m.hasKafkaVoter() || controller.RunsKafka(m.metadataLoader.image, m.Node.NodeID) ||
		m.hasSlowHeartbeats() {
		return m.slowSessionTimeout()
	}
	return kafka.Milliseconds(m.Node.Cluster.SessionMs)
}

func (m *Manager) hasSlowHeartbeats() bool {
	return kafka.Milliseconds(m.Node.Cluster.HeartbeatMs) > fastHeartbeatMax
}

// errDuplicate explains a persistent DUPLICATE_BROKER_REGISTRATION.
func (m *Manager) errDuplicate() error {
	if m.store.HasPartitions() {
		return fmt.Errorf("node.id %d still has a session at the controller; keep the log directory, "+
			"stop any other process with this ID, and wait for the controller's %s", m.Node.NodeID,
			config.BrokerSessionMs)
	}
	return fmt.Errorf("node.id %d is in use by a running node; set a unique node.id and use an "+
		"empty log directory", m.Node.NodeID)
}

const (
	registrationTimeout  = 2 * time.Second
	featureLevelsTimeout = 10 * time.Second
	retryBackoff         = 50 * time.Millisecond
)

// registration builds this node's BrokerRegistration request.
func (m *Manager) registration(listeners []config.Listener) *kmsg.BrokerRegistrationRequest {
	q := kmsg.NewPtrBrokerRegistrationRequest()
	q.Version, q.BrokerID, q.ClusterID = 4, int32(m.Node.NodeID), m.ClusterID
	random := m.World.Random.Fork("incarnation")
	q.IncarnationID = controller.RandomUUID(random)
	for _, l := range listeners {
		item := kmsg.NewBrokerRegistrationRequestListener()
		item.Name, item.Host, item.Port = l.Name, l.AdvertisedHost, l.AdvertisedPort
		item.SecurityProtocol = int16(l.Protocol)
		q.Listeners = append(q.Listeners, item)
	}
	features := append(Features(), record.Feature{Name: controller.RecoveryFeature, Max: 1})
	features = m.withHealing(features)
	if m.Node.FlushDurable {
		features = append(features, record.Feature{Name: controller.DurableFeature, Max: 1})
	}
	if m.hasSlowHeartbeats() {
		features = append(features, record.Feature{Name: controller.SlowHeartbeatFeature, Max: 1})
	}
	for _, f := range m.withMemoryLimit(m.withTiering(features)) {
		item := kmsg.NewBrokerRegistrationRequestFeature()
		item.Name, item.MinSupportedVersion, item.MaxSupportedVersion = f.Name, f.Min, f.Max
		q.Features = append(q.Features, item)
	}
	q.Rack = m.Node.Rack
	m.addLogDirs(q)
	return q
}

// withTiering appends the feature of a node that has an object store.
func (m *Manager) withTiering(features []record.Feature) []record.Feature {
	if !m.Node.Remote.Enabled {
		return features
	}
	return append(features, record.Feature{Name: controller.TieringFeature, Max: remote.FeatureLevel})
}

// withHealing adds the features that describe this node to the healer.
func (m *Manager) withHealing(features []record.Feature) []record.Feature {
	features = append(features, record.Feature{Name: healing.Feature, Max: healing.GrowthLevel})
	mode, _ := m.Static.Get(healingconfig.Mode)
	if mode == healingconfig.Off || mode == healingconfig.Plan {
		features = append(features, record.Feature{Name: ledger.NoMovesFeature, Max: 1})
	}
	return features
}

// Features returns the feature ranges that a cluster node supports.
func Features() []record.Feature {
	return append(controller.ClusterFeatures(),
		record.Feature{Name: membership.KRaftVersionFeature, Max: membership.KRaftVersion})
}

// awaitRegistration waits until the loaded metadata contains this process's registration. A broker
// epoch is the offset of its registration record. If the loader has passed that offset and the
// registration is absent, the broker has since been unregistered.
func (m *Manager) awaitRegistration(t *task.Task) error {
	for m.brokerEpochIn(m.metadataLoader) != m.registered {
		if m.Stopping {
			return errors.New("the node was stopped during startup")
		}
		if m.metadataLoader.image.Provenance().LastOffset >= kafka.Offset(m.registered) {
			return ErrUnregistered
		}
		_ = m.metadataLog.advanced.Wait(t, t.Now().Plus(retryBackoff), "the node's registration")
	}
	return nil
}

func (m *Manager) brokerEpochIn(l *metadataLoader) kafka.BrokerEpoch {
	if b := l.image.Broker(m.Node.NodeID); b != nil {
		return b.Epoch
	}
	return -1
}
