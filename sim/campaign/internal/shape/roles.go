package shape

import (
	"fmt"
	"slices"

	"odradek/core/kafka"
	"odradek/sim/chance"
)

const (
	// rolesOneIn is how many runs of several nodes there are for each in which not every node has both
	// roles, of those that may.
	rolesOneIn = 3
	// FirstControllerID is the id of the first node that is only a controller.
	FirstControllerID = 101
)

// Roles are how a run's nodes divide them. The brokers are 1 to Shape.Nodes in any case.
type Roles struct {
	// Voters are the nodes that are controllers, in order; nil where there is one node.
	Voters []kafka.BrokerID
	// BrokersJoin: nodes that are only brokers have no list of voters, and ask one for it.
	BrokersJoin bool
}

// drawRoles comes after the traits. It has three voters, or seldom one, of which any number are
// brokers, too.
func (s *Shape) drawRoles() {
	draw := chance.New(s.Seed, "roles")
	both, all := s.Nodes, s.Nodes
	if s.Nodes > 1 && !s.DynamicQuorum && !s.Traits.Secured && draw.OneIn(rolesOneIn) {
		both, all, s.Roles.BrokersJoin = int(draw.Below(4)), 3, draw.OneIn(2)
		if draw.OneIn(8) {
			both, all = 0, 1
		}
		s.FakePeers = 0 // one expects a controller on every node
	}
	if s.Workload == Failover { // links between brokers are cut, and the metadata go on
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

// OnlyControllers are the voters that are no brokers.
func (r *Roles) OnlyControllers() []kafka.BrokerID {
	return slices.DeleteFunc(slices.Clone(r.Voters),
		func(id kafka.BrokerID) bool { return id < FirstControllerID })
}

// tell is for who reads a failure: nothing where every node has both roles.
func (r *Roles) tell(brokers int) string {
	if brokers < 2 || len(r.Voters) == brokers && len(r.OnlyControllers()) == 0 {
		return ""
	}
	return fmt.Sprint("; controllers ", r.Voters)
}
