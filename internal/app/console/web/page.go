package web

import (
	"bytes"
	"cmp"
	"fmt"
	"html/template"
	"net/http"
	"net/url"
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
	Cluster, Message string
	Navigation       [][]link
	Content          template.HTML
}

type link struct{ Path, Text string }

var navigation = [][]link{
	{{"/", "Overview"}, {"/topics", "Topics"}, {"/groups", "Groups"}, {"/queues", "Queues"}},
	{{"/connectors", "Connectors"}, {"/transactions", "Transactions"},
		{"/reassignments", "Reassignments"}},
	{{"/users", "Users"}, {"/acls", "ACLs"}, {"/quotas", "Quotas"}},
	{{"/simulator", "Simulator"}},
}

// Render responds with a page. It writes nothing if the template fails.
func (r *Request) Render(p Page) error {
	first, _, _ := strings.Cut(strings.TrimPrefix(r.URL.Path, "/"), "/")
	p.Nav = cmp.Or(p.Nav, "/"+first)
	view := &View{p, r}
	content, err := r.Execute(p.Template, view)
	if err != nil {
		return err
	}
	whole, err := r.Execute("layout.html", layout{View: view, Navigation: navigation,
		Cluster: r.section.router.options.Cluster, Message: r.takeMessage(),
		Content: template.HTML(content)}) // html/template has escaped it
	if err != nil {
		return err
	}
	r.Writer.Header().Set("Content-Type", "text/html; charset=utf-8")
	if p.Err != nil {
		r.Writer.WriteHeader(Explain(p.Err).Status)
	}
	_, _ = r.Writer.Write(whole) // fails only if the browser has disconnected
	return nil
}

// Execute returns the output of one of the section's templates, without the layout.
func (r *Request) Execute(name string, data any) ([]byte, error) {
	var out bytes.Buffer
	if err := r.section.templates.ExecuteTemplate(&out, name, data); err != nil {
		r.section.router.options.Logger.Error("console template failed", "error", err)
		return nil, Errorf(http.StatusInternalServerError, "%v", err)
	}
	return out.Bytes(), nil
}

// Live reports whether live.js sent the request. A handler can leave slow data out of the first
// response and mark its element data-pending, which requests a refresh at once.
func (r *Request) Live() bool { return r.Header.Get(liveHeader) != "" }

// Done ends a successful change. It redirects to path, which shows the message once.
func (r *Request) Done(path, format string, arguments ...any) error {
	r.applied = true
	r.setMessage(url.QueryEscape(Shorten(300, fmt.Sprintf(format, arguments...))), 60)
	http.Redirect(r.Writer, r.Request, path, http.StatusSeeOther)
	return nil
}

func (r *Request) takeMessage() string {
	cookie, err := r.Cookie(doneCookie)
	if err != nil || r.Live() {
		return ""
	}
	r.setMessage("", -1)
	message, _ := url.QueryUnescape(cookie.Value) // empty if malformed
	return message
}

func (r *Request) setMessage(value string, seconds int) {
	http.SetCookie(r.Writer, &http.Cookie{Name: doneCookie, Value: value, Path: "/",
		MaxAge: seconds, HttpOnly: true, SameSite: http.SameSiteStrictMode})
}

// AssetsOf returns the page's assets with the given file extension.
func (l layout) AssetsOf(extension string) []string {
	return slices.DeleteFunc(slices.Clone(l.Assets), func(name string) bool {
		return !strings.HasSuffix(name, extension)
	})
}
