package access

import (
	"net/http"
	"net/url"
	"strings"

	"odradek/cmd/odradek/internal/console/web"
)

// sessionCookie returns the cookie that stores token in the browser that posted r, or deletes the
// stored one if token is empty.
func sessionCookie(r *http.Request, token string) *http.Cookie {
	// Behind a proxy that terminates TLS, Origin has the scheme that the browser uses. Forging
	// either header only restricts the sender's own cookie.
	secure := r.TLS != nil || strings.HasPrefix(r.Header.Get("Origin"), "https://") ||
		r.Header.Get("X-Forwarded-Proto") == "https"
	cookie := emptyCookie(r)
	cookie.Value, cookie.Secure = token, secure
	cookie.SameSite = http.SameSiteLaxMode // Strict omits it on links from other sites
	if token == "" {
		cookie.MaxAge = -1
	}
	return cookie
}

// sessionToken returns the token in a request's cookie, or "".
func sessionToken(r *http.Request) string {
	cookie, err := r.Cookie(emptyCookie(r).Name)
	if err != nil {
		return ""
	}
	return cookie.Value
}

// emptyCookie returns the session cookie without a value. Its name includes the port, because
// browsers share cookies between all ports of a host.
func emptyCookie(r *http.Request) *http.Cookie {
	name := "odradek-session"
	if port := (&url.URL{Host: r.Host}).Port(); port != "" {
		name += "-" + port
	}
	cookie := web.VisitOf(r).Cookie(name)
	if r.TLS != nil && cookie.Path == "/" {
		cookie.Name = "__Host-" + cookie.Name // sibling domains cannot set such a cookie
	} else if r.TLS != nil {
		cookie.Name = "__Secure-" + cookie.Name // __Host- does not allow a path
	}
	return cookie
}
