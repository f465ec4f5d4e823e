package console

import (
	"errors"
	"slices"
	"sync"

	"github.com/twmb/franz-go/pkg/kerr"

	"odradek/client/admin"
	"odradek/cmd/odradek/internal/console/web"
	"odradek/core/acl"
	"odradek/core/kafka"
)

func listUsers(r *web.Request) error {
	users, err := admin.ListUsers(r.Context(), anyBroker{r})
	if err != nil {
		return err
	}
	users = web.Search(r, users, func(u admin.User) string { return u.Name })
	return r.Render(web.Page{Template: "users.html", Title: "Users", Data: web.Paginate(r, users)})
}

// userPage describes a principal, which can have ACLs and quotas without SCRAM credentials.
type userPage struct {
	admin.User
	Super, NoAuthorizer       bool
	ACLs                      web.List[acl.Entry]
	Quotas                    quotaTable
	UserErr, ACLErr, QuotaErr error
}

func showUser(r *web.Request) error {
	name := r.Name("user")
	var page userPage
	principal := kafka.User(name).String()
	if name == "" || len(principal) > nameBytesMax {
		return web.NotFound("No user can have this name.")
	}
	var all sync.WaitGroup
	all.Go(func() { page.User, page.UserErr = findUser(r, name) })
	all.Go(func() { page.Quotas, page.QuotaErr = userQuotas(r, name) })
	all.Go(func() {
		settings, _ := authorizerSettings(r)
		page.Super = slices.Contains(settings.SuperUsers, principal)
	})
	var entries []acl.Entry
	for _, p := range slices.Compact([]string{principal, acl.EveryUser}) {
		found, err := admin.ListACLs(r.Context(), anyBroker{r}, &p)
		if entries = append(entries, found...); err != nil {
			page.ACLErr, page.NoAuthorizer = err, errors.Is(err, kerr.SecurityDisabled)
		}
	}
	if all.Wait(); page.UserErr != nil && page.ACLErr != nil && page.QuotaErr != nil {
		return page.UserErr
	}
	page.ACLs = web.Paginate(r, entries)
	return r.Render(web.Page{Template: "user.html", Title: name, Data: page, Assets: securityAssets})
}

// findUser returns a user, who has no credentials if the name is unknown.
func findUser(r *web.Request, name string) (admin.User, error) {
	users, err := admin.ListUsers(r.Context(), anyBroker{r}, name)
	if len(users) == 0 {
		return admin.User{Name: name}, err
	}
	return users[0], nil
}
