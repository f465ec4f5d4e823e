package shape

import (
	"fmt"
	"slices"

	"odradek/core/kafka"
	"odradek/sim/chance"
)

const (
	// One eligible cluster run in rolesOneIn separates the broker and controller roles.
	rolesOneIn = 3
	// FirstControllerID is the ID of the first node that is only a controller.
	FirstControllerID = 101
)

// Roles assigns process roles to nodes. The brokers are always 1 to Shape.Nodes.
type Roles struct {
	// Voters are the controller nodes, in order. It is nil for a single node.
	Voters []kafka.BrokerID
	// BrokersJoin makes broker-only nodes discover the voters instead of being configured with a voter
	// list.
	BrokersJoin bool
}

// drawRoles chooses the voters. In runs with separate roles it selects three voters, or rarely one,
// some of which may also be brokers. It must run after the traits are chosen.
func (s *Shape) drawRoles() {
	draw := chance.New(s.Seed, "roles")
	both, all := s.Nodes, s.Nodes
	if s.Nodes > 1 && !s.DynamicQuorum && !s.Traits.Secured && draw.OneIn(rolesOneIn) {
		both, all, s.Roles.BrokersJoin = int(draw.Below(4)), 3, draw.OneIn(2)
		if draw.OneIn(8) {
			both, all = 0, 1
		}
		s.FakePeers = 0 // a fake peer expects a controller on every node
	}
	if s.Workload == Failover { // a separate controller stays reachable while brokers are partitioned
		both, all, s.FakePeers = 0, 1, 0
	}
	for i := 0; i < all && s.Nodes > 1; i++ {
		id := kafka.BrokerID(1 + i)
		if i >= both {
			id = kafka.BrokerID(FirstControllerID + i - both)
		}
		s.Roles.Voters = append(s.Roles.Voters, id)
	}
}

// OnlyControllers returns the controller-only nodes.
func (r *Roles) OnlyControllers() []kafka.BrokerID {
	return slices.DeleteFunc(slices.Clone(r.Voters),
		func(id kafka.BrokerID) bool { return id < FirstControllerID })
}

// describe describes the roles for a failure report, or returns "" if every node is both broker and
// controller.
func (r *Roles) describe(brokers int) string {
	if brokers < 2 || len(r.Voters) == brokers && len(r.OnlyControllers()) == 0 {
		return ""
	}
	return fmt.Sprint("; controllers ", r.Voters)
}
