package apprun

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/wire"
	"odradek/sim/apprun/bridge"
)

// ghosts are the expired members of classic groups. Such a group is stored only at the end of a
// rebalance, so a coordinator failover can bring them back. Each rebalance removes them again.
type ghosts struct {
	cluster *bridge.Cluster
	members []groupMember
	// sweeping has the groups for which a removal is scheduled.
	sweeping map[string]bool
}

func trackGhosts(c *bridge.Cluster) *ghosts {
	g := &ghosts{cluster: c, sweeping: map[string]bool{}}
	c.Observe(bridge.Observer{Request: g.observe})
	return g
}

func (g *ghosts) add(m groupMember) {
	if m.api != wire.KeyJoinGroup || slices.Contains(g.members, m) {
		return
	}
	if len(g.members) == membersMax {
		g.members = g.members[1:]
	}
	g.members = append(g.members, m)
}

func (g *ghosts) observe(x *bridge.Exchange) {
	join, ok := x.Request.(*kmsg.JoinGroupRequest)
	if !ok || len(g.members) == 0 || g.sweeping[join.Group] {
		return
	}
	g.sweeping[join.Group] = true
	g.cluster.Go("expire sessions again", func(cl bridge.Client) {
		cl.Task.Sleep(expiryDelay)
		delete(g.sweeping, join.Group)
		_ = cl.Retry(func() error { return g.sweep(cl, join.Group) }) // or else they time out
	})
}

func (g *ghosts) sweep(cl bridge.Client, group string) error {
	request := &kmsg.LeaveGroupRequest{Version: 3, Group: group}
	for _, m := range g.members {
		if m.group == group {
			request.Members = append(request.Members, kmsg.LeaveGroupRequestMember{MemberID: m.id})
		}
	}
	if request.Members == nil {
		return nil
	}
	return leave(cl, group, request)
}
