package site

import (
	"embed"
	"io"
	"io/fs"
	"net/http"
	"path"
	"time"

	"odradek/lab/playground"
	"odradek/netio/httpguard"
	"odradek/sim/page/pagekit"
)

//go:embed static
var static embed.FS

const (
	connectionsMax = 128
	headerBytesMax = 64 << 10
	readTimeout    = 10 * time.Second
	idleTimeout    = 5 * time.Minute
)

// contentTypes replaces the system's table, which on some machines has a type for scripts that
// browsers reject.
var contentTypes = map[string]string{
	".html": "text/html; charset=utf-8",
	".css":  "text/css; charset=utf-8",
	".js":   "text/javascript; charset=utf-8",
	".svg":  "image/svg+xml",
}

// NewServer returns a server for the page. It has no authentication, so it belongs on loopback.
func NewServer(service *playground.Service) *http.Server {
	mux := http.NewServeMux()
	mux.HandleFunc("GET /", serveFile)
	mux.HandleFunc("POST /api", func(w http.ResponseWriter, r *http.Request) {
		// One byte beyond the limit lets the service report the size.
		request, err := io.ReadAll(io.LimitReader(r.Body, playground.RequestBytesMax+1))
		if err != nil {
			http.Error(w, "read the request: "+err.Error(), http.StatusBadRequest)
			return
		}
		w.Header().Set("Content-Type", "application/json")
		_, _ = w.Write(service.Handle(r.Context(), request)) // the tab may have closed
	})
	return &http.Server{
		Handler:        protect(mux),
		ReadTimeout:    readTimeout,
		IdleTimeout:    idleTimeout,
		MaxHeaderBytes: headerBytesMax,
		ConnState:      (&httpguard.Connections{Max: connectionsMax}).Track,
	}
}

// protect rejects the requests of other web sites.
func protect(next http.Handler) http.Handler {
	hosts := httpguard.NewHosts(nil)
	origins := http.NewCrossOriginProtection()
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		// The rest of the policy is in the HTML files, so that it also applies on a static host.
		w.Header().Set("Content-Security-Policy", "frame-ancestors 'self'")
		w.Header().Set("X-Content-Type-Options", "nosniff")
		w.Header().Set("Cache-Control", "no-cache")
		switch {
		case !hosts.Serves(httpguard.HostName(r.Host)):
			http.Error(w, "this host name is not served; use 127.0.0.1", http.StatusForbidden)
		case origins.Check(r) != nil || httpguard.IsEmbeddedElsewhere(r):
			http.Error(w, "requests from other web sites are not allowed", http.StatusForbidden)
		default:
			next.ServeHTTP(w, r)
		}
	})
}

func serveFile(w http.ResponseWriter, r *http.Request) {
	name := r.URL.Path[1:]
	if name == "" {
		name = "index.html"
	}
	content, err := fs.ReadFile(static, "static/"+name)
	if err != nil {
		content, err = fs.ReadFile(pagekit.Files, name)
	}
	if err != nil {
		http.NotFound(w, r)
		return
	}
	w.Header().Set("Content-Type", contentTypes[path.Ext(name)])
	_, _ = w.Write(content) // the tab may have closed
}
