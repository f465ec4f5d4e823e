package access

import (
	"net/http"
	"net/url"
	"strings"
)

// sessionCookie returns the cookie that stores token in the browser that posted r, or deletes the
// stored one if token is empty.
func sessionCookie(r *http.Request, token string) *http.Cookie {
	// Behind a proxy that terminates TLS, Origin has the scheme that the browser uses. Forging
	// either header only restricts the sender's own cookie.
	secure := r.TLS != nil || strings.HasPrefix(r.Header.Get("Origin"), "https://") ||
		r.Header.Get("X-Forwarded-Proto") == "https"
	cookie := &http.Cookie{Name: cookieName(r), Value: token, Path: "/", HttpOnly: true,
		Secure: secure, SameSite: http.SameSiteLaxMode} // Strict omits it on links from other sites
	if token == "" {
		cookie.MaxAge = -1
	}
	return cookie
}

// sessionToken returns the token in a request's cookie, or "".
func sessionToken(r *http.Request) string {
	cookie, err := r.Cookie(cookieName(r))
	if err != nil {
		return ""
	}
	return cookie.Value
}

// cookieName returns the name of the session cookie. The name includes the port, because browsers
// share cookies between all ports of a host.
func cookieName(r *http.Request) string {
	name := "odradek-session"
	if port := (&url.URL{Host: r.Host}).Port(); port != "" {
		name += "-" + port
	}
	if r.TLS != nil {
		return "__Host-" + name // sibling domains cannot set such a cookie
	}
	return name
}
