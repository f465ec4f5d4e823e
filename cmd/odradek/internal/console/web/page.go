package web

import (
	"cmp"
	"encoding/base64"
	"fmt"
	"html/template"
	"io"
	"net/http"
	"slices"
	"strings"
)

const (
	// doneCookie carries the message of Done across the redirect.
	doneCookie = "odradek-done"
	// liveHeader marks the requests of live.js.
	liveHeader = "X-Live"
)

// Page describes a response in the console's layout.
type Page struct {
	// Template is a file name or a defined template of the section.
	Template string
	Title    string
	Data     any
	// Nav is the path of the highlighted navigation link. The default is the URL's first segment.
	Nav string
	// Assets are further scripts and style sheets, such as "records/tail.js".
	Assets []string
	// Err appears above the content and sets the status. Use it to return a form with its input.
	Err error
}

// View is the data that a template receives. Templates use it as in {{.Data}}, {{.ReadOnly}},
// {{.Form.Get "q"}} and {{.With "page" 2}}.
type View struct {
	Page
	*Request
}

// layout is the data of layout.html.
type layout struct {
	*View
	Cluster, Message, URLFlag string
	Navigation                [][]link
	Content                   template.HTML
}

type link struct{ Path, Text string }

var navigation = [][]link{
	{{"/", "Overview"}, {"/topics", "Topics"}, {"/groups", "Groups"}, {"/queues", "Queues"}},
	{{"/schemas", "Schemas"}, {"/connectors", "Connectors"}, {"/transactions", "Transactions"},
		{"/reassignments", "Reassignments"}, {"/healing", "Self-healing"}},
	{{"/users", "Users"}, {"/acls", "ACLs"}, {"/quotas", "Quotas"}},
	{{"/simulator", "Simulator"}},
}

// Render responds with a page. It writes nothing if the template fails.
func (r *Request) Render(p Page) error {
	p.Err = r.diagnose(p.Err)
	r.recordOutcome(p.Err)
	first, _, _ := strings.Cut(strings.TrimPrefix(r.URL.Path, "/"), "/")
	p.Nav = cmp.Or(p.Nav, "/"+first)
	view, visit := &View{p, r}, VisitOf(r.Request)
	content, err := r.execute(p.Template, view)
	if err != nil {
		return err
	}
	whole, err := r.execute("layout.html", layout{View: view, Navigation: navigation,
		Cluster: r.section.router.options.Cluster, Message: r.takeMessage(),
		URLFlag: visit.Flag("public-url"),
		Content: template.HTML(content)}) // html/template has escaped it
	if err != nil {
		return err
	}
	r.Writer.Header().Set("Content-Type", "text/html; charset=utf-8")
	if p.Err != nil {
		r.Writer.WriteHeader(Explain(p.Err).Status)
	}
	_, _ = io.WriteString(r.Writer, visit.Rebase(whole)) // fails only if the browser has disconnected
	return nil
}

// execute returns the output of one of the section's templates, without the layout.
func (r *Request) execute(name string, data any) (string, error) {
	var out strings.Builder
	if err := r.section.templates.ExecuteTemplate(&out, name, data); err != nil {
		r.section.router.options.Logger.Error("console template failed", "error", err)
		return "", Errorf(http.StatusInternalServerError, "%v", err)
	}
	return out.String(), nil
}

// Live reports whether live.js sent the request. A handler can leave slow data out of the first
// response and mark its element data-pending, which requests a refresh at once.
func (r *Request) Live() bool { return r.Header.Get(liveHeader) != "" }

// Done ends a successful change. It redirects to path, which shows the message once.
func (r *Request) Done(path, format string, arguments ...any) error {
	message := fmt.Sprintf(format, arguments...)
	r.Audit().Done(message)
	// Percent-encoding could exceed the 4 KiB that nginx allows for a response's headers.
	r.setMessage(base64.RawURLEncoding.EncodeToString([]byte(Shorten(300, message))), 60)
	http.Redirect(r.Writer, r.Request, path, http.StatusSeeOther)
	return nil
}

func (r *Request) takeMessage() string {
	cookie, err := r.Cookie(VisitOf(r.Request).Cookie(doneCookie).Name)
	if err != nil || r.Live() {
		return ""
	}
	r.setMessage("", -1)
	message, _ := base64.RawURLEncoding.DecodeString(cookie.Value) // cut short if malformed
	return string(message)
}

func (r *Request) setMessage(value string, seconds int) {
	cookie := VisitOf(r.Request).Cookie(doneCookie)
	cookie.Value, cookie.MaxAge, cookie.SameSite = value, seconds, http.SameSiteStrictMode
	http.SetCookie(r.Writer, cookie)
}

// AssetsOf returns the page's assets with the given file extension.
func (l layout) AssetsOf(extension string) []string {
	return slices.DeleteFunc(slices.Clone(l.Assets), func(name string) bool {
		return !strings.HasSuffix(name, extension)
	})
}
