package herder

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"odradek/client/gateway"
)

const (
	// rebalanceTimeout is longer than Herder.step can block, so that a busy worker still rejoins in
	// time.
	rebalanceTimeout     = time.Minute
	heartbeatsPerSession = 20
	// A worker exits if its instance ID is fenced more than reclaimsMax times in a row, at intervals
	// of at most reclaimSessions session timeouts.
	reclaimsMax      = 3
	reclaimSessions  = 3
	probesPerSession = 3
)

// group is a worker's membership. Each member's assignment is the list of all members. All releases
// send the same messages, so a worker cannot reject one that is too old.
type group struct {
	name       string
	member     gateway.Member // nil if Config.Only is set
	generation gateway.Generation
	leader     bool
	members    []member
	rejoins    int       // sent as join metadata; incrementing it forces a rebalance
	contact    time.Time // when the coordinator last responded
	reclaims   int
	fencedAt   time.Time
	// isolated is set while the coordinator is unreachable and probe has therefore stopped the tasks.
	isolated bool
}

func (g *group) has(memberID string) bool {
	return slices.ContainsFunc(g.members, func(m member) bool { return m.ID == memberID })
}

func (g *group) stable() bool {
	return g.member == nil || g.member.Status() == gateway.Stable && g.has(g.generation.MemberID)
}

func (h *Herder) newMember() (err error) {
	if h.group.name = h.config.Group; h.config.Only != "" {
		id := h.config.WorkerID
		h.group.members, h.group.generation.MemberID = []member{{id, id}}, id
		h.group.leader, h.group.contact = true, h.gateway.Now()
		return nil
	}
	h.group.member, err = h.gateway.NewMember(gateway.MemberConfig{
		Group: h.group.name, InstanceID: h.config.WorkerID,
		ProtocolType: "odradek-connect", Protocol: "v1",
		SessionTimeout: h.config.SessionTimeout, RebalanceTimeout: rebalanceTimeout,
		HeartbeatInterval: h.config.SessionTimeout / heartbeatsPerSession,
		Assign: func(joined []gateway.MemberMetadata) ([][]byte, error) {
			members := make([]member, len(joined))
			for i, m := range joined {
				members[i] = member{Worker: m.InstanceID, ID: m.MemberID}
			}
			return slices.Repeat([][]byte{encode(members)}, len(members)), nil
		},
	})
	return err
}

// mayReclaimID counts a FENCED_INSTANCE_ID error, and reports whether the worker may rejoin with
// the same instance ID. One error does not prove that another process uses the ID: a new
// coordinator may have loaded this worker's previous member ID. If two processes do share the ID,
// they fence each other in turn, and the older one reaches the limit first.
func (h *Herder) mayReclaimID() bool {
	g, now := &h.group, h.gateway.Now()
	if now.Sub(g.fencedAt) > reclaimSessions*h.config.SessionTimeout {
		g.reclaims = 0
	}
	g.reclaims, g.fencedAt = g.reclaims+1, now
	return g.reclaims <= reclaimsMax
}

// join takes part in a rebalance if there is one. Tasks keep running meanwhile.
func (h *Herder) join() error {
	g := &h.group
	if g.stable() {
		return nil
	}
	a, err := g.member.Join(encode(g.rejoins))
	if errors.Is(err, kerr.InconsistentGroupProtocol) {
		return fmt.Errorf("group %q has members that are not Odradek workers: %w", g.name, ErrForeign)
	} else if err != nil {
		return fmt.Errorf("worker %q: %w", h.config.WorkerID, err)
	}
	g.generation, g.leader, g.members = a.Generation, a.Leader, nil
	g.contact, g.isolated, h.view.changed = h.gateway.Now(), false, true
	if json.Unmarshal(a.Data, &g.members) != nil || !g.has(a.Generation.MemberID) {
		g.rejoins++ // a restarted static member got the old list: force a rebalance
		return nil
	}
	h.config.Logger.Info("joined the group", "group", g.name, "generation", a.Generation.ID,
		"workers", len(g.members), "leader", a.Leader)
	return nil
}

// probe contacts the coordinator, and stops all tasks once it has been unreachable for a session
// timeout, because other workers may be running them by then. Member.Status does not reveal an
// unreachable coordinator.
func (h *Herder) probe() error {
	g, session := &h.group, h.config.SessionTimeout
	if g.contact.IsZero() || h.gateway.Now().Sub(g.contact) < session/probesPerSession {
		return nil
	}
	_, err := h.gateway.FetchOffsets(g.name, []gateway.TopicPartition{h.view.statusPartition()})
	if err == nil {
		g.contact, g.isolated = h.gateway.Now(), false
	} else if gateway.Retriable(err) && !g.isolated && h.gateway.Now().Sub(g.contact) > session {
		h.config.Logger.Warn("tasks stop until the group coordinator is reachable; check the "+
			"network and the brokers", "error", err)
		g.isolated = true
		h.stopTasks()
	}
	return err
}
