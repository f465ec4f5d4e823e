package web

import (
	"cmp"
	"context"
	"embed"
	"html/template"
	"io/fs"
	"log/slog"
	"net/http"
	"strings"
	"time"
)

// formBytesMax bounds a request body. It fits a 1 MiB record in any of the form's encodings.
const formBytesMax = 4 << 20

//go:embed *.html *.css *.js *.svg
var files embed.FS

// Options configures a Router.
type Options struct {
	// ReadOnly rejects all requests that change the cluster.
	ReadOnly bool
	// Cluster identifies the cluster on each page, for example by its bootstrap address.
	Cluster string
	// Timeout bounds the Kafka requests of one page. The default is 10 s.
	Timeout time.Duration
	Logger  *slog.Logger
}

// Router serves the sections that are registered with it.
type Router struct {
	options  Options
	mux      *http.ServeMux
	shared   *Section
	patterns []string
}

// Handler serves a request. The router renders a returned error as a page.
type Handler func(*Request) error

// NewRouter returns a router that has only the shared assets and the "not found" page.
func NewRouter(o Options) *Router {
	o.Timeout = cmp.Or(o.Timeout, 10*time.Second)
	o.Logger = cmp.Or(o.Logger, slog.New(slog.DiscardHandler))
	router := &Router{options: o, mux: http.NewServeMux()}
	router.shared = router.Section("web", files, nil)
	router.shared.Local("/", unmatched)
	return router
}

// unmatched handles a path that matches no route. It redirects a path with a trailing slash to the
// same path without it, and otherwise responds with 404. The mux has already cleaned the path, so
// the redirect cannot name another host.
func unmatched(r *Request) error {
	target, slash := strings.CutSuffix(r.URL.EscapedPath(), "/")
	if !slash || target == "" || r.Method != http.MethodGet {
		e := &Error{Status: http.StatusNotFound, Message: "The console has no page at this address."}
		if visit := VisitOf(r.Request); visit.Base == "" {
			e.Hint = "If a proxy serves the console under a sub-path, start the console with " +
				visit.Flag("public-url") + " and its URL, such as https://ops.example.com/kafka."
		}
		return e
	}
	if r.URL.RawQuery != "" {
		target += "?" + r.URL.RawQuery
	}
	http.Redirect(r.Writer, r.Request, target, http.StatusFound)
	return nil
}

// ServeHTTP implements http.Handler. The caller authenticates the request; see WithSession.
func (router *Router) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	router.mux.ServeHTTP(w, r)
}

// Patterns returns the patterns of all routes except those of assets.
func (router *Router) Patterns() []string { return router.patterns }

// ServeError responds with the page for an error that occurred before routing.
func (router *Router) ServeError(w http.ResponseWriter, r *http.Request, err error) {
	(&Request{Request: r, Writer: w, section: router.shared}).renderError(err)
}

// Section is a set of routes that share templates.
type Section struct {
	router    *Router
	templates *template.Template
}

// Section parses the *.html files in own, with funcs in addition to the shared functions, and
// serves the other files under /assets/NAME/.
func (router *Router) Section(name string, own fs.FS, funcs template.FuncMap) *Section {
	router.addAssets(name, own)
	shared := template.Must(template.New("").Funcs(functions).ParseFS(files, "*.html"))
	return &Section{router, template.Must(shared.Funcs(funcs).ParseFS(own, "*.html"))}
}

// Handle registers a handler for a pattern of http.ServeMux. Its context ends at the timeout.
func (s *Section) Handle(pattern string, handler Handler) { s.Stream(pattern, timed(handler)) }

// Preview is like Handle for a POST that changes nothing. It also runs on a read-only console, and
// is not logged.
func (s *Section) Preview(pattern string, handler Handler) {
	s.withSession(pattern, false, timed(func(r *Request) error {
		r.Audit().Skip()
		return handler(r)
	}))
}

func timed(handler Handler) Handler {
	return func(r *Request) error {
		ctx, cancel := context.WithTimeout(r.Context(), r.Timeout())
		defer cancel()
		r.Request = r.WithContext(ctx)
		return handler(r)
	}
}

// Stream is like Handle without the timeout. The context ends with the connection or the session.
func (s *Section) Stream(pattern string, handler Handler) {
	s.withSession(pattern, !strings.HasPrefix(pattern, "GET "), handler)
}

func (s *Section) withSession(pattern string, changes bool, handler Handler) {
	s.Local(pattern, func(r *Request) error {
		if r.Session == nil {
			return Errorf(http.StatusUnauthorized, "Sign in to see this page.")
		}
		if changes && r.ReadOnly() {
			return Errorf(http.StatusForbidden, "This console is read-only.")
		}
		ctx, cancel := context.WithCancel(r.Context())
		defer cancel()
		defer context.AfterFunc(r.Session.ctx, cancel)()
		r.Request = r.WithContext(ctx)
		return handler(r)
	})
}

// Local registers a handler that does not change the cluster, such as signing in. It also runs on
// a read-only console and without a session.
func (s *Section) Local(pattern string, handler Handler) {
	s.router.patterns = append(s.router.patterns, pattern)
	s.router.mux.HandleFunc(pattern, func(w http.ResponseWriter, raw *http.Request) {
		r := &Request{Request: raw, Writer: w, Session: sessionOf(raw.Context()), section: s}
		w.Header().Set("Cache-Control", "no-store")
		err := r.parseForm()
		r.Audit().Form = r.Form
		if err == nil {
			err = handler(r)
		}
		if err != nil && raw.Context().Err() == nil {
			r.renderError(err)
		} else if isConfirmation(err) {
			r.Audit().Skip()
		} else if err != nil {
			r.recordOutcome(err)
		}
	})
}
