package console

import (
	"cmp"
	"context"
	"net/url"
	"slices"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/client/admin"
	"odradek/client/admin/impact"
	"odradek/cmd/odradek/internal/console/web"
	"odradek/core/quota"
)

// quotaForm is the data of quota_form.html. Entity is nil if the user must enter it in the form.
type quotaForm struct {
	Entity entity
	Fields []quotaField
}

// Rows returns the fields in pairs.
func (f quotaForm) Rows() [][]quotaField { return slices.Collect(slices.Chunk(f.Fields, 2)) }

func newQuotaForm(r *web.Request, err error) error {
	return r.Render(web.Page{Template: "quota_form.html", Title: "Set quotas", Nav: "/quotas",
		Data: quotaForm{Fields: fieldsFor(r.Form.Has(quota.IP))}, Err: err})
}

func addQuotas(r *web.Request) error {
	e, err := typedEntity(r.PostForm)
	if err == nil {
		err = unlessForced(r,
			impact.CheckQuotaEntityIn(r.Context(), r.Client(), kadm.ClientQuotaEntity(e)))
	}
	if err != nil {
		return newQuotaForm(r, invalid(err))
	}
	return changeQuotas(r, e, false, newQuotaForm)
}

func editQuotaForm(r *web.Request, failure error) error {
	e, err := linkedEntity(r.URL.Query())
	if err != nil {
		return invalid(err)
	}
	if failure == nil {
		current, err := readQuotas(r.Context(), anyBroker{r}, e)
		if err != nil {
			return err
		}
		for _, f := range quotaFields {
			r.Form.Set(f.Kind.String(), f.Text(current))
		}
	}
	return r.Render(web.Page{Template: "quota_form.html", Title: "Quotas of " + e.String(),
		Data: quotaForm{e, fieldsFor(e.Part(quota.IP) != nil)}, Err: failure})
}

func editQuotas(r *web.Request) error {
	e, err := linkedEntity(r.URL.Query())
	if err != nil {
		return invalid(err)
	}
	return changeQuotas(r, e, true, editQuotaForm)
}

// quotaChange is the difference between a form and an entity's quotas.
type quotaChange struct {
	ops   []kadm.AlterClientQuotaOp
	items []string
	// discards is set if the change removes a quota, or overwrites one that the user has not seen
	// because the form for new quotas shows no current values.
	discards bool
}

// planQuotas compares the form with the current quotas. An empty field removes its quota when
// editing, and keeps it otherwise.
func planQuotas(r *web.Request, current kadm.DescribedClientQuota, editing bool) (
	c quotaChange, err error) {
	empty := true
	for _, f := range quotaFields {
		text, old := r.Field(f.Kind.String()), admin.QuotaValue(current, f.Kind)
		op, after := kadm.AlterClientQuotaOp{Key: f.Kind.String(), Remove: text == ""}, "not set"
		if !op.Remove {
			var err error
			if op.Value, err = admin.ParseQuota(f.Kind, text); err != nil {
				return c, web.Invalid("%s: %v.", f.Label, err)
			}
			empty, after = false, admin.FormatQuota(f.Kind, op.Value, " ")
		}
		if op.Value == old || op.Remove && !editing {
			continue
		}
		r.Audit().Change(op.Key, cmp.Or(f.Text(current), "not set"), after)
		c.ops = append(c.ops, op)
		c.items = append(c.items, f.Label+": "+cmp.Or(f.Text(current), "not set")+" → "+after)
		c.discards = c.discards || op.Remove || old != 0 && !editing
	}
	if empty && !editing {
		return c, web.Invalid("Enter at least one quota.")
	}
	return c, nil
}

func changeQuotas(r *web.Request, e entity, editing bool,
	form func(*web.Request, error) error) error {
	current, err := readQuotas(r.Context(), anyBroker{r}, e)
	if err != nil {
		return form(r, err)
	}
	change, err := planQuotas(r, current, editing)
	if err != nil {
		return form(r, err)
	}
	if len(change.ops) == 0 {
		r.Audit().Unchanged = true
		return r.Done(pageWith(r, e), "The quotas already have these values.")
	}
	question := web.Confirmation{Title: "Change the quotas of " + e.String() + "?",
		Text: "This replaces or removes existing quotas.", Items: change.items,
		Button: "Change quotas", Cancel: "/quotas"}
	if e.onlyDefaults() {
		question.Text = "A default applies to every client without a more specific quota, including " +
			"this console."
	}
	if err := r.Confirm(question); err != nil && (change.discards || e.onlyDefaults()) {
		return err
	}
	note, err := applyQuotas(r, e, change.ops)
	if err != nil {
		return form(r, err)
	}
	return r.Done(pageWith(r, e), "Saved the quotas of %s.%s", web.Shorten(150, e.String()), note)
}

// pageWith returns the URL of the quota list. If the list may have several pages, the URL searches
// for e, so that e is visible.
func pageWith(r *web.Request, e entity) string {
	if rows, err := quotaRows(r); err == nil && len(rows) <= web.PageSize {
		return "/quotas"
	}
	return "/quotas?q=" + url.QueryEscape(e.String())
}

func removeQuotas(r *web.Request) error {
	e, err := linkedEntity(r.URL.Query())
	if err != nil {
		return invalid(err)
	}
	current, err := readQuotas(r.Context(), anyBroker{r}, e)
	if err != nil {
		return err
	}
	question := web.Confirmation{Title: "Remove the quotas of " + e.String() + "?",
		Text:   "The next most specific quotas then apply. Without any, the clients are not throttled.",
		Button: "Remove quotas", Cancel: origin(r, "/quotas")}
	var ops []kadm.AlterClientQuotaOp
	for _, f := range quotaFields {
		if text := f.Text(current); text != "" {
			ops = append(ops, kadm.AlterClientQuotaOp{Key: f.Kind.String(), Remove: true})
			question.Items = append(question.Items, f.Label+": "+text)
			r.Audit().Change(f.Kind.String(), text, "not set")
		}
	}
	if len(ops) == 0 {
		return web.NotFound("No quotas are set for %s.", e)
	}
	if err := r.Confirm(question); err != nil {
		return err
	}
	note, err := applyQuotas(r, e, ops)
	if err != nil {
		return err
	}
	return r.Done(question.Cancel, "Removed the quotas of %s.%s", web.Shorten(150, e.String()), note)
}

func applyQuotas(r *web.Request, e entity, ops []kadm.AlterClientQuotaOp) (note string, err error) {
	if err := admin.AlterQuotas(r.Context(), r.Admin(), kadm.ClientQuotaEntity(e), ops); err != nil {
		return "", err
	}
	return awaitBrokers(r, func(ctx context.Context, broker kmsg.Requestor) (bool, error) {
		current, err := readQuotas(ctx, broker, e)
		return !slices.ContainsFunc(ops, func(op kadm.AlterClientQuotaOp) bool {
			kind, _ := quota.ParseKind(op.Key) // the keys come from quotaFields
			return admin.QuotaValue(current, kind) != op.Value
		}), err
	}), nil
}

func readQuotas(ctx context.Context, broker kmsg.Requestor, e entity) (
	kadm.DescribedClientQuota, error) {
	found, err := admin.ListQuotas(ctx, broker, kadm.ClientQuotaEntity(e), true)
	if len(found) == 0 {
		return kadm.DescribedClientQuota{}, err
	}
	return found[0], err
}
