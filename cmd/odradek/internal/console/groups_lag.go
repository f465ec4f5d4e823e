package console

import (
	"cmp"
	"fmt"
	"time"

	"odradek/client/admin/lag"
	"odradek/cmd/odradek/internal/console/web"
)

// lagPage is the data of a group's main tab. The lag figures are filled in only by a live update,
// not by the initial page load.
type lagPage struct {
	groupSubject
	Total   figures
	Caveats caveats
	List    web.List[*lag.Partition]
	Rows    []partitionRow
	// LagMax is the highest lag of any partition, and at least 1. It scales the bars.
	LagMax int64
	// Expired counts the offsets that were deleted before the group consumed them.
	Expired int64
	Jobs    jobCounts
}

type partitionRow struct {
	*lag.Partition
	Figures figures
}

var groupPartitionOrders = map[string]func(a, b *lag.Partition) int{
	"topic": func(a, b *lag.Partition) int { return cmp.Compare(a.Topic, b.Topic) },
}

func showLag(r *web.Request, s groupSubject) error {
	if !s.Consumes() {
		return showMembers(r, s)
	}
	page := &lagPage{groupSubject: s, Total: figures{Records: -1, Millis: -1}, LagMax: 1}
	if r.Live() {
		page.measure(r)
	}
	return renderGroupPage(r, web.Page{Template: "lag.html", Title: s.Group.Name, Data: page})
}

func (p *lagPage) measure(r *web.Request) {
	m := lag.Measure(r.Context(), r.Client(), p.Group)
	group := m.Groups[0]
	matching := web.Search(r, group.Partitions, func(partition *lag.Partition) string {
		text := fmt.Sprintf("%s-%d", partition.Topic, partition.Partition)
		if member := partition.Member; member != nil {
			text += " " + member.ClientID
		}
		return text
	})
	web.Sort(r, matching, groupPartitionOrders)
	lagOf := func(partition *lag.Partition) int64 { return partition.Lag }
	sortByLag(r, matching, lagOf)
	m.AddAges(r.Context(), web.Paginate(r, matching).Items...)
	sortByLag(r, matching, lagOf) // AddAges clears a lag that has no records
	p.List = web.Paginate(r, matching)
	now := time.Now()
	p.Total, p.Caveats = newFigures(group.Total(), now), caveatsOf(m)
	for _, partition := range group.Partitions {
		p.LagMax, p.Expired = max(p.LagMax, partition.Lag), p.Expired+partition.Expired()
	}
	for _, partition := range p.List.Items {
		p.Rows = append(p.Rows, partitionRow{partition, newFigures(lag.Sum(partition), now)})
	}
	if p.Kind.Queue {
		p.Jobs = countJobs(r, group)
		p.Expired = max(p.Expired, p.Jobs.Expired) // the leaders also count those that workers passed
	}
}
