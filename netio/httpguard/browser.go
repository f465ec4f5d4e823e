package httpguard

import (
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"strings"
)

// Hosts is the set of host names that a server serves. It defends against DNS rebinding, with which
// a web site points its own name at the server.
type Hosts map[string]bool

// NewHosts returns the set of localhost and the given names, whose ports are ignored.
func NewHosts(names []string) Hosts {
	hosts := Hosts{"localhost": true}
	for _, name := range names {
		hosts[HostName(name)] = true
	}
	delete(hosts, "")
	return hosts
}

// Serves reports whether a result of HostName is in the set or is an IP address. DNS rebinding
// needs a name that the other site controls, so any IP address is safe.
func (h Hosts) Serves(name string) bool {
	if h[name] {
		return true
	}
	_, err := netip.ParseAddr(name)
	return err == nil
}

// OnlyOwnHost keeps a web site from reading an unauthenticated loopback listener through a browser
// on this machine. address is what the named setting has configured.
func OnlyOwnHost(listener net.Listener, address, setting string, next http.Handler) http.Handler {
	// Clients reach any other address by names that the server cannot know, such as a Service's.
	if !listener.Addr().(*net.TCPAddr).IP.IsLoopback() {
		return next
	}
	hosts := NewHosts([]string{address})
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if name := HostName(r.Host); !hosts.Serves(name) {
			http.Error(w, fmt.Sprintf("this server does not serve the host name %.253q on loopback; use "+
				"localhost, or put that name in %s", name, setting), http.StatusMisdirectedRequest)
			return
		}
		next.ServeHTTP(w, r)
	})
}

// HostName returns the canonical name in a Host header.
func HostName(host string) string {
	return strings.TrimSuffix(strings.ToLower((&url.URL{Host: host}).Hostname()), ".")
}

// IsEmbeddedElsewhere reports whether another site loads a page in the background. That site cannot
// read the response, but could start searches and measure their duration. Links remain allowed.
func IsEmbeddedElsewhere(r *http.Request) bool {
	site := r.Header.Get("Sec-Fetch-Site")
	return (site == "cross-site" || site == "same-site") &&
		r.Header.Get("Sec-Fetch-Dest") != "document"
}
