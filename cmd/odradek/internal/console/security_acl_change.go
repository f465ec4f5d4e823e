package console

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/client/admin"
	"odradek/client/admin/impact"
	"odradek/cmd/odradek/internal/console/web"
	"odradek/core/acl"
	"odradek/core/base/units"
	"odradek/core/kafka"
)

// aclReview is the page that confirms an ACL change.
type aclReview struct {
	impact.ACLImpact
	Entries []acl.Entry
	// Existing counts the requested ACLs that already exist.
	Existing int
	Deleting bool
	Cancel   string
}

// accepted reports whether the user has confirmed the change and any risk of a lockout.
func (v aclReview) accepted(r *web.Request) bool {
	return r.PostForm.Has("confirm") && (v.Lockout == "" || r.PostForm.Has("lockout"))
}

func (v aclReview) render(r *web.Request, title string) error {
	r.PostForm.Del("confirm")
	r.PostForm.Del("lockout")
	return web.ConfirmWith(web.Page{Template: "acl_review.html", Title: title, Nav: "/acls", Data: v,
		Assets: securityAssets})
}

func newACLForm(r *web.Request, err error) error {
	if err == nil {
		_, err = admin.ListACLs(r.Context(), anyBroker{r}, new(acl.EveryUser))
	}
	if errors.Is(err, kerr.SecurityDisabled) {
		return noAuthorizer(r)
	}
	return r.Render(web.Page{Template: "acl_new.html", Title: "Add ACLs", Nav: "/acls",
		Data: readACLForm(r.Form), Err: err,
		Assets: []string{"security/acl_new.js", "security/security.css"}})
}

func createACLs(r *web.Request) error {
	requested, err := readACLForm(r.Form).entries()
	if err == nil {
		err = unlessForced(r, impact.CheckACLsIn(r.Context(), r.Client(), requested))
	}
	if err != nil {
		return newACLForm(r, invalid(err))
	}
	p, err := readPolicy(r)
	if err != nil {
		return newACLForm(r, err)
	}
	next := "/acls?q=" + url.QueryEscape(requested[0].Principal)
	if mentions(p, requested[0].Principal)+len(requested) > web.PageSize {
		// Narrow the search by resource name, so that the new ACLs appear on the first page.
		next += url.QueryEscape(" " + requested[0].Name)
	}
	entries := slices.DeleteFunc(slices.Clone(requested), func(e acl.Entry) bool {
		return slices.Contains(p.Entries, e)
	})
	r.Audit().Object = requested[0].Principal
	for _, e := range entries {
		r.Audit().Note("%s", e)
	}
	if len(entries) == 0 {
		r.Audit().Unchanged = true
		return r.Done(next, "These ACLs already exist. Nothing was changed.")
	}
	count := units.Plural(int64(len(entries)), "ACL")
	v := aclReview{ACLImpact: p.Adding(entries), Entries: entries,
		Existing: len(requested) - len(entries), Cancel: "/new/acl?" + r.PostForm.Encode()}
	if !v.accepted(r) {
		return v.render(r, "Add "+count+"?")
	}
	results, err := admin.CreateACLs(r.Context(), anyBroker{r}, entries)
	if err != nil {
		return err
	}
	if failed := slices.DeleteFunc(results, func(e error) bool { return e == nil }); len(failed) > 0 {
		r.Audit().Partial = len(failed) < len(entries)
		explained := web.Explain(failed[0])
		explained.Message += fmt.Sprintf(" %d of %s failed.", len(failed), count)
		return newACLForm(r, explained)
	}
	return r.Done(next, "Added %s.%s", count, awaitACLs(r, entries, true))
}

func deleteACL(r *web.Request) error {
	e, ok := readBinding(r.Form)
	if !ok {
		return web.Invalid("The request does not identify exactly one ACL.")
	}
	r.Audit().Note("%s", e)
	p, err := readPolicy(r)
	if err != nil {
		return err
	}
	if !slices.Contains(p.Entries, e) {
		return web.NotFound("This ACL does not exist. It may already have been deleted.")
	}
	v := aclReview{ACLImpact: p.Deleting(e), Entries: []acl.Entry{e}, Deleting: true,
		Cancel: origin(r, "/acls")}
	if !v.accepted(r) {
		return v.render(r, "Delete this ACL?")
	}
	results, err := admin.DeleteACLs(r.Context(), anyBroker{r}, v.Entries)
	if err = cmp.Or(err, cmp.Or(results...)); err != nil && !errors.Is(err, admin.ErrUnknownACL) {
		return err
	}
	return r.Done(v.Cancel, "Deleted the ACL.%s", awaitACLs(r, v.Entries, false))
}

// origin returns the URL of the page from which the form was posted, including its filters. That is
// a user's page if the form has from-user. Otherwise the path is the list argument, such as
// "/acls".
func origin(r *web.Request, list string) string {
	if user := r.PostForm.Get("from-user"); user != "" {
		list = web.Path("users", user)
	}
	if query, err := url.ParseQuery(r.PostForm.Get("from-query")); err == nil && len(query) > 0 {
		return list + "?" + query.Encode()
	}
	return list
}

func readPolicy(r *web.Request) (p impact.ACLPolicy, err error) {
	if p.Entries, err = admin.ListACLs(r.Context(), anyBroker{r}, nil); err != nil {
		return p, err
	}
	if r.Session.User != "" {
		p.Self = kafka.User(r.Session.User).String()
	}
	p.Settings, p.Reported = authorizerSettings(r)
	return p, nil
}

// mentions returns the number of ACLs that a search for a principal finds.
func mentions(p impact.ACLPolicy, principal string) (count int) {
	for _, e := range p.Entries {
		if strings.HasPrefix(e.Principal, principal) {
			count++
		}
	}
	return count
}

func authorizerSettings(r *web.Request) (settings acl.Settings, reported bool) {
	brokers := admin.RegisteredBrokers(r.Context(), anyBroker{r}).NodeIDs()
	return impact.ReadAuthorizerSettings(r.Client(), brokers, r.Timeout()/2)
}

// awaitACLs waits until every broker lists all of the entries or, if present is false, none of
// them. The entries must have the same principal.
func awaitACLs(r *web.Request, entries []acl.Entry, present bool) (note string) {
	return awaitBrokers(r, func(ctx context.Context, broker kmsg.Requestor) (bool, error) {
		found, err := admin.ListACLs(ctx, broker, &entries[0].Principal)
		return !slices.ContainsFunc(entries, func(e acl.Entry) bool {
			return slices.Contains(found, e) != present
		}), err
	})
}
