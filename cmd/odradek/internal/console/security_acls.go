package console

import (
	"cmp"
	"errors"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"

	"odradek/client/admin"
	"odradek/cmd/odradek/internal/console/web"
	"odradek/core/acl"
)

type aclsPage struct {
	ACLs web.List[acl.Entry]
	// Total counts the ACLs before filtering.
	Total int
}

func listACLs(r *web.Request) error {
	entries, err := admin.ListACLs(r.Context(), anyBroker{r}, nil)
	if errors.Is(err, kerr.SecurityDisabled) {
		return noAuthorizer(r)
	} else if err != nil {
		return err
	}
	page := aclsPage{Total: len(entries)}
	filter := acl.Filter{Type: acl.Match, Operation: acl.AnyOperation,
		Resource:   cmp.Or(named(resourceTypes, r.Field("resource")), acl.AnyResource),
		Permission: cmp.Or(named(permissions, r.Field("permission")), acl.AnyPermission)}
	if name := r.Field("name"); name != "" {
		filter.Name = &name
	}
	entries = slices.DeleteFunc(entries, func(e acl.Entry) bool { return !filter.Matches(&e) })
	if r.Field("q") != "" {
		entries = web.Search(r, entries, searchText)
	}
	byPrincipal := func(a, b acl.Entry) int {
		return cmp.Or(strings.Compare(a.Principal, b.Principal), a.Compare(&b))
	}
	slices.SortFunc(entries, byPrincipal)
	web.Sort(r, entries, map[string]func(a, b acl.Entry) int{"principal": byPrincipal,
		"resource": func(a, b acl.Entry) int { return a.Compare(&b) }})
	page.ACLs = web.Paginate(r, entries)
	return r.Render(web.Page{Template: "acls.html", Title: "ACLs", Data: page, Assets: securityAssets})
}

func searchText(e acl.Entry) string {
	if e.Type == acl.Prefixed {
		e.Name += "* prefix"
	}
	return strings.Join([]string{e.Principal, e.Permission.String(), e.Operation.String(),
		e.Resource.String(), e.Name, e.Host}, " ")
}

func noAuthorizer(r *web.Request) error {
	return r.Render(web.Page{Template: "acls_disabled.html", Title: "ACLs", Nav: "/acls"})
}
