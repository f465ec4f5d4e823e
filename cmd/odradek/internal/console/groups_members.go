package console

import (
	"cmp"
	"slices"
	"strings"

	"odradek/client/admin"
	"odradek/cmd/odradek/internal/console/web"
)

type membersPage struct {
	groupSubject
	List web.List[admin.Member]
}

func showMembers(r *web.Request, s groupSubject) error {
	members := web.Search(r, s.Group.Members, func(m admin.Member) string {
		instance := *cmp.Or(m.InstanceID, new(""))
		return strings.Join([]string{m.ID, instance, m.ClientID, m.Host, m.Assigned.String()}, " ")
	})
	slices.SortFunc(members, func(a, b admin.Member) int {
		return cmp.Or(cmp.Compare(a.ClientID, b.ClientID), cmp.Compare(a.ID, b.ID))
	})
	return renderGroupPage(r, web.Page{Template: "members.html", Title: s.Group.Name,
		Data: membersPage{s, web.Paginate(r, members)}})
}

// Reconciling reports whether a member has yet to reach its target assignment.
func (membersPage) Reconciling(m admin.Member) bool {
	return m.Target != nil && m.Target.String() != m.Assigned.String()
}
