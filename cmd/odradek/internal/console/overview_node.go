package console

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/client/admin"
	"odradek/cmd/odradek/internal/console/web"
)

// diskWarningPercent is the usage from which a disk needs attention.
const diskWarningPercent = 90

// node is a broker, a controller or both.
type node struct {
	ID                          int32
	Address, Rack, Status, Tone string
	// Broker is nil for a dedicated controller. Voter is nil for a dedicated broker.
	Broker *admin.BrokerHealth
	Voter  *voter
	Disks  []disk
	// LogBytes is the size of the node's replicas, or -1.
	LogBytes int64
}

// voter is a member of the controller quorum.
type voter struct {
	Active, Stale bool
	// Offset is the end offset of the voter's metadata log. Lag is the number of committed records
	// that the voter lacks. Each is -1 if unknown.
	Offset, Lag int64
}

// nodesOf returns the nodes in order of ID, including those that are down.
func nodesOf(s *snapshot) (all []node) {
	for id, b := range s.Brokers {
		all = append(all, brokerNode(id, b, s.Probed))
	}
	if q := s.Quorum.State; q != nil {
		for _, state := range q.CurrentVoters {
			id := state.ReplicaID
			v := &voter{Active: id == q.LeaderID, Stale: slices.Contains(admin.StaleVoters(q), id),
				Offset: state.LogEndOffset, Lag: -1}
			if v.Offset >= 0 {
				v.Lag = max(0, q.HighWatermark-v.Offset)
			}
			if i := slices.IndexFunc(all, func(n node) bool { return n.ID == id }); i >= 0 {
				all[i].Voter = v
			} else if v.Stale {
				all = append(all, node{ID: id, Voter: v, Status: "Not fetching", Tone: "bad"})
			} else {
				all = append(all, node{ID: id, Voter: v, Status: "Up", Tone: "good"})
			}
		}
	}
	slices.SortFunc(all, func(a, b node) int { return cmp.Compare(a.ID, b.ID) })
	return all
}

func brokerNode(id int32, b *admin.BrokerHealth, probed bool) node {
	n := node{ID: id, Broker: b, Status: "Up", Tone: "good", LogBytes: -1}
	switch {
	case !b.Unfenced:
		n.Status, n.Tone = "Down", "bad"
	case b.Unreachable != nil:
		n.Status, n.Tone = "Unreachable", "bad"
	case !probed:
		n.Status, n.Tone = "Checking", ""
	}
	if e := b.Endpoint; e != nil {
		n.Address, n.Rack = net.JoinHostPort(e.Host, fmt.Sprint(e.Port)), *cmp.Or(e.Rack, new(""))
	}
	for _, dir := range b.Dirs {
		n.Disks, n.LogBytes = append(n.Disks, disk{dir}), max(n.LogBytes, 0)+dir.LogBytes
	}
	return n
}

// Roles returns the node's known roles.
func (n node) Roles() string {
	switch {
	case n.Voter == nil:
		return "Broker"
	case n.Broker == nil:
		return "Controller"
	}
	return "Broker, controller"
}

type disk struct{ admin.LogDir }

// Percent returns the usage of the file system, or -1.
func (d disk) Percent() int {
	if d.TotalBytes <= 0 || d.UsableBytes < 0 {
		return -1
	}
	return int(100 * float64(d.TotalBytes-d.UsableBytes) / float64(d.TotalBytes))
}

// Tone returns the CSS class for the disk's state.
func (d disk) Tone() string {
	switch {
	case d.Failed || d.Full():
		return "bad"
	case d.Percent() >= diskWarningPercent:
		return "warn"
	}
	return ""
}

type nodePage struct {
	node
	Probed      bool
	Findings    []finding
	Settings    web.List[configSetting]
	SettingsErr error
	// Slow is set if the settings were not read in time. A live update then adds them.
	Slow bool
}

func showNode(r *web.Request) error {
	s, err := observe(r)
	if err != nil {
		return err
	}
	id, nodes := r.Name("id"), nodesOf(s)
	page := nodePage{Probed: s.Probed, node: node{Status: "Checking"}}
	if i := slices.IndexFunc(nodes, func(n node) bool { return fmt.Sprint(n.ID) == id }); i >= 0 {
		page.node = nodes[i]
		// Report a missing node only after probing, because metadata alone omits dedicated controllers.
	} else if s.Probed {
		return web.NotFound("The cluster has no node %.20q.", id)
	}
	for _, f := range findingsOf(s.Health) {
		if f.Link == web.Path("nodes", id) {
			f.Link = ""
			page.Findings = append(page.Findings, f)
		}
	}
	if s.Probed && page.Broker != nil && page.Broker.Up() {
		timeout := overviewFirstWait
		if r.Live() {
			timeout = probeTimeout
		}
		ctx, cancel := context.WithTimeout(r.Context(), timeout)
		defer cancel()
		all, err := describeSettings(ctx, r.Client(), kmsg.ConfigResourceTypeBroker, id)
		page.Settings = web.Paginate(r, web.Search(r, all, configSetting.SearchText))
		page.SettingsErr, page.Slow = err, ctx.Err() != nil && !r.Live()
	}
	return r.Render(web.Page{Template: "node.html", Title: "Node " + id, Nav: "/", Data: page,
		Assets: overviewAssets})
}
