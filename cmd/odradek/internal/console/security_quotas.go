package console

import (
	"cmp"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"

	"odradek/client/admin"
	"odradek/cmd/odradek/internal/console/web"
	"odradek/core/quota"
)

// quotaField describes one kind of quota in forms and tables.
type quotaField struct {
	Kind                 quota.Kind
	Label, Unit, Example string
}

var quotaFields = []quotaField{
	{quota.Produce, "Produce", "Bytes per second", "10 MB/s or 512 KiB/s"},
	{quota.Fetch, "Fetch", "Bytes per second", "50 MB/s or 1 GiB/s"},
	{quota.RequestTime, "Request time", "Percentage of one core", "50%"},
	{quota.Mutations, "Mutations", "Partitions created or deleted per second", "5/s"},
	{quota.Connections, "Connections", "New connections per second", "20/s"},
}

// fieldsFor returns the quotas of an IP address, or those of users and client IDs.
func fieldsFor(ip bool) []quotaField {
	return slices.DeleteFunc(slices.Clone(quotaFields), func(f quotaField) bool {
		return (f.Kind == quota.Connections) != ip
	})
}

// Text returns an entity's quota with its unit, or "" if it is unset.
func (f quotaField) Text(q kadm.DescribedClientQuota) string {
	if value := admin.QuotaValue(q, f.Kind); value != 0 {
		return admin.FormatQuota(f.Kind, value, " ")
	}
	return ""
}

type quotaRow struct {
	Entity entity
	Quota  kadm.DescribedClientQuota
	text   string
}

type quotaTable struct {
	web.List[quotaRow]
	Fields []quotaField
}

func listQuotas(r *web.Request) error {
	rows, err := quotaRows(r)
	if err != nil {
		return err
	}
	if kind := r.Field("type"); kind != "" {
		rows = slices.DeleteFunc(rows, func(q quotaRow) bool { return q.Entity.Part(kind) == nil })
	}
	rows = web.Search(r, rows, func(q quotaRow) string { return q.text })
	return r.Render(web.Page{Template: "quotas.html", Title: "Quotas", Assets: securityAssets,
		Data: quotaTable{web.Paginate(r, rows), quotaFields}})
}

// userQuotas returns the first page of the quotas that can apply to a user's clients.
func userQuotas(r *web.Request, name string) (quotaTable, error) {
	rows, err := quotaRows(r)
	rows = slices.DeleteFunc(rows, func(q quotaRow) bool {
		user := q.Entity.Part(quota.User)
		return q.Entity.Part(quota.IP) != nil || user != nil && user.Name != nil && *user.Name != name
	})
	shown := min(len(rows), web.PageSize)
	list := web.List[quotaRow]{Items: rows[:shown], First: 1, Last: shown, Total: len(rows)}
	return quotaTable{list, fieldsFor(false)}, err
}

// quotaRows returns all quotas in order of precedence.
func quotaRows(r *web.Request) (rows []quotaRow, err error) {
	found, err := admin.ListQuotas(r.Context(), anyBroker{r}, nil, false)
	for _, q := range found {
		rows = append(rows, quotaRow{entity(q.Entity), q, entity(q.Entity).String()})
	}
	slices.SortFunc(rows, func(a, b quotaRow) int {
		return cmp.Or(a.Entity.precedence()-b.Entity.precedence(), strings.Compare(a.text, b.text))
	})
	return rows, err
}
