package worker

import (
	"errors"
	"log/slog"
	"net"
	"net/http/httptest"
	"strings"
	"testing"

	"odradek/connect/internal/control"
)

// joining is a stub for a worker that is still joining its group. Every operation but Health
// panics.
type joining struct{ control.Operations }

func (joining) Health() error { return errors.New("joining") }

func TestGuard(t *testing.T) {
	users := map[string]string{"ann": "pw"}
	const plugins, create = "/connector-plugins", "POST localhost/connectors"
	for _, c := range []struct {
		request, header, body string
		users                 map[string]string
		want                  int
	}{
		{request: "GET LOCALHOST:1" + plugins, want: 200},
		{request: "HEAD [::1]:1" + plugins, want: 200},
		{request: "GET localhost.example" + plugins, want: 403},
		{request: "GET 127.0.0.1.example" + plugins, want: 403},
		{request: create, header: "Sec-Fetch-Site: cross-site", want: 403},
		{request: create, header: "Origin: http://localhost:2", want: 403},
		{request: create, header: "Origin: null", want: 403},
		{request: create, header: "Origin: http://localhost", want: 400},
		{request: create, header: "Content-Type: text/plain", body: "{}", want: 415},
		{request: create, body: strings.Repeat(" ", bodyBytesMax+1), want: 413},
		{request: create, body: strings.Repeat("[", bodyBytesMax), want: 400},
		{request: "PATCH localhost/connectors/c/offsets", want: 400,
			body: `{"offsets":[{"partition":{"p":1},"ofset":{"o":1}}]}`},
		{users: users, request: "GET ann:pw@w.example" + plugins, want: 200},
		{users: users, request: "GET localhost" + plugins, want: 401},
		{users: users, request: "GET ann:p@w.example" + plugins, want: 401},
		{users: users, request: "GET bob:@w.example" + plugins, want: 401},
		{users: users, request: "GET w.example/health", want: 503},
		{users: users, request: "GET w.example/health/../connectors", want: 401},
		{users: users, request: "POST ann:pw@w.example/connectors", header: "Origin: null", want: 403},
	} {
		method, target, _ := strings.Cut(c.request, " ")
		request := httptest.NewRequest(method, "http://"+target, strings.NewReader(c.body))
		if name, value, given := strings.Cut(c.header, ": "); given {
			request.Header.Set(name, value)
		}
		if password, given := request.URL.User.Password(); given {
			request.SetBasicAuth(request.URL.User.Username(), password)
		}
		a := &restServer{Operations: joining{}, Users: c.users, Logger: slog.New(slog.DiscardHandler)}
		recorder := httptest.NewRecorder()
		if a.Handler().ServeHTTP(recorder, request); recorder.Code != c.want {
			t.Errorf("%s %s: got %d %s, want %d", c.request, c.header, recorder.Code, recorder.Body, c.want)
		}
	}
}

func TestOnlyLoopbackNeedsNoUsers(t *testing.T) {
	for ip, local := range map[string]bool{
		"127.0.0.1": true, "::1": true, "": false, "0.0.0.0": false, "::": false, "192.0.2.1": false,
	} {
		accepts := func(users map[string]string) bool {
			return (&restServer{Users: users}).Check(&net.TCPAddr{IP: net.ParseIP(ip), Port: 1}) == nil
		}
		if accepts(nil) != local {
			t.Errorf("%q without users: accepted is %t", ip, !local)
		}
		if !accepts(map[string]string{"ann": "pw"}) || accepts(map[string]string{"ann": ""}) {
			t.Errorf("%q: users must be accepted exactly if they have passwords", ip)
		}
	}
}
