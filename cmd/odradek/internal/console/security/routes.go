package security

import (
	"embed"
	"html/template"
	"strings"

	"odradek/cmd/odradek/internal/console/web"
	"odradek/core/acl"
	"odradek/internal/admin/authz"
)

//go:embed *.html *.css *.js
var files embed.FS

// styles are the assets of the pages that list ACLs or quotas.
var styles = []string{"security/security.css"}

// Register adds /users, /acls and /quotas.
func Register(router *web.Router) {
	section := router.Section("security", files, template.FuncMap{
		"resourceTypes": func() []acl.ResourceType { return resourceTypes },
		"label":         func(r acl.ResourceType) string { return web.Capitalize(authz.Noun(r)) },
		"deleteURL":     func(e acl.Entry) string { return "/acls/delete?" + bindingQuery(e) },
		"principalURL":  principalURL,
	})
	section.Handle("GET /users", listUsers)
	section.Handle("GET /users/{user}", showUser)
	section.Handle("POST /users/{user}/delete", deleteUser)
	handleForm(section, "/new/user", newUserForm, createUser)
	handleForm(section, "/users/{user}/password", passwordForm, changePassword)

	section.Handle("GET /acls", listACLs)
	section.Handle("POST /acls/delete", deleteACL)
	handleForm(section, "/new/acl", newACLForm, createACLs)

	section.Handle("GET /quotas", listQuotas)
	section.Handle("POST /quotas/delete", removeQuotas)
	handleForm(section, "/new/quota", newQuotaForm, addQuotas)
	handleForm(section, "/quotas/edit", editQuotaForm, editQuotas)
}

// handleForm registers show for GET and submit for POST on path. show renders the form; its second
// argument is an error to display, and is nil for GET.
func handleForm(section *web.Section, path string, show func(*web.Request, error) error,
	submit web.Handler) {
	section.Handle("GET "+path, func(r *web.Request) error { return show(r, nil) })
	section.Handle("POST "+path, submit)
}

// invalid turns a validation error into a sentence for the user.
func invalid(err error) error { return web.Invalid("%s.", web.Capitalize(err.Error())) }

// principalURL returns the page of a principal, or "" unless it is a single user.
func principalURL(principal string) string {
	if name, ok := strings.CutPrefix(principal, "User:"); ok && name != "" && name != acl.Wildcard {
		return web.Path("users", name)
	}
	return ""
}
