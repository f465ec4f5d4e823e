package access

import (
	"fmt"
	"net/http"
	"strings"

	"odradek/cmd/odradek/internal/console/web"
	"odradek/netio/httpguard"
)

// contentSecurityPolicy allows only the console's own files. A handler may replace it.
const contentSecurityPolicy = "default-src 'none'; script-src 'self'; style-src 'self'; " +
	"img-src 'self'; connect-src 'self'; frame-src 'self'; form-action 'self'; " +
	"base-uri 'none'; frame-ancestors 'none'"

// forwardHost is the nginx directive that forwards the Host header with its port.
const forwardHost = "proxy_set_header Host $http_host;"

// Protect defends next against other web sites that the user visits. It serves requests for IP
// addresses, localhost and the given host names, on any port.
func Protect(next http.Handler, hosts []string) http.Handler {
	allowed := httpguard.NewHosts(hosts)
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
		if name := httpguard.HostName(r.Host); !allowed.Serves(name) {
			reject(w, r, http.StatusMisdirectedRequest, fmt.Sprintf("The console does not serve the host "+
				"name %.253q. If it is the console's name, pass it to %s. If it is the name of an nginx "+
				"upstream, add: %s", name, web.VisitOf(r).Flag("allow-host"), forwardHost))
			return
		}
		if isCrossOrigin(origins, r) || httpguard.IsEmbeddedElsewhere(r) && !isAsset(r) {
			reject(w, r, http.StatusForbidden,
				"The console rejected a request from another site. Nothing was changed."+proxyHint(r))
			return
		}
		next.ServeHTTP(w, r)
	})
}

func reject(w http.ResponseWriter, r *http.Request, status int, message string) {
	web.AuditRejection(r, status, message)
	http.Error(w, message, status)
}

// isCrossOrigin reports whether another origin has submitted a change. Browsers send Sec-Fetch-Site
// only to HTTPS and loopback URLs. Without it, the standard check compares Origin with Host, which
// a proxy may have changed, so for the public host name the public origin replaces Host.
func isCrossOrigin(standard *http.CrossOriginProtection, r *http.Request) bool {
	public, origin := web.VisitOf(r).PublicURL, r.Header.Get("Origin")
	if origin != "" && r.Header.Get("Sec-Fetch-Site") == "" {
		if origin == public.Origin {
			return false
		}
		if r.Method == http.MethodPost && r.Host == httpguard.HostName(public.Host()) {
			return true // a site on port 80 would match a Host from which the port was dropped
		}
	}
	return standard.Check(r) != nil
}

// proxyHint returns the remedy for a rejection that a proxy's configuration can have caused.
func proxyHint(r *http.Request) string {
	visit, origin := web.VisitOf(r), r.Header.Get("Origin")
	if r.Header.Get("Sec-Fetch-Site") != "" {
		return ""
	}
	sender, err := web.ParsePublicURL(origin)
	if err != nil {
		return " The browser withheld the form's origin. If a proxy adds the header " +
			"Referrer-Policy: no-referrer, change it to same-origin."
	}
	return fmt.Sprintf(" The form came from %.300s. If that is this console behind a proxy, start "+
		"the console with: %s %.300s%s", sender.Origin, visit.Flag("public-url"), sender.Origin,
		visit.Base)
}

// isAsset reports whether r requests a static file. It matches the escaped path, as http.ServeMux
// does.
func isAsset(r *http.Request) bool {
	return r.Method == http.MethodGet && strings.HasPrefix(r.URL.EscapedPath(), "/assets/")
}
