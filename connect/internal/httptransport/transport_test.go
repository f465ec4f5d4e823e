package httptransport

import (
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"odradek/connect"
)

func allow(t *testing.T, hosts ...string) connect.Access {
	access, err := connect.NewAccess(nil, hosts)
	if err != nil {
		t.Fatal(err)
	}
	return access
}

func get(access connect.Access, o Options, url string) error {
	transport, err := New(access, o)
	if err != nil {
		return err
	}
	defer transport.CloseIdleConnections()
	response, err := (&http.Client{Transport: transport}).Get(url)
	if err != nil {
		return err
	}
	return response.Body.Close()
}

func trust(server *httptest.Server) map[string]string {
	block := &pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw}
	return map[string]string{"ssl.truststore.certificates": string(pem.EncodeToMemory(block))}
}

func TestProxyIsConfined(t *testing.T) {
	other := httptest.NewServer(http.NotFoundHandler())
	defer other.Close()
	routes := http.NewServeMux()
	routes.Handle("/away", http.RedirectHandler(other.URL, http.StatusFound))
	server := httptest.NewTLSServer(routes)
	defer server.Close()
	target := server.Listener.Addr().String()
	var tunnels atomic.Int32
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if tunnels.Add(1); r.Host != target || r.Header.Get("Proxy-Authorization") != "Basic dTpw" {
			t.Errorf("the proxy received %s with %v", r.Host, r.Header)
		}
		far, dialErr := net.Dial("tcp", target)
		near, _, err := http.NewResponseController(w).Hijack()
		if err = errors.Join(dialErr, err); err != nil {
			t.Error(err)
			return
		}
		defer far.Close()
		defer near.Close()
		fmt.Fprint(near, "HTTP/1.1 200 OK\r\n\r\n")
		go func() { _, _ = io.Copy(near, far) }() // both copies end when the client disconnects
		_, _ = io.Copy(far, near)
	}))
	defer proxy.Close()
	via, err := ParseProxy(proxy.Listener.Addr().String(), "u", "p")
	if err != nil {
		t.Fatal(err)
	}
	o, both := Options{Proxy: via, TLS: trust(server)}, allow(t, target, via.Host)
	for i, err := range []error{get(allow(t, target), o, server.URL),
		get(allow(t, via.Host), o, server.URL), get(both, o, server.URL+"/away")} {
		if !errors.Is(err, connect.ErrNotAllowed) {
			t.Errorf("request %d: %v", i, err)
		}
	}
	if err := get(both, o, server.URL); err != nil || tunnels.Load() != 2 {
		t.Errorf("got %v after %d tunnels", err, tunnels.Load())
	}
}

// The variables never apply to loopback servers, so this test sends nothing.
func TestProxyFromEnvironment(t *testing.T) {
	for name, value := range map[string]string{"https_proxy": "proxy.test:1", "no_proxy": "b.test"} {
		t.Setenv(name, value)
		t.Setenv(strings.ToUpper(name), value)
	}
	transport, err := New(allow(t, "a.test", "b.test"), Options{})
	if err != nil {
		t.Fatal(err)
	}
	for host, want := range map[string]string{
		"a.test": "http://proxy.test:1", "b.test": "<nil> <nil>", "proxy.test:1": "--allow-host"} {
		got := fmt.Sprint(transport.Proxy(httptest.NewRequest(http.MethodGet, "https://"+host, nil)))
		if !strings.Contains(got, want) {
			t.Errorf("%s: got %s, want %s", host, got, want)
		}
	}
}

func TestHostVerification(t *testing.T) {
	server := httptest.NewTLSServer(http.NotFoundHandler())
	defer server.Close()
	access, o := allow(t, "localhost"), Options{TLS: trust(server)}
	misnamed := strings.Replace(server.URL, "127.0.0.1", "localhost", 1)
	if err := get(access, o, misnamed); !strings.Contains(fmt.Sprint(err), "not localhost") {
		t.Errorf("another host name: %v", err)
	}
	o.TLS["ssl.endpoint.identification.algorithm"] = ""
	if err := get(access, o, misnamed); err != nil {
		t.Error(err)
	}
	delete(o.TLS, "ssl.truststore.certificates")
	if err := get(access, o, misnamed); !strings.Contains(fmt.Sprint(err), "unknown authority") {
		t.Errorf("an untrusted certificate: %v", err)
	}
}
