package campaign

import (
	"fmt"

	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/task"
	"odradek/sim/chance"
)

// traits are what only some runs have, each drawn by a stream of its own: a new one leaves all
// other runs as they were.
type traits struct {
	// makesByUse: topics are made as somebody asks for them.
	makesByUse bool
	// forgetsBrokers: the cluster is told to forget brokers that are there.
	forgetsBrokers bool
	// cancelsMoves: partitions are sent elsewhere, and called back on their way.
	cancelsMoves bool
	// balances: partitions are spread over the brokers, and taken from one, by a plan.
	balances bool
	// movesController: the last node listens elsewhere for the others, from time to time.
	movesController bool
	// hasRacks: brokers and consumers are in racks, and consumers read nearby.
	hasRacks bool
	// misleads: who looks for the cluster is told of a program that is none of its nodes.
	misleads bool
	// throttles: a client exceeds its quotas; see greedy.go.
	throttles bool
	// keepsTopics: the broker deletes none, as its settings say.
	keepsTopics bool
	// changesDefaults: settings of all brokers and of one are changed; see defaults.go.
	changesDefaults bool
	// secured: there is a listener with SASL. nodesLogIn: between nodes, too. See secured.go.
	secured, nodesLogIn bool
}

// traitsEvery is how many operations of an admin there are for each that its traits bring.
const traitsEvery = 10

// drawTraits comes last: it knows how many brokers there are.
func (s *shape) drawTraits() {
	has := func(name string, oneIn uint64) bool {
		draw := chance.New(s.seed, name)
		return draw.OneIn(oneIn)
	}
	several := s.nodes > 1
	// An examiner does not know whether a request made a topic whose answer was lost.
	s.traits = traits{makesByUse: has("topics by use", 4) && s.examiners == 0,
		forgetsBrokers:  several && has("forgets", 4),
		cancelsMoves:    several && (has("cancels", 4) || s.workload == Replication),
		balances:        several && has("balances", 4),
		movesController: s.joins && has("moves", 2),
		hasRacks:        several && !s.anySettings && has("racks", 4),
		misleads:        s.joins && has("misleads", 3),
		throttles:       s.mixed() && s.examiners == 0 && has("applies throttles", 16),
		keepsTopics:     !several && has("keeps topics", 16),
		changesDefaults: !several && !s.forgets() && s.examiners == 0 && has("defaults", 8)}
	// The model knows no security, and what Kafka has left has users of its own.
	s.traits.secured = s.mixed() && s.examiners == 0 && s.takeover == 0 && !s.bitRot &&
		has("secured", 6)
	s.traits.nodesLogIn = s.traits.secured && several && has("nodes log in", 2)
	if s.traits.keepsTopics {
		s.settings = append(s.settings, config.Entry{Name: config.DeleteTopicEnable, Value: "false"})
	}
	if s.traits.makesByUse {
		s.settings = append(s.settings, config.Entry{Name: config.AutoCreateTopicsEnable, Value: "true"},
			config.Entry{Name: config.DefaultReplication, Value: fmt.Sprint(s.nodes)})
	}
	if s.traits.hasRacks {
		s.settings = append(s.settings,
			config.Entry{Name: config.ReplicaSelector, Value: config.RackAwareSelector})
	}
	s.drawRoles()
}

// racks is how many there are.
const racks = 2

// rackOf is the rack of a broker, or of the client with that number.
func rackOf(number int) string { return fmt.Sprint("rack-", number%racks) }

// ownSources are the settings of one broker.
func (s *shape) ownSources(id kafka.BrokerID) config.Sources {
	all := s.sources()
	all.Flags = append(all.Flags, s.scrubSettings()...)
	if s.traits.secured {
		all.Flags = append(all.Flags, s.securedSettings()...)
	}
	if s.traits.hasRacks {
		all.Flags = append(all.Flags, config.Entry{Name: config.BrokerRack, Value: rackOf(int(id))})
	}
	return all
}

// stepOfTraits does what the run's traits bring, now and then; it reports whether it did.
func (d *admin) stepOfTraits(t *task.Task, op *chance.Stream) bool {
	draw := op.Fork("traits")
	if !draw.OneIn(traitsEvery) {
		return false
	}
	has := d.run.shape.traits
	var jobs []func(*task.Task, *chance.Stream)
	for _, one := range []struct {
		has bool
		job func(*task.Task, *chance.Stream)
	}{{has.makesByUse, d.useTopic}, {has.forgetsBrokers, d.forgetBroker},
		{has.cancelsMoves, d.cancelMove}, {has.balances, d.balance},
		{has.changesDefaults, d.changeDefault}} {
		if one.has {
			jobs = append(jobs, one.job)
		}
	}
	if len(jobs) == 0 {
		return false
	}
	jobs[draw.Below(uint64(len(jobs)))](t, &draw)
	return true
}
