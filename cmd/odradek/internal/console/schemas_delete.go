package console

import (
	"crypto/sha256"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"odradek/cmd/odradek/internal/console/web"
	"odradek/core/base/units"
)

// deleteSchema deletes the version in the field "version", or else the subject. The field
// "permanent" selects permanent deletion, which the registry allows only after a soft deletion.
func deleteSchema(r *schemaRequest) error {
	h, err := r.history(r.subject)
	if err != nil {
		return err
	}
	v, err := r.version(r.subject, "version", h.Latest())
	if err != nil {
		return err
	}
	whole, permanent := !r.Form.Has("version"), r.Field("permanent") != ""
	what, back, remains := "subject "+r.subject, web.Path("schemas", r.subject), !permanent
	if !whole {
		what = fmt.Sprintf("version %d of %s", v.Version, r.subject)
		remains = remains || len(h.All) > 1
	}
	c := schemaConfirmation(r.subject, what, permanent)
	affected := h.Live
	if permanent {
		affected = h.All
	}
	if c.Cancel = back; whole {
		c.Items = []string{"This will delete " + units.Plural(int64(len(affected)), "version") + "."}
	} else if slices.Equal(h.Live, []int{v.Version}) {
		c.Items = []string{"It is the last version, so the subject will no longer be listed."}
	}
	// The subject can be changed or recreated while the confirmation is open.
	seen := fmt.Sprintf("%x", sha256.Sum256(fmt.Append(nil, h, v.Version, v.ID, v.Text)))
	if r.PostForm.Has("confirm") && r.PostForm.Get("seen") != seen {
		return &web.Error{Status: http.StatusConflict, Hint: "Review its versions, and retry.",
			Message: "The subject has changed since the confirmation was shown. Nothing was deleted."}
	}
	r.PostForm.Set("seen", seen)
	if err := r.Confirm(c); err != nil {
		return err
	}
	if whole {
		_, err = r.registry.DeleteSubject(r.Context(), r.subject, permanent)
	} else {
		err = r.registry.DeleteVersion(r.Context(), r.subject, v.Version, permanent)
	}
	if err != nil {
		return web.WrapRegistry("delete "+what, err)
	} else if !remains {
		back = "/schemas"
	}
	if permanent {
		return r.Done(back, "Permanently deleted %s.", what)
	}
	return r.Done(back, "Soft-deleted %s.", what)
}

func schemaConfirmation(subject, what string, permanent bool) web.Confirmation {
	if permanent {
		return web.Confirmation{Title: "Permanently delete " + what + "?",
			Text: "Records that were written with a deleted schema can never be decoded again, " +
				"unless another subject has the same schema.",
			Button: "Delete permanently", Type: strings.TrimSpace(subject)}
	}
	return web.Confirmation{Title: "Delete " + what + "?", Button: "Soft-delete",
		Text: "Existing records stay readable. New versions are no longer checked against a deleted " +
			"one, and a producer that uses it must register it again."}
}
