package nodelogin

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"encoding/base64"
	"encoding/pem"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/go-jose/go-jose/v4"
	"github.com/go-jose/go-jose/v4/jwt"
	"github.com/youmark/pkcs8"

	"odradek/core/metadata/config"
	"odradek/dev/testkit/suite"
)

func unsigned(id int, left time.Duration) string {
	return "e30." + base64.RawURLEncoding.EncodeToString(
		fmt.Appendf(nil, `{"jti":"%d","exp":%d}`, id, time.Now().Add(left).Unix())) + ".c2ln"
}

func write(t *testing.T, text string) string {
	path := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func loginAt(url string) config.OAuthLogin {
	return config.OAuthLogin{TokenURL: url, ClientID: "id", ClientSecret: "hunter2", Scope: "a b",
		RefreshFactor: 800, ConnectTimeout: time.Minute, ReadTimeout: time.Minute}
}

func serve(t *testing.T, handler http.HandlerFunc) config.OAuthLogin {
	server := httptest.NewServer(handler)
	t.Cleanup(server.Close)
	return loginAt(server.URL + "/token?key=hunter2")
}

func TestResponses(t *testing.T) {
	valid := unsigned(1, time.Hour)
	for _, c := range []struct {
		status     int
		body, want string
	}{
		{200, `{"access_token":"` + valid + `"}`, "auth=Bearer " + valid + "\x01zone=a\x01"},
		{201, `{"id_token":"` + valid + `"}`, valid},
		{200, `{"access_token":"hunter2"}`, "not a JWT"},
		{200, `{"access_token":"e30.e30.c2ln"}`, "exp claim"},
		{200, `{"access_token":"` + unsigned(1, -time.Hour) + `"}`, "has expired"},
		{200, `<html>hunter2`, "no access_token"},
		{200, strings.Repeat(" ", oauthBytesMax+1), "exceeds"},
		{401, `{"error":"invalid_client","error_description":"hunter2"}`, `"invalid_client"`},
		{307, ``, "307"},
	} {
		login := serve(t, func(w http.ResponseWriter, q *http.Request) {
			if id, secret, _ := q.BasicAuth(); id != "id" || secret != "hunter2" ||
				q.PostFormValue("grant_type") != "client_credentials" || q.PostFormValue("scope") != "a b" {
				t.Errorf("request %v with the form %v", q.Header, q.PostForm)
			}
			w.Header().Set("Location", "/elsewhere")
			w.WriteHeader(c.status)
			fmt.Fprint(w, c.body)
		})
		login.Extensions = map[string]string{"zone": "a"}
		_, first, err := suite.Must(newTokenSource(login)).Mechanism().Authenticate(t.Context(), "")
		got := fmt.Sprint(string(first), err)
		if !strings.Contains(got, c.want) || strings.Contains(got, "hunter2") {
			t.Errorf("%d %.50s: got %q, want %q", c.status, c.body, got, c.want)
		}
	}
}

func TestCredentialsAreURLEncodedOnRequest(t *testing.T) {
	for encode, want := range map[string]string{"": "a b:c+/", "true": "a+b:c%2B%2F"} {
		endpoint := serve(t, func(w http.ResponseWriter, q *http.Request) {
			if id, secret, _ := q.BasicAuth(); id+":"+secret != want {
				t.Errorf("got %s:%s, want %s", id, secret, want)
			}
			fmt.Fprintf(w, `{"access_token":%q}`, unsigned(1, time.Hour))
		}).TokenURL
		module := config.LoginModule{Options: []config.Entry{{Name: "clientId", Value: "a b"},
			{Name: "clientSecret", Value: "c+/"}}}
		settings := map[string]string{"sasl.oauthbearer.token.endpoint.url": endpoint,
			"sasl.oauthbearer.header.urlencode": encode}
		lookUp := func(name string) string { return settings[name] }
		login := suite.Must(config.ParseOAuthLogin(module, lookUp))
		mechanism := suite.Must(newTokenSource(login)).Mechanism()
		if _, _, err := mechanism.Authenticate(t.Context(), ""); err != nil {
			t.Error(err)
		}
	}
}

func TestUnsafeURLsAreRejected(t *testing.T) {
	for _, url := range []string{"http://idp.invalid/token", "ftp://localhost", "https:", "%", "a"} {
		if _, err := newTokenSource(loginAt(url)); err == nil {
			t.Errorf("%s was accepted", url)
		}
	}
}

func TestTheModuleMayNameATruststore(t *testing.T) {
	server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprintf(w, `{"access_token":%q}`, unsigned(1, time.Hour))
	}))
	defer server.Close()
	trust := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})
	for _, trusted := range []bool{false, true} {
		module := config.LoginModule{Options: []config.Entry{{Name: "clientId", Value: "id"},
			{Name: "clientSecret", Value: "secret"}}}
		if trusted {
			module.Options = append(module.Options,
				config.Entry{Name: config.SSLTruststoreLocation, Value: write(t, string(trust))})
		}
		settings := map[string]string{"sasl.oauthbearer.token.endpoint.url": server.URL}
		lookUp := func(name string) string { return settings[name] }
		login := suite.Must(config.ParseOAuthLogin(module, lookUp))
		if _, err := suite.Must(newTokenSource(login)).Token(t.Context()); (err == nil) != trusted {
			t.Errorf("trusted: %v, error: %v", trusted, err)
		}
	}
}

// A rejected token stays in use while the endpoint hangs and fails, and is then replaced.
func TestRenewal(t *testing.T) {
	var requests atomic.Int32
	hanging, release := make(chan struct{}), make(chan struct{})
	s := suite.Must(newTokenSource(serve(t, func(w http.ResponseWriter, _ *http.Request) {
		n := requests.Add(1)
		if n == 2 {
			close(hanging)
			<-release
			w.WriteHeader(http.StatusServiceUnavailable)
		}
		fmt.Fprintf(w, `{"access_token":%q}`, unsigned(int(n), time.Hour))
	})))
	var running sync.WaitGroup
	defer running.Wait()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	results := make(chan error, 3)
	running.Go(func() { s.Renew(ctx, func(err error) { results <- err }) })
	<-results
	first := suite.Must(s.Token(ctx))
	s.Rejected("")
	<-hanging
	during := suite.Must(s.Token(ctx))
	close(release)
	failure, success := <-results, <-results
	if during != first || failure == nil || success != nil || suite.Must(s.Token(ctx)) == first ||
		requests.Load() != 3 {
		t.Errorf("%d requests, with the results %v and %v", requests.Load(), failure, success)
	}
}

func TestATokenFileIsReadAgain(t *testing.T) {
	path := write(t, "")
	s := suite.Must(newTokenSource(loginAt("file:" + path)))
	if _, err := s.Token(t.Context()); err == nil {
		t.Error("an empty file has a token")
	}
	one, two := unsigned(1, time.Hour), unsigned(2, time.Hour)
	for _, c := range [][2]string{{one + "\n", one}, {"", one}, {two, two}} {
		if err := os.WriteFile(path, []byte(c[0]), 0o600); err != nil {
			t.Fatal(err)
		}
		if got, err := s.Token(t.Context()); got != c[1] {
			t.Errorf("file %q: token %q, error %v", c[0], got, err)
		}
	}
}

func TestAssertions(t *testing.T) {
	key := suite.Must(ecdsa.GenerateKey(elliptic.P256(), rand.Reader))
	sealed := pem.EncodeToMemory(&pem.Block{Type: "ENCRYPTED PRIVATE KEY",
		Bytes: suite.Must(pkcs8.MarshalPrivateKey(key, []byte("phrase"), nil))})
	for field, grant := range map[string]bool{"client_assertion": false, "assertion": true} {
		login := serve(t, func(w http.ResponseWriter, q *http.Request) {
			var claims jwt.Claims
			algorithms := []jose.SignatureAlgorithm{jose.ES256}
			signed := suite.Must(jwt.ParseSigned(q.PostFormValue(field), algorithms))
			if signed.Claims(key.Public(), &claims) != nil || signed.Headers[0].KeyID != "k1" ||
				claims.Validate(jwt.Expected{Issuer: "me", Subject: "file"}) != nil || claims.ID == "" ||
				q.Header.Get("Authorization") != "" ||
				strings.HasSuffix(q.PostFormValue("grant_type"), "jwt-bearer") != grant {
				t.Errorf("claims %+v in the form %v", claims, q.PostForm)
			}
			fmt.Fprintf(w, `{"access_token":%q}`, unsigned(1, time.Hour))
		})
		login.Assertion = &config.OAuthAssertion{Grant: grant, Algorithm: "ES256", Issuer: "me",
			Subject: "setting", KeyFile: write(t, string(sealed)), Passphrase: "phrase", IncludeID: true,
			TemplateFile: write(t, `{"header":{"kid":"k1"},"payload":{"sub":"file"}}`), Lifetime: time.Hour}
		if _, err := suite.Must(newTokenSource(login)).Token(t.Context()); err != nil {
			t.Error(err)
		}
		login.Assertion.Algorithm = "RS256"
		if _, err := newTokenSource(login); err == nil {
			t.Error("an EC key was accepted for RS256")
		}
	}
}

func TestRefreshDelay(t *testing.T) {
	login := &config.OAuthLogin{RefreshFactor: 500, RefreshJitter: 250,
		RefreshPeriodMin: 200 * time.Second, RefreshBuffer: 100 * time.Second}
	for _, c := range []struct{ left, random, want float64 }{
		{1000, 0, 500}, {1000, 0.5, 625}, {320, 0, 200}, {320, 1, 220}, {100, 0, 50}, {0.1, 0, 1},
	} {
		got := refreshDelay(login, time.Duration(c.left*float64(time.Second)), c.random)
		if got.Seconds() != c.want {
			t.Errorf("%+v: got %v", c, got)
		}
	}
}

func FuzzParseToken(f *testing.F) {
	f.Add(unsigned(1, time.Hour))
	f.Fuzz(func(t *testing.T, text string) {
		now := time.Now()
		if token, err := parseToken(text, now); err == nil &&
			(!token.validAt(now) || token.expires.Sub(now) > tokenLifetimeMax ||
				strings.Contains(text, "\x01")) {
			t.Errorf("accepted %+v", token)
		}
	})
}
