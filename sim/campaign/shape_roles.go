package campaign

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
	// firstControllerID is the id of the first node that is only a controller.
	firstControllerID = 101
)

// roles are how a run's nodes divide them. The brokers are 1 to shape.nodes in any case.
type roles struct {
	// voters are the nodes that are controllers, in order; nil where there is one node.
	voters []kafka.BrokerID
	// brokersJoin: nodes that are only brokers have no list of voters, and ask one for it.
	brokersJoin bool
}

// drawRoles comes after the traits. It has three voters, or seldom one, of which any number are
// brokers, too.
func (s *shape) drawRoles() {
	draw := chance.New(s.seed, "roles")
	both, all := s.nodes, s.nodes
	if s.nodes > 1 && !s.joins && !s.traits.secured && draw.OneIn(rolesOneIn) {
		both, all, s.roles.brokersJoin = int(draw.Below(4)), 3, draw.OneIn(2)
		if draw.OneIn(8) {
			both, all = 0, 1
		}
		s.strangers = 0 // one expects a controller on every node
	}
	if s.workload == Failover { // links between brokers are cut, and the metadata go on
		both, all, s.strangers = 0, 1, 0
	}
	for i := 0; i < all && s.nodes > 1; i++ {
		id := kafka.BrokerID(1 + i)
		if i >= both {
			id = kafka.BrokerID(firstControllerID + i - both)
		}
		s.roles.voters = append(s.roles.voters, id)
	}
}

// onlyControllers are the voters that are no brokers.
func (r *roles) onlyControllers() []kafka.BrokerID {
	return slices.DeleteFunc(slices.Clone(r.voters),
		func(id kafka.BrokerID) bool { return id < firstControllerID })
}

// tell is for who reads a failure: nothing where every node has both roles.
func (r *roles) tell(brokers int) string {
	if brokers < 2 || len(r.voters) == brokers && len(r.onlyControllers()) == 0 {
		return ""
	}
	return fmt.Sprint("; controllers ", r.voters)
}
