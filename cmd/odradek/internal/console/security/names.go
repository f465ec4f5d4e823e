package security

import (
	"odradek/cmd/odradek/internal/console/web"
	"odradek/internal/admin/authz"
)

// unlessForced returns the error of a name check, unless the user has insisted on an unusual name.
// It makes the form offer that choice.
func unlessForced(r *web.Request, err error) error {
	if !authz.Unusual(err) {
		return err
	}
	if r.PostForm.Has("force") {
		return nil
	}
	r.Form.Set("unusual", "")
	return err
}
