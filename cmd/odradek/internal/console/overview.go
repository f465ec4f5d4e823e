package console

import (
	"cmp"
	"html/template"
	"regexp"

	"odradek/client/admin"
	"odradek/client/admin/selfheal"
	"odradek/cmd/odradek/internal/console/web"
)

// The front page and the page of each node show a snapshot of the cluster. Each session has a
// monitor that takes the snapshots, using the same checks as `odradek cluster health`. The monitor
// sends no requests while no page is open. A check that failed or was denied must never appear as
// healthy or as zero.

var overviewAssets = []string{"overview/overview.css"}

// plainAddress matches the addresses that are safe to paste into a shell.
var plainAddress = regexp.MustCompile(`^[\w.:\[\]-]+$`)

// registerOverview adds the overview, the node pages and the backup page.
func registerOverview(router *web.Router) {
	section := newSection(router, "overview", template.FuncMap{
		"describeHealing": selfheal.DescribeState,
	})
	section.Handle("GET /{$}", showOverview)
	section.Handle("GET /nodes/{id}", showNode)
	section.Handle("GET /backup", showBackup)
}

type overviewPage struct {
	*snapshot
	Nodes    []node
	Findings []finding
	// Address is a broker's address for the example commands.
	Address                           string
	BrokersUp, Topics, InternalTopics int
	// LogBytes is the total size of the replicas on the brokers that reported sizes, or -1 if none
	// did. SizedBrokers counts those brokers.
	LogBytes     int64
	SizedBrokers int
}

func showOverview(r *web.Request) error {
	s, err := observe(r)
	if err != nil {
		return err
	}
	page := overviewPage{snapshot: s, Nodes: nodesOf(s), Findings: findingsOf(s.Health), LogBytes: -1}
	internal := admin.ServiceTopics(r.Context(), r.Client(), s.Metadata.Topics)
	for name := range s.Metadata.Topics {
		if internal[name] {
			page.InternalTopics++
		} else {
			page.Topics++
		}
	}
	for _, n := range page.Nodes {
		if n.Broker != nil && n.Broker.Up() {
			page.BrokersUp++
			page.Address = cmp.Or(page.Address, plainAddress.FindString(n.Address))
		}
		if len(n.Disks) > 0 {
			page.SizedBrokers++
			page.LogBytes = max(page.LogBytes, 0) + n.LogBytes
		}
	}
	return r.Render(web.Page{Template: "overview.html", Title: "Overview", Data: page,
		Assets: overviewAssets})
}

// Denied reports whether the user may not describe the cluster.
func (p overviewPage) Denied() bool {
	return p.Probed && p.BrokersUp > 0 && p.Quorum == admin.QuorumProbe{}
}
