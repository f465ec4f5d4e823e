package stage

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// Selection is a set of machines. It may include clients that are declared later.
type Selection func(*Machine) bool

// Select resolves targets. A role, such as the leader of a partition, stands for the node that has
// it now, and it is an error if none does.
func (s *Stage) Select(targets ...string) (Selection, error) {
	var names []string
	for _, target := range targets {
		name, err := s.Resolve(target)
		if err != nil {
			return nil, err
		}
		names = append(names, name)
	}
	return func(m *Machine) bool { return slices.ContainsFunc(names, m.belongsTo) }, nil
}

func (m *Machine) belongsTo(name string) bool {
	switch name {
	case "all":
		return m.Name() != Admin
	case "nodes":
		return m.Server != nil
	case "brokers":
		return m.Broker
	case "controllers":
		return m.Voter
	case "clients":
		return m.IsClient()
	}
	return name == m.Name() || name == m.Rack
}

// List returns the machines that a selection has now.
func (s *Stage) List(selected Selection) []*Machine {
	return slices.DeleteFunc(slices.Clone(s.Machines), func(m *Machine) bool { return !selected(m) })
}

// Machine returns the machine of a name, or nil.
func (s *Stage) Machine(name string) *Machine {
	for _, m := range s.Machines {
		if m.Name() == name {
			return m
		}
	}
	return nil
}

// Let gives a node another name.
func (s *Stage) Let(alias, name string) { s.aliases[alias] = s.Machine(name) }

// Aliases returns the node that each name from Let stands for.
func (s *Stage) Aliases() map[string]string {
	names := map[string]string{}
	for _, alias := range slices.Sorted(maps.Keys(s.aliases)) {
		names[alias] = s.aliases[alias].Name()
	}
	return names
}

// Resolve returns the name of the node that has a role or an alias. Other targets stay as they are.
func (s *Stage) Resolve(target string) (string, error) {
	name := target
	switch role, subject, isRole := strings.Cut(target, ":"); {
	case isRole:
		name = s.holder(role, subject)
	case target == "controller":
		name = s.Observer.Quorum().Leader
	case target == "standby":
		name = s.standby()
	case s.aliases[target] != nil:
		name = s.aliases[target].Name()
	}
	if name == "" {
		return "", fmt.Errorf("there is no %s now", target)
	}
	return name, nil
}

func (s *Stage) holder(role, subject string) string {
	switch role {
	case "coordinator":
		group, _ := s.Observer.Group(subject)
		return group.Coordinator
	case "transaction-coordinator":
		transaction, _ := s.Observer.Transaction(subject)
		return transaction.Coordinator
	}
	partition, _ := s.Observer.Partition(subject, 0)
	if role == "leader" {
		return partition.Leader
	}
	for _, replica := range partition.Replicas {
		if replica.Node != partition.Leader && s.Machine(replica.Node).Up() {
			return replica.Node
		}
	}
	return ""
}

// standby returns the first running voter that is not the active controller.
func (s *Stage) standby() string {
	active := s.Observer.Quorum().Leader
	for _, m := range s.Nodes() {
		if m.Voter && m.Up() && m.Name() != active {
			return m.Name()
		}
	}
	return ""
}
