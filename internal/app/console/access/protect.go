package access

import (
	"net/http"
	"net/netip"
	"net/url"
	"strings"
)

// contentSecurityPolicy allows only the console's own files. A handler may replace it.
const contentSecurityPolicy = "default-src 'none'; script-src 'self'; style-src 'self'; " +
	"img-src 'self'; connect-src 'self'; frame-src 'self'; form-action 'self'; " +
	"base-uri 'none'; frame-ancestors 'none'"

// Protect defends next against other web sites that the user visits. It serves requests for IP
// addresses, localhost and the given host names, on any port.
func Protect(next http.Handler, hosts []string) http.Handler {
	allowed := map[string]bool{"localhost": true}
	for _, host := range hosts {
		allowed[hostName(host)] = true
	}
	delete(allowed, "")
	origins := http.NewCrossOriginProtection()
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		header := w.Header()
		header.Set("Content-Security-Policy", contentSecurityPolicy)
		header.Set("X-Content-Type-Options", "nosniff")
		header.Set("Referrer-Policy", "same-origin") // no-referrer would also hide a form's Origin
		header.Set("Cache-Control", "no-store")
		if !isAsset(r) {
			header.Set("Cross-Origin-Resource-Policy", "same-origin")
		}
		// DNS rebinding needs a name that the other site controls, so any IP address is safe.
		name := hostName(r.Host)
		if _, err := netip.ParseAddr(name); err != nil && !allowed[name] {
			http.Error(w, "The console does not serve this host name. To allow it, start the console "+
				"with --allow-host or --console-allow-host.", http.StatusMisdirectedRequest)
			return
		}
		if origins.Check(r) != nil || isEmbeddedElsewhere(r) {
			http.Error(w, "The console rejected a request from another site. Nothing was changed.",
				http.StatusForbidden)
			return
		}
		next.ServeHTTP(w, r)
	})
}

// hostName returns the canonical name in a Host header.
func hostName(host string) string {
	return strings.TrimSuffix(strings.ToLower((&url.URL{Host: host}).Hostname()), ".")
}

// isEmbeddedElsewhere reports whether another site loads a page in the background. That site cannot
// read the response, but could start searches and measure their duration. Links remain allowed.
func isEmbeddedElsewhere(r *http.Request) bool {
	site := r.Header.Get("Sec-Fetch-Site")
	return (site == "cross-site" || site == "same-site") && !isAsset(r) &&
		r.Header.Get("Sec-Fetch-Dest") != "document"
}

// isAsset reports whether r requests a static file. It matches the escaped path, as http.ServeMux
// does.
func isAsset(r *http.Request) bool {
	return r.Method == http.MethodGet && strings.HasPrefix(r.URL.EscapedPath(), "/assets/")
}
