package console

import (
	"html/template"
	"strings"

	"odradek/client/admin/impact"
	"odradek/cmd/odradek/internal/console/web"
	"odradek/core/acl"
)

// The section for security has SCRAM users, ACLs and client quotas.
//
// A password is read only from a POST body and never reaches a template, a URL or a log. An ACL
// change is first shown with its predicted effects (package impact). The prediction is advisory:
// the broker makes all authorization decisions.

// securityAssets are the assets of the pages that list ACLs or quotas.
var securityAssets = []string{"security/security.css"}

// registerSecurity adds /users, /acls and /quotas.
func registerSecurity(router *web.Router) {
	section := newSection(router, "security", template.FuncMap{
		"resourceTypes": func() []acl.ResourceType { return resourceTypes },
		"label": func(r acl.ResourceType) string {
			return web.Capitalize(impact.ResourceNoun(r))
		},
		"deleteURL":    func(e acl.Entry) string { return "/acls/delete?" + bindingQuery(e) },
		"principalURL": principalURL,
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

// unlessForced returns the error of a name check, unless the user has insisted on an unusual name.
// It makes the form offer that choice.
func unlessForced(r *web.Request, err error) error {
	if !impact.IsUnusualName(err) {
		return err
	}
	if r.PostForm.Has("force") {
		return nil
	}
	r.Form.Set("unusual", "")
	return err
}
