package shape

import (
	"fmt"

	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/sim/chance"
)

// Traits holds a run's optional features. Each has its own random stream, so adding a trait does
// not change the other choices of a seed.
type Traits struct {
	// AutoCreatesTopics enables topic auto-creation.
	AutoCreatesTopics bool
	// UnregistersBrokers makes the admin unregister running brokers. That removes them from the ELR,
	// so LostWrites omits it: the faulty disk could then get the only copy of committed records.
	UnregistersBrokers bool
	// CancelsReassignments makes the admin cancel reassignments in progress.
	CancelsReassignments bool
	// Balances makes the admin balance partitions and drain brokers.
	Balances bool
	// MovesController makes the last node change its controller port occasionally.
	MovesController bool
	// HasRacks assigns racks and enables fetching from followers.
	HasRacks bool
	// FakeController adds a bootstrap address that is not a node.
	FakeController bool
	// Throttles adds a client that exceeds its quotas; see clients/quota_flood.go.
	Throttles bool
	// DeletionDisabled sets delete.topic.enable=false.
	DeletionDisabled bool
	// AltersBrokerConfigs makes the admin change cluster-wide and per-broker settings; see
	// clients/admin_broker_configs.go.
	AltersBrokerConfigs bool
	// Secured adds a SASL listener, and InterBrokerSASL uses SASL between nodes. See
	// requests/security_setup.go.
	Secured, InterBrokerSASL bool
	// Kerberos adds GSSAPI to the SASL listener; see requests/security_kerberos.go.
	Kerberos bool
	// NodeTokens makes InterBrokerSASL use bearer tokens; see requests/security_provider.go.
	NodeTokens bool
}

// DrawTraits chooses the traits and the node roles. It must be called after SetNodes, because they
// depend on the broker count.
func (s *Shape) DrawTraits() {
	has := func(name string, oneIn uint64) bool {
		draw := chance.New(s.Seed, name)
		return draw.OneIn(s.Odds(oneIn))
	}
	several := s.Nodes > 1
	// After a lost response the model cannot know whether a topic was auto-created.
	s.Traits = Traits{AutoCreatesTopics: has("topics by use", 4) && s.ModelClients == 0,
		UnregistersBrokers:   several && has("forgets", 4) && s.Workload != LostWrites,
		CancelsReassignments: several && (has("cancels", 4) || s.Workload == Replication),
		Balances:             several && has("balances", 4),
		MovesController:      s.DynamicQuorum && has("moves", 2),
		HasRacks:             several && !s.RandomSettings && has("racks", 4),
		FakeController:       s.DynamicQuorum && has("misleads", 3),
		Throttles:            s.IsMixed() && s.ModelClients == 0 && has("applies throttles", 16),
		DeletionDisabled:     !several && s.Workload != Disks && has("keeps topics", 16),
		AltersBrokerConfigs: !several && !s.MayLoseRecords() && s.ModelClients == 0 &&
			// not in the Disks workload, whose log directory moves the admin's random values would throttle
			// to a few bytes per second
			s.Workload != Disks && has("defaults", 8)}
	// Runs with a model client are not secured, because sim/model does not cover security. Nor are
	// runs that start from a Kafka log directory, because that directory has its own users.
	s.Traits.Secured = s.IsMixed() && s.ModelClients == 0 && s.Takeover == 0 && !s.BitRot &&
		has("secured", 6)
	s.Traits.InterBrokerSASL = s.Traits.Secured && several && has("nodes log in", 2)
	s.Traits.Kerberos = s.Traits.Secured && has("GSSAPI", 3)
	s.Traits.NodeTokens = s.Traits.InterBrokerSASL && has("nodes log in with tokens", 2)
	if s.Traits.DeletionDisabled {
		s.Settings = append(s.Settings, Entry(config.DeleteTopicEnable, "false"))
	}
	if s.Traits.AutoCreatesTopics {
		s.Settings = append(s.Settings, config.Entry{Name: config.AutoCreateTopicsEnable, Value: "true"},
			config.Entry{Name: config.DefaultReplication, Value: fmt.Sprint(s.Nodes)})
	}
	if s.Traits.HasRacks {
		s.Settings = append(s.Settings, Entry(config.ReplicaSelector, config.RackAwareSelector))
	}
	s.drawRoles()
}

// racks is the number of racks.
const racks = 2

// RackOf returns the rack of the broker or client with that number.
func RackOf(number int) string { return fmt.Sprint("rack-", number%racks) }

// ConfigSources returns the settings of one broker.
func (s *Shape) ConfigSources(id kafka.BrokerID) config.Sources {
	all := s.sources()
	all.Flags = append(all.Flags, s.scrubSettings()...)
	if s.ModelClients > 0 && s.MemoryBytes() > 0 {
		// The tiny memory limit is for buffers. Model clients validate topics of 10,000 partitions.
		all.Flags = append(all.Flags, Entry(config.MetadataMemoryMaxBytes, 1<<30))
	}
	if s.Traits.HasRacks {
		all.Flags = append(all.Flags, config.Entry{Name: config.BrokerRack, Value: RackOf(int(id))})
	}
	if s.Healer != nil && s.Healer.Racks[id] != "" {
		all.Flags = append(all.Flags, config.Entry{Name: config.BrokerRack, Value: s.Healer.Racks[id]})
	}
	return all
}
