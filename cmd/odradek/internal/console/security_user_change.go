package console

import (
	"cmp"
	"context"
	"errors"
	"net/http"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/client/admin"
	"odradek/client/admin/impact"
	"odradek/cmd/odradek/internal/console/web"
)

func newUserForm(r *web.Request, err error) error {
	return r.Render(web.Page{Template: "user_new.html", Title: "New user", Nav: "/users", Err: err})
}

// createUser creates a SCRAM user. It first checks that the name is unused, because the protocol
// has only an upsert. Two simultaneous requests for one name can therefore both succeed.
func createUser(r *web.Request) error {
	name := r.Field("name")
	password, err := takePassword(r)
	if err := cmp.Or(admin.CheckUserName(name), err); err != nil {
		return newUserForm(r, invalid(err))
	}
	if err := unlessForced(r, impact.CheckUser(name)); err != nil {
		return newUserForm(r, invalid(err))
	}
	user, err := findUser(r, name)
	if len(user.Credentials) > 0 {
		err = &web.Error{Status: http.StatusConflict, Message: "User " + name + " already exists.",
			Hint: "Choose another name, or change the password on the user's page."}
	}
	if err == nil {
		err = setPassword(r, name, password)
	}
	if err != nil {
		return newUserForm(r, err)
	}
	return r.Done(web.Path("users", name), "Created user %s.%s", web.Shorten(100, name),
		awaitCredentials(r, name, len(admin.SCRAMMechanisms)))
}

func passwordForm(r *web.Request, err error) error {
	return r.Render(web.Page{Template: "user_password.html", Title: "Change password", Err: err})
}

func changePassword(r *web.Request) error {
	name := r.Name("user")
	password, err := takePassword(r)
	if err != nil {
		return passwordForm(r, invalid(err))
	}
	if err = requireUser(r, name); err == nil {
		err = setPassword(r, name, password)
	}
	if err != nil {
		return passwordForm(r, err)
	}
	// Users who change their own password stay on this page, without waiting for the brokers: their
	// session has the old password and cannot open new connections.
	if name == r.Session.User {
		return r.Done(r.URL.EscapedPath()+"?changed", "Changed your password.")
	}
	return r.Done(web.Path("users", name), "Changed the password of %s.%s", web.Shorten(100, name),
		awaitCredentials(r, name, len(admin.SCRAMMechanisms)))
}

func deleteUser(r *web.Request) error {
	name := r.Name("user")
	if name == r.Session.User {
		// A user has one credential per SCRAM mechanism. Deleting the first could close the user's own
		// connection before the second is deleted.
		return &web.Error{Status: http.StatusConflict, Message: "You cannot delete your own user.",
			Hint: "Sign in as another administrator to delete it."}
	}
	if err := requireUser(r, name); err != nil {
		return err
	}
	err := r.Confirm(web.Confirmation{Title: "Delete user " + name + "?",
		Text:   impact.UserRemovalEffect,
		Button: "Delete user", Cancel: web.Path("users", name)})
	if err == nil {
		err = admin.DeleteUser(r.Context(), r.Admin(), name, "")
	}
	if err != nil && !errors.Is(err, admin.ErrUnknownUser) {
		return err
	}
	return r.Done("/users", "Deleted user %s.%s", web.Shorten(100, name), awaitCredentials(r, name, 0))
}

// takePassword validates the new password and removes it from the form, which templates can read.
func takePassword(r *web.Request) (string, error) {
	password, repeated := r.PostForm.Get("password"), r.PostForm.Get("repeat")
	for _, field := range []string{"password", "repeat"} {
		r.Form.Del(field)
		r.PostForm.Del(field)
	}
	switch {
	case password != repeated:
		return "", errors.New("the passwords do not match")
	case len(password) > admin.PasswordBytesMax:
		return "", errors.New("the password is too long")
	}
	return password, admin.CheckPassword(password)
}

func setPassword(r *web.Request, name, password string) error {
	err := admin.SetPassword(r.Context(), r.Admin(), name, password)
	if err == nil {
		return nil
	}
	if failed, ok := errors.AsType[*admin.Error](err); ok {
		failed.Op = "set the password of " + name
	}
	explained := web.Explain(err)
	if explained.Status != http.StatusForbidden {
		explained.Hint = "The password may be set for only one mechanism. Set it again."
	}
	return explained
}

func requireUser(r *web.Request, name string) error {
	user, err := findUser(r, name)
	if err == nil && len(user.Credentials) == 0 {
		return web.NotFound("User %s does not exist.", name)
	}
	return err
}

func awaitCredentials(r *web.Request, name string, count int) (note string) {
	return awaitBrokers(r, func(ctx context.Context, broker kmsg.Requestor) (bool, error) {
		users, err := admin.ListUsers(ctx, broker, name)
		if len(users) == 0 {
			return count == 0, err
		}
		return len(users[0].Credentials) == count, nil
	})
}
