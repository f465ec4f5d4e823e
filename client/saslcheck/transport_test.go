package saslcheck

import (
	"net/http"
	"net/http/httptest"
	"testing"
)

// challenger rejects requests without credentials, in its realm.
type challenger string

func (realm challenger) RoundTrip(r *http.Request) (*http.Response, error) {
	w := httptest.NewRecorder()
	if r.Header.Get("Authorization") == "" {
		w.Header().Set("WWW-Authenticate", `Basic realm="`+string(realm)+`"`)
		w.WriteHeader(http.StatusUnauthorized)
	}
	return w.Result(), nil
}

func TestCredentialsReachOnlyOdradekOverAPrivateConnection(t *testing.T) {
	for _, c := range []struct {
		url   string
		realm challenger
		sent  bool
	}{
		{"http://127.0.0.1:1", "Odradek Connect worker", true},
		{"http://localhost:1", "Odradek Connect worker", true},
		{"https://w.example", "Odradek Connect worker", true},
		{"http://w.example", "Odradek Connect worker", false},
		{"http://127.0.0.1:1", "connect", false},
	} {
		transport := Transport{Next: c.realm,
			Authorization: func(*http.Request) (string, error) { return "Bearer token", nil }}
		response, err := transport.RoundTrip(httptest.NewRequest(http.MethodGet, c.url, nil))
		if err != nil || (response.StatusCode == http.StatusOK) != c.sent {
			t.Errorf("%+v: got %v, %v", c, response, err)
		}
	}
}
