package site

import (
	"net/http/httptest"
	"strings"
	"testing"

	"odradek/lab/playground"
)

func TestServer(t *testing.T) {
	handler := NewServer(playground.NewService(0)).Handler
	for _, c := range []struct {
		method, url, header string
		status              int
		body                string
	}{
		{"GET", "http://localhost/", "", 200, "default-src 'none'"},
		{"GET", "http://127.0.0.1/replicas.js", "", 200, "replicaRow"},
		{"GET", "http://localhost/server.go", "", 404, ""},
		{"GET", "http://other.test/", "", 403, "not served"},
		{"GET", "http://localhost/", "Sec-Fetch-Site=cross-site", 403, "other web sites"},
		{"POST", "http://localhost/api", "Origin=http://localhost", 200, `{"catalog":`},
		{"POST", "http://localhost/api", "Origin=http://localhost:81", 403, "other web sites"},
		{"POST", "http://localhost/api", "Origin=null", 403, "other web sites"},
		{"POST", "http://localhost/", "", 405, ""},
	} {
		request := httptest.NewRequest(c.method, c.url, strings.NewReader(`{"op":"catalog"}`))
		if name, value, ok := strings.Cut(c.header, "="); ok {
			request.Header.Set(name, value)
		}
		response := httptest.NewRecorder()
		handler.ServeHTTP(response, request)
		if response.Code != c.status || !strings.Contains(response.Body.String(), c.body) {
			t.Errorf("%+v: got %d %.100s", c, response.Code, response.Body)
		}
	}
}
