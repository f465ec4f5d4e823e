package console

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"odradek/client/admin"
	"odradek/client/admin/lag"
	"odradek/client/admin/queue"
	"odradek/cmd/odradek/internal/console/web"
)

// groupListPage is a table of groups.
type groupListPage struct {
	Kind groupTerms
	// Topic, if set, restricts the lag to that topic.
	Topic string
	// Count is the number of groups before filtering. If Incomplete is set, some groups may be missing
	// from it.
	Count      int
	Incomplete error
	List       web.List[admin.ListedGroup]
	Rows       []groupRow
	Caveats    caveats
	// Unsupported is set on the list of queues if the cluster does not support share groups.
	Unsupported bool
	// ByLag is set if the list is sorted by lag. Pending then counts the groups that have not been
	// measured yet, and Failed those that could not be. Reused is set if the order can be older than
	// one update.
	ByLag, Reused   bool
	Pending, Failed int
}

type groupRow struct {
	admin.ListedGroup
	figures
	Path    string
	Members int
	Topics  []string
	// MoreTopics is the number of topics omitted from Topics.
	MoreTopics int
	rank       int64
}

var groupOrders = map[string]func(a, b admin.ListedGroup) int{
	"name":  func(a, b admin.ListedGroup) int { return cmp.Compare(a.Name, b.Name) },
	"state": func(a, b admin.ListedGroup) int { return cmp.Compare(a.State, b.State) },
}

func (k groupTerms) list(r *web.Request) error {
	groups, err := listGroups(r)
	groups = slices.DeleteFunc(groups, func(g admin.ListedGroup) bool { return kindOf(g.Type) != k })
	page := &groupListPage{Kind: k, Incomplete: err}
	if k.Queue && len(groups) == 0 && err == nil {
		ctx, cancel := context.WithTimeout(r.Context(), partTimeout)
		defer cancel()
		page.Unsupported = errors.Is(queues(r).CheckSupport(ctx), queue.ErrUnsupported)
	}
	page.fill(r, groups)
	return renderGroupPage(r, web.Page{Template: "list.html", Title: k.Title, Data: page})
}

// listGroups returns the groups of the brokers that respond, and an error if any did not.
func listGroups(r *web.Request) ([]admin.ListedGroup, error) {
	ctx, cancel := context.WithTimeout(r.Context(), partTimeout)
	defer cancel()
	groups, err := admin.ListGroups(ctx, r.Client(), admin.GroupFilter{})
	groups = slices.DeleteFunc(groups, func(g admin.ListedGroup) bool {
		return queue.IsProgressGroup(g.Name)
	})
	// Two brokers can list a group while its coordinator moves.
	groups = slices.CompactFunc(groups, func(a, b admin.ListedGroup) bool { return a.Name == b.Name })
	if failed, ok := errors.AsType[*admin.Error](err); ok {
		err = web.Wrap("list the groups of all brokers", failed.Err)
	}
	return groups, err
}

// fill sets the rows to the page of groups that the URL selects.
func (p *groupListPage) fill(r *web.Request, groups []admin.ListedGroup) {
	p.Count = len(groups)
	state, groupType := r.Field("state"), r.Field("type")
	groups = web.Search(r, groups, func(g admin.ListedGroup) string { return g.Name })
	groups = slices.DeleteFunc(groups, func(g admin.ListedGroup) bool {
		return !hasState(g, state) || groupType != "" && typeName(g.Type, g.Protocol) != groupType
	})
	web.Sort(r, groups, groupOrders)
	if p.ByLag = byLag(r); p.ByLag && r.Live() {
		p.rank(r, groups)
	}
	p.List = web.Paginate(r, groups)
	var names []string
	for _, g := range p.List.Items {
		names = append(names, g.Name)
		p.Rows = append(p.Rows,
			groupRow{ListedGroup: g, Path: web.Path(kindOf(g.Type).Segment, g.Name), Members: -1})
	}
	if r.Live() {
		p.addLag(r, p.measure(r, names))
		// The visible figures are newer than those that selected the page.
		sortByLag(r, p.Rows, func(row groupRow) int64 { return row.rank })
	}
}

// rank sorts the groups of all pages by lag.
func (p *groupListPage) rank(r *web.Request, groups []admin.ListedGroup) {
	if len(groups) <= web.PageSize {
		return // fill sorts the only page
	}
	var names []string
	for _, g := range groups {
		names = append(names, g.Name)
	}
	p.Reused = len(names) > ranksPerUpdate
	lags := web.State[ranking](r.Session).lags(r.Context(), p.Topic, names,
		r.Timeout()/rankTimeDivisor, time.Now, func(chunk []string) (ranks []int64) {
			for _, g := range p.measure(r, chunk).Groups {
				ranks = append(ranks, rankOf(g.Total()))
			}
			return ranks
		})
	for _, name := range names {
		if rank, ok := lags[name]; !ok {
			p.Pending, lags[name] = p.Pending+1, unmeasuredRank
		} else if rank == unmeasuredRank {
			p.Failed++
		}
	}
	sortByLag(r, groups, func(g admin.ListedGroup) int64 { return lags[g.Name] })
}

// hasState applies the state filter, in which Rebalancing stands for all transient states.
func hasState(g admin.ListedGroup, state string) bool {
	return state == "" || g.State == state || state == "Rebalancing" && groupTone(g.State) == "warn"
}

// measure returns the lag that the list shows for the named groups, in the same order.
func (p *groupListPage) measure(r *web.Request, names []string) *lag.Measurement {
	groups := lag.Describe(r.Context(), r.Client(), names...)
	for _, g := range groups {
		g.Partitions = slices.DeleteFunc(g.Partitions, func(partition admin.GroupPartition) bool {
			return admin.IsConnect(g.Protocol) || p.Topic != "" && partition.Topic != p.Topic
		})
	}
	m := lag.Measure(r.Context(), r.Client(), groups...)
	for _, g := range m.Groups { // Measure adds the topics that the members subscribe to
		g.Partitions = slices.DeleteFunc(g.Partitions, func(partition *lag.Partition) bool {
			return p.Topic != "" && partition.Topic != p.Topic
		})
	}
	return m
}

func (p *groupListPage) addLag(r *web.Request, m *lag.Measurement) {
	const topicsMax = 3
	m.AddAges(r.Context())
	p.Caveats = caveatsOf(m)
	for i, g := range m.Groups {
		row, topics := &p.Rows[i], lag.Topics(g.Group)
		row.figures, row.rank = newFigures(g.Total(), time.Now()), rankOf(g.Total())
		row.Topics, row.MoreTopics = topics[:min(len(topics), topicsMax)], max(0, len(topics)-topicsMax)
		if g.Err == nil {
			row.State, row.Members = g.State, len(g.Members)
		}
	}
}
