package web

import "errors"

// Confirmation describes a destructive action to the user.
type Confirmation struct {
	// Title is the question, such as "Delete topic orders?", and Text the consequence.
	Title, Text string
	// Items lists what the action affects.
	Items []string
	// Millis, if positive, is the Unix time that the user entered.
	Millis int64
	// Button is the label of the button that confirms. Cancel is the path to go to if the user
	// cancels.
	Button, Cancel string
	// Type, if set, is a name that the user must type. Use it when records would be lost.
	Type string
}

// unconfirmed is the error that the router renders as a confirmation page.
type unconfirmed struct {
	Confirmation
	custom *Page
}

func (u *unconfirmed) Error() string { return "not confirmed: " + u.Title }

// Confirm returns nil if the user has confirmed this POST request. Otherwise it returns an error,
// which the handler must return in turn. The router renders that error as a confirmation page that
// posts the same form again. The page repeats the form's fields, so they must not contain a secret.
func (r *Request) Confirm(c Confirmation) error {
	if r.PostForm.Has("confirm") && (c.Type == "" || r.Field("confirm") == c.Type) {
		return nil
	}
	return &unconfirmed{Confirmation: c}
}

// ConfirmWith returns the error that asks for confirmation with a section's own page.
func ConfirmWith(p Page) error { return &unconfirmed{Confirmation{Title: p.Title}, &p} }

func isConfirmation(err error) bool { return errors.As(err, new(*unconfirmed)) }

func (u *unconfirmed) page(r *Request) Page {
	if u.custom != nil {
		return *u.custom
	}
	p := Page{Template: "confirm.html", Title: u.Title, Data: u.Confirmation}
	if r.PostForm.Has("confirm") {
		p.Err = Invalid("The name does not match. Nothing was changed.")
	}
	return p
}
