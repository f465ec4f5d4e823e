package web

import (
	"context"
	"crypto/sha256"
	"fmt"
	"net/http"
	"net/netip"
	"net/url"
	"slices"
	"strings"
)

// Behind a reverse proxy, the console has a sub-path, another origin, and clients whose addresses
// the proxy reports.
//
// Handlers and templates are written as if the console were at the root of its host. Site.Handler
// removes the sub-path from each request and adds it to each redirect, and PublicURL.Rebase adds it
// to the URLs in a page. Scripts take their URLs from the page or from its location.
//
// This must never change a user's text, or believe an address that an untrusted peer reports.

// Site describes how browsers reach a console.
type Site struct {
	PublicURL
	// Trusted are the proxies whose X-Forwarded-For header is believed.
	Trusted []netip.Prefix
	// Instance distinguishes the console from others behind the same host name.
	Instance string
	// FlagPrefix is the prefix of the console's flags on its command, such as "console-".
	FlagPrefix string
	// Sections are the first path segments of all routes.
	Sections []string
}

// Visit describes how one request reached the console.
type Visit struct {
	Site
	// Client is the peer's IP:PORT, or the IP address that a trusted proxy has reported.
	Client string
}

type visitKey struct{}

// VisitOf returns the Visit of a request. One that has not passed Site.Handler is a direct visit.
func VisitOf(r *http.Request) *Visit {
	if v, ok := r.Context().Value(visitKey{}).(*Visit); ok {
		return v
	}
	return &Visit{Client: r.RemoteAddr}
}

// Handler returns a handler that presents each request to next as one for the root of the host.
// The proxy may have removed the sub-path already.
func (s Site) Handler(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		v := &Visit{Site: s, Client: s.client(r)}
		// Any peer may send this header: it affects only that peer's response, which is not cached.
		removed := strings.TrimRight(r.Header.Get("X-Forwarded-Prefix"), "/")
		if v.Base == "" && isBase(removed) {
			v.Base = removed
		}
		r = r.WithContext(context.WithValue(r.Context(), visitKey{}, v))
		if v.Base == "" {
			next.ServeHTTP(w, r)
			return
		}
		path, ok := v.route(r.URL.EscapedPath(), removed)
		if !ok {
			http.Error(w, fmt.Sprintf("The console is at %[1]s/. It also has a page of that name, so a "+
				"proxy must keep the sub-path or report that it removed it. In nginx, delete the slash "+
				"after the port in proxy_pass, or add: proxy_set_header X-Forwarded-Prefix %[1]s;", v.Base),
				http.StatusNotFound)
			return
		}
		r.URL = &url.URL{RawPath: path, RawQuery: r.URL.RawQuery}
		r.URL.Path, _ = url.PathUnescape(path) // it comes from EscapedPath
		next.ServeHTTP(redirectWriter{w, v.Base}, r)
	})
}

// route returns a request's path without the sub-path. If the sub-path starts like a route, a path
// such as /topics/topics has two readings. Only the removed prefix decides between them.
func (s *Site) route(path, removed string) (_ string, ok bool) {
	// nginx sends two slashes if proxy_pass ends with a slash and the location does not.
	path = "/" + strings.TrimLeft(path, "/")
	local, below := s.Local(path)
	if first, _, _ := strings.Cut(s.Base[1:], "/"); !slices.Contains(s.Sections, first) {
		return local, true
	}
	if removed == s.Base {
		return path, true
	}
	return local, below || strings.HasPrefix(path, "/assets/") // for health probes
}

// Flag returns the name of a flag as the console's command spells it.
func (s *Site) Flag(name string) string { return "--" + s.FlagPrefix + name }

// Cookie returns an empty cookie for this console alone. Browsers share cookies between all ports
// of a host, and a proxy may hide the port, so the name identifies the console.
func (s *Site) Cookie(name string) *http.Cookie {
	if id := s.Instance + s.Origin + s.Base; id != "" {
		name += fmt.Sprintf("-%.4x", sha256.Sum256([]byte(id)))
	}
	return &http.Cookie{Name: name, Path: "/" + strings.TrimPrefix(s.Base, "/"), HttpOnly: true}
}

// redirectWriter adds the sub-path to redirects, including those of http.ServeMux.
type redirectWriter struct {
	http.ResponseWriter
	base string
}

func (w redirectWriter) WriteHeader(status int) {
	if target := w.Header().Get("Location"); strings.HasPrefix(target, "/") {
		w.Header().Set("Location", w.base+target)
	}
	w.ResponseWriter.WriteHeader(status)
}

func (w redirectWriter) Unwrap() http.ResponseWriter { return w.ResponseWriter }
