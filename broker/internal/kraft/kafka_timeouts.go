package kraft

import (
	"slices"
	"time"

	"odradek/controller"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/metadata/record"
)

// Apache Kafka nodes heartbeat every 2 s and pause for garbage collection, so they need longer
// timeouts than Odradek nodes. Unless a timeout is configured explicitly, they get these defaults
// from Kafka.
//
// The features that a broker has registered select its timeout, because a new controller needs it
// before the first heartbeat.
const (
	kafkaSessionTimeout = config.SlowSessionMs * time.Millisecond
	kafkaFetchTimeout   = 2 * time.Second
	// fastHeartbeatMax is the longest heartbeat interval that suits the default session timeout.
	fastHeartbeatMax = 750 * time.Millisecond
)

// slowSessionTimeout returns the session timeout of brokers with a long heartbeat interval.
func (m *Manager) slowSessionTimeout() time.Duration {
	if _, set := m.Static.Get(config.BrokerSessionMs); set {
		return kafka.Milliseconds(m.Node.Cluster.SessionMs)
	}
	return kafkaSessionTimeout
}

// quorumFetchTimeout returns the fetch timeout for the current voters.
func (m *Manager) quorumFetchTimeout() time.Duration {
	if _, set := m.Static.Get(config.QuorumFetchTimeout); !set && m.hasKafkaVoter() {
		return kafkaFetchTimeout
	}
	return kafka.Milliseconds(m.Node.Cluster.FetchMs)
}

func (m *Manager) hasKafkaVoter() bool {
	return slices.ContainsFunc(m.quorum.Voters(), func(v record.VoterNode) bool {
		return v.ID != m.Node.NodeID && controller.RunsKafka(m.metadataLoader.image, v.ID)
	})
}
