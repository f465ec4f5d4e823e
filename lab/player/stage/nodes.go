package stage

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"odradek/core/env"
	"odradek/core/journal"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/task"
	"odradek/lab/scenario"
	"odradek/sim/chance"
	"odradek/sim/server"
)

const (
	startupTimeout = 5 * time.Minute
	// journalFileBytes admits the largest record of a scenario, which may take half of a file.
	journalFileBytes = 5 << 20
	// phaseMax is a multiple of the usual periods of heartbeats and fetches.
	phaseMax = 2 * time.Second
	// workerTime is the duration of a computation on a worker thread.
	workerTime = 100 * time.Microsecond
)

// Boot adds the nodes, and runs until they form a cluster. It then idles for a time that the seed
// chooses, so that seeds differ in where a fault falls between two heartbeats.
func (s *Stage) Boot(scope *scenario.Scope) error {
	s.Cluster.OnHalt(s.noteHalt)
	s.Cluster.AddHaltCause(s.explainsHalt)
	for _, node := range scope.Nodes {
		if err := s.addNode(node, scope); err != nil {
			return err
		}
	}
	if err := s.awaitCluster(); err != nil {
		return err
	}
	phase := chance.New(s.config.Seed, "phase")
	err := s.Sleep(phase.Between(0, phaseMax))
	s.startedAt = s.Now()
	return err
}

func (s *Stage) addNode(node scenario.Node, scope *scenario.Scope) error {
	m := &Machine{Rack: node.Rack, Broker: node.Broker, Voter: node.Voter}
	settings := scope.BrokerSettings()
	if node.Rack != "" {
		settings = append(settings, config.Entry{Name: "broker.rack", Value: node.Rack})
	}
	var voters []kafka.BrokerID
	for _, other := range scope.Nodes {
		if other.Voter && len(scope.Nodes) > 1 {
			voters = append(voters, kafka.BrokerID(other.ID))
		}
	}
	added, err := s.Observer.Add(s.Cluster, server.Config{
		ID: kafka.BrokerID(node.ID), Cluster: voters, OnlyController: !node.Broker, Shards: 1,
		HostName: func(id kafka.BrokerID) string { return scope.Nodes[id-1].Name },
		Settings: config.Sources{Flags: settings, FlagPrefix: "setting "},
		Journal:  journal.Options{FileBytes: journalFileBytes, FilesMax: 4},
		Boots:    func(w *env.World) { s.adapt(m, w) },
	})
	if err != nil {
		return err
	}
	m.Server = added
	m.Node = added.Node
	m.KeepDown()
	m.Disk().FixLatency(workerTime)
	s.Machines = append(s.Machines, m)
	return nil
}

func (s *Stage) awaitCluster() error {
	halted := func(m *Machine) bool { return m.LastWord() != nil }
	ready, err := s.Await(startupTimeout, func() bool {
		return s.Cluster.Ready() || slices.ContainsFunc(s.Machines, halted)
	})
	if i := slices.IndexFunc(s.Machines, halted); i >= 0 {
		return fmt.Errorf("%s does not start: %w", s.Machines[i].Name(), s.Machines[i].LastWord())
	}
	if err == nil && !ready {
		return errors.New("the nodes do not form a cluster; check the settings")
	}
	return err
}

// Nodes returns the brokers and the controllers. The caller must not modify the slice.
func (s *Stage) Nodes() []*Machine {
	if i := slices.IndexFunc(s.Machines, func(m *Machine) bool { return m.Server == nil }); i >= 0 {
		return s.Machines[:i]
	}
	return s.Machines
}

// adapt prepares the environment of a node's new process.
func (s *Stage) adapt(m *Machine, w *env.World) {
	m.AfterTurn(0, s.Changed)
	w.Variant = s.rules
	w.OnWorker = func(t *task.Task, work func()) {
		t.Sleep(workerTime)
		work()
	}
}
