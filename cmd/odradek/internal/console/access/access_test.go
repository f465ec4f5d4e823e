package access

import (
	"encoding/base64"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"testing"
	"time"

	"odradek/client/saslcheck"
)

func TestProtect(t *testing.T) {
	handler := Protect(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}),
		[]string{"Kafka.example:443"})
	for _, c := range []struct {
		method, host, origin, site, dest string
		want                             int
	}{
		{"GET", "localhost:8080", "", "", "", 200},
		{"GET", "127.0.0.1", "", "", "", 200},
		{"GET", "[::1]:8080", "", "", "", 200},
		{"GET", "kafka.EXAMPLE.:8080", "", "", "", 200},
		{"GET", "localhost.other.example", "", "", "", 421},
		{"GET", "127.0.0.1.other.example", "", "", "", 421},
		{"GET", "", "", "", "", 421},
		{"GET", "localhost", "", "cross-site", "document", 200},
		{"GET", "localhost", "", "cross-site", "image", 403},
		{"GET", "localhost", "", "same-site", "iframe", 403},
		{"POST", "kafka.example", "https://kafka.example", "", "", 200},
		{"POST", "127.0.0.1:8080", "https://kafka.example", "same-origin", "document", 200},
		{"POST", "localhost:8080", "http://localhost:8081", "same-site", "document", 403},
		{"POST", "localhost:8080", "http://localhost:8081", "", "", 403},
		{"POST", "localhost", "null", "", "", 403},
	} {
		w, r := httptest.NewRecorder(), httptest.NewRequest(c.method, "/", nil)
		r.Host = c.host
		r.Header = http.Header{"Origin": {c.origin}, "Sec-Fetch-Site": {c.site},
			"Sec-Fetch-Dest": {c.dest}}
		handler.ServeHTTP(w, r)
		if w.Code != c.want || w.Header().Get("Content-Security-Policy") == "" {
			t.Errorf("%+v: status %d, header %v", c, w.Code, w.Header())
		}
	}
}

func TestExposure(t *testing.T) {
	for exposure, want := range map[Exposure][2]error{
		{Loopback: true}:             {nil, nil},
		{}:                           {ErrUnauthenticated, ErrPlainHTTP},
		{HTTPS: true}:                {ErrUnauthenticated, nil},
		{AllowPlainHTTP: true}:       {ErrUnauthenticated, nil},
		{AllowUnauthenticated: true}: {nil, ErrPlainHTTP},

		{Loopback: true, HasCertificate: true}:                             {ErrSharedCertificate, nil},
		{Loopback: true, HasCertificate: true, AllowUnauthenticated: true}: {nil, nil},
	} {
		for i, signIn := range []bool{false, true} {
			if err := exposure.Check(signIn); !errors.Is(err, want[i]) {
				t.Errorf("%+v, sign-in %t: got %v, want %v", exposure, signIn, err, want[i])
			}
		}
	}
}

func TestReturnURL(t *testing.T) {
	for _, next := range []string{"/topics", `/groups/a%2F%5Cb?q=\d&page=2`} {
		if got := returnURL(next); got != next {
			t.Errorf("returnURL(%q) = %q", next, got)
		}
	}
	for _, next := range []string{"", "topics", "//other.example", `/\other.example`,
		"/\t/other.example", `/a/../\other.example`, `/#/../\other.example`, "https://other.example",
		"javascript:1", "/sign-out", "/a/../sign-in", "/%zz", "/%2e%2E/other"} {
		if got := returnURL(next); got != "/" {
			t.Errorf("returnURL(%q) = %q", next, got)
		}
	}
}

func TestSessionCookie(t *testing.T) {
	const plain, secure = "=t; Path=/; HttpOnly; ", "=t; Path=/; HttpOnly; Secure; "
	for _, c := range []struct{ target, origin, want string }{
		{"http://localhost:8080/", "", "odradek-session-8080" + plain},
		{"https://localhost:8443/", "", "__Host-odradek-session-8443" + secure},
		{"http://kafka.example/", "https://kafka.example", "odradek-session" + secure},
	} {
		r := httptest.NewRequest("POST", c.target, nil)
		r.Header.Set("Origin", c.origin)
		if got := sessionCookie(r, "t").String(); got != c.want+"SameSite=Lax" {
			t.Errorf("%s: %s", c.target, got)
		}
	}
}

func TestBearerForm(t *testing.T) {
	token := "e30." + base64.RawURLEncoding.EncodeToString([]byte(`{"sub":"alice"}`)) + ".c2ln\n"
	values := url.Values{"mechanism": {bearer}, "user": {"admin"}, "token": {token}}
	if s, problem := (&signInForm{Bearer: true}).read(values); s == nil || s.user != "alice" {
		t.Errorf("got %+v, %q; want the token's subject as the user", s, problem)
	}
	if s, _ := (&signInForm{Mechanisms: saslcheck.PasswordMechanisms}).read(values); s != nil {
		t.Error("a mechanism that is not enabled was accepted")
	}
}

// addSession stores a session that never connects.
func addSession(t *testing.T, store *sessionStore, user string, now time.Time) string {
	s, err := (&Cluster{Seeds: []string{"unused.invalid:1"}}).newSession(user, nil)
	if err != nil {
		t.Fatal(err)
	}
	return store.add(&session{web: s, user: user}, now)
}

func TestSessionExpiry(t *testing.T) {
	store, start := &sessionStore{}, time.Now()
	defer store.close()
	idle := addSession(t, store, "alice", start)
	streaming := store.acquire(addSession(t, store, "alice", start), start)
	if store.acquire(idle, start.Add(idleTimeout)) != nil {
		t.Error("an idle session is usable")
	}
	if live := store.expire(start.Add(lifetimeMax - 1)); len(live) != 1 || live[0] != streaming {
		t.Errorf("got %v, want only the session with an open request", live)
	}
	if len(store.expire(start.Add(lifetimeMax))) != 0 {
		t.Error("a session exceeded its lifetime")
	}
}

func TestSessionLimits(t *testing.T) {
	store, now := &sessionStore{}, time.Now()
	defer store.close()
	oldest := addSession(t, store, "bob", now)
	for range sessionsPerUserMax + 1 {
		addSession(t, store, "alice", now.Add(time.Second))
	}
	if len(store.sessions) != sessionsPerUserMax+1 || store.acquire(oldest, now) == nil {
		t.Errorf("%d sessions; want alice to evict only her own", len(store.sessions))
	}
	for i := range sessionsMax - sessionsPerUserMax {
		addSession(t, store, fmt.Sprint(i), now.Add(time.Second))
	}
	if len(store.sessions) != sessionsMax || store.acquire(oldest, now) != nil {
		t.Errorf("%d sessions; want the least recently used one evicted", len(store.sessions))
	}
}
