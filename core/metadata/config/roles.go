package config

import (
	"fmt"
	"slices"
	"strings"

	"odradek/core/kafka"
)

// The process.roles setting and its values.
const (
	ProcessRoles   = "process.roles"
	RoleBroker     = "broker"
	RoleController = "controller"
)

// Roles holds a node's roles. At least one is set.
type Roles struct {
	// A Broker hosts partitions and has client listeners. A Controller has a controller listener and
	// may vote in the quorum. Both replicate the metadata.
	Broker, Controller bool
}

func roleDefinitions() []Definition {
	return []Definition{{Name: ProcessRoles, Type: List, Default: RoleBroker + "," + RoleController,
		check: someOf(RoleBroker, RoleController),
		Doc: "The node's roles. A broker hosts partitions and serves clients; a controller can vote" +
			" in the metadata quorum. A node with only one role must be part of a cluster. A" +
			" broker-only node that uses --join with a static quorum discovers the voters at every" +
			" startup, so give it several addresses."}}
}

// Roles returns the node's roles.
func (l Layers) Roles() Roles {
	value, _, _ := l.BrokerValue(ProcessRoles)
	return Roles{strings.Contains(value, RoleBroker), strings.Contains(value, RoleController)}
}

// checkVoters rejects a voter set that conflicts with the node's roles.
func checkVoters(roles Roles, self kafka.BrokerID, voters []Voter, value string) error {
	votes := slices.ContainsFunc(voters, func(v Voter) bool { return v.ID == self })
	switch {
	case votes && !roles.Controller:
		return invalid(QuorumVoters, value, fmt.Sprintf("node.id %d is listed, but a broker-only node"+
			" cannot be a voter: use another node.id, or add controller to %s", self, ProcessRoles))
	case !votes && roles.Controller && len(voters) > 0:
		return invalid(QuorumVoters, value, fmt.Sprintf("node.id %d is not listed, but every"+
			" controller must be a voter: add it, use a listed node.id, or set %s=broker", self,
			ProcessRoles))
	}
	return nil
}

// remoteControllerListener returns the name and security settings of the controller listener for a
// broker-only node, which connects to it but does not open it.
func (l Layers) remoteControllerListener(own []endpoint) (Listener, error) {
	names := l.controllerNames()
	if len(names) == 0 {
		return Listener{}, invalid(ControllerListenerNames, "", "a broker-only node requires the name"+
			" of the controller listener: set "+ControllerListenerNames+"=CONTROLLER")
	}
	for _, e := range own {
		if slices.Contains(names, e.name) {
			return Listener{}, invalid(Listeners, e.name, "a broker-only node cannot have a controller"+
				" listener: remove it, or add controller to "+ProcessRoles)
		}
	}
	return l.listenerAt(endpoint{name: names[0]})
}
