package shape

import (
	"fmt"

	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/sim/chance"
)

// Traits are what only some runs have, each drawn by a stream of its own: a new one leaves all
// other runs as they were.
type Traits struct {
	// AutoCreatesTopics: topics are made as somebody asks for them.
	AutoCreatesTopics bool
	// UnregistersBrokers: the cluster is told to forget brokers that are there.
	UnregistersBrokers bool
	// CancelsReassignments: partitions are sent elsewhere, and called back on their way.
	CancelsReassignments bool
	// Balances: partitions are spread over the brokers, and taken from one, by a plan.
	Balances bool
	// MovesController: the last node listens elsewhere for the others, from time to time.
	MovesController bool
	// HasRacks: brokers and consumers are in racks, and consumers read nearby.
	HasRacks bool
	// FakeController: who looks for the cluster is told of a program that is none of its nodes.
	FakeController bool
	// Throttles: a client exceeds its quotas; see quotas/flood.go.
	Throttles bool
	// DeletionDisabled: the broker deletes none, as its settings say.
	DeletionDisabled bool
	// AltersBrokerConfigs: settings of all brokers and of one are changed; see
	// admin/broker_configs.go.
	AltersBrokerConfigs bool
	// Secured: there is a listener with SASL. InterBrokerSASL: between nodes, too. See
	// security/setup.go.
	Secured, InterBrokerSASL bool
}

// DrawTraits comes last: it knows how many brokers there are.
func (s *Shape) DrawTraits() {
	has := func(name string, oneIn uint64) bool {
		draw := chance.New(s.Seed, name)
		return draw.OneIn(oneIn)
	}
	several := s.Nodes > 1
	// An examiner does not know whether a request made a topic whose answer was lost.
	s.Traits = Traits{AutoCreatesTopics: has("topics by use", 4) && s.ModelClients == 0,
		UnregistersBrokers:   several && has("forgets", 4),
		CancelsReassignments: several && (has("cancels", 4) || s.Workload == Replication),
		Balances:             several && has("balances", 4),
		MovesController:      s.DynamicQuorum && has("moves", 2),
		HasRacks:             several && !s.RandomSettings && has("racks", 4),
		FakeController:       s.DynamicQuorum && has("misleads", 3),
		Throttles:            s.IsMixed() && s.ModelClients == 0 && has("applies throttles", 16),
		DeletionDisabled:     !several && has("keeps topics", 16),
		AltersBrokerConfigs: !several && !s.MayLoseRecords() && s.ModelClients == 0 &&
			has("defaults", 8)}
	// The model knows no security, and what Kafka has left has users of its own.
	s.Traits.Secured = s.IsMixed() && s.ModelClients == 0 && s.Takeover == 0 && !s.BitRot &&
		has("secured", 6)
	s.Traits.InterBrokerSASL = s.Traits.Secured && several && has("nodes log in", 2)
	if s.Traits.DeletionDisabled {
		s.Settings = append(s.Settings, config.Entry{Name: config.DeleteTopicEnable, Value: "false"})
	}
	if s.Traits.AutoCreatesTopics {
		s.Settings = append(s.Settings, config.Entry{Name: config.AutoCreateTopicsEnable, Value: "true"},
			config.Entry{Name: config.DefaultReplication, Value: fmt.Sprint(s.Nodes)})
	}
	if s.Traits.HasRacks {
		s.Settings = append(s.Settings,
			config.Entry{Name: config.ReplicaSelector, Value: config.RackAwareSelector})
	}
	s.drawRoles()
}

// racks is how many there are.
const racks = 2

// RackOf is the rack of a broker, or of the client with that number.
func RackOf(number int) string { return fmt.Sprint("rack-", number%racks) }

// ConfigSources are the settings of one broker.
func (s *Shape) ConfigSources(id kafka.BrokerID) config.Sources {
	all := s.sources()
	all.Flags = append(all.Flags, s.scrubSettings()...)
	if s.Traits.HasRacks {
		all.Flags = append(all.Flags, config.Entry{Name: config.BrokerRack, Value: RackOf(int(id))})
	}
	return all
}
