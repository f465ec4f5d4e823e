package httptransport

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"strings"
	"time"

	"golang.org/x/net/http/httpproxy"

	"odradek/connect"
)

// Options configure a transport.
type Options struct {
	// TLS holds the values of TLSSettings, without their prefix. New deletes other keys.
	TLS map[string]string
	// Proxy, if set, overrides HTTP_PROXY, HTTPS_PROXY and NO_PROXY.
	Proxy *url.URL
	// ConnectTimeout, if positive, limits connecting and, separately, the TLS handshake.
	ConnectTimeout time.Duration
}

// New returns a transport that sends requests only to the hosts that access allows. The caller must
// not replace its Proxy function, which enforces that.
//
// It reads the proxy variables with httpproxy, because net/http reads them once per process, which
// tests cannot vary.
func New(access connect.Access, o Options) (_ *http.Transport, err error) {
	choose := httpproxy.FromEnvironment().ProxyFunc()
	if o.Proxy != nil {
		if err := access.CheckURL(o.Proxy); err != nil {
			return nil, fmt.Errorf("proxy: %w", err)
		}
		choose = func(*url.URL) (*url.URL, error) { return o.Proxy, nil }
	}
	t := access.Transport()
	t.TLSHandshakeTimeout = cmp.Or(o.ConnectTimeout, t.TLSHandshakeTimeout)
	// Check requests instead of connections, because a dialer sees only the proxy's address.
	t.DialContext = (&net.Dialer{Timeout: t.TLSHandshakeTimeout}).DialContext
	t.Proxy = func(r *http.Request) (*url.URL, error) {
		if err := access.CheckURL(r.URL); err != nil {
			return nil, err
		}
		return choose(r.URL)
	}
	t.TLSClientConfig, err = loadTLS(access, o.TLS)
	return t, err
}

// ParseProxy parses [SCHEME://][USER:PASSWORD@]HOST[:PORT], and returns nil for an empty address.
// A non-empty user replaces the credentials in the address.
func ParseProxy(address, user, password string) (*url.URL, error) {
	if address = strings.TrimSpace(address); address == "" {
		return nil, nil
	}
	if !strings.Contains(address, "://") {
		address = "http://" + address
	}
	u, err := url.Parse(address)
	if err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Hostname() == "" {
		return nil, errors.New("must be the address of an HTTP proxy, such as http://HOST:3128")
	}
	if user != "" {
		u.User = url.UserPassword(user, password)
	}
	return u, nil
}
