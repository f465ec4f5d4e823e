package console

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"
	"testing/fstest"
	"time"

	"github.com/twmb/franz-go/pkg/sasl/plain"

	"odradek/cmd/odradek/internal/console/access"
	"odradek/cmd/odradek/internal/console/web"
	"odradek/dev/testkit/suite"
	"odradek/node/nodetest"
)

// gateClient simulates a browser that sends requests to an access.Gate. Tests control the gate's
// clock and the broker that it connects to.
type gateClient struct {
	t       *testing.T
	gate    *access.Gate
	handler http.Handler
	cookies []*http.Cookie
	now     time.Time
	// broker is the address that the seed resolves to, or "" if the seed is down.
	broker atomic.Value
	// streaming receives a value when a request for /stream has started.
	streaming chan struct{}
}

func newGateClient(t *testing.T, broker string, e access.Exposure, c *access.Cluster) *gateClient {
	g := &gateClient{t: t, now: time.Now(), streaming: make(chan struct{})}
	g.broker.Store(broker)
	c.Seeds, c.Timeout = []string{"seed.invalid:1"}, time.Minute
	if c.Dial == nil {
		c.Dial = g.dial
	}
	var err error
	if g.gate, err = access.NewGate(access.Options{Cluster: c, Exposure: e,
		Logger: slog.New(slog.DiscardHandler), Now: func() time.Time { return g.now }}); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(g.gate.Close)
	router := web.NewRouter(web.Options{})
	section := router.Section("test", fstest.MapFS{"unused.html": {}}, nil)
	section.Handle("GET /who", func(r *web.Request) error {
		_, err := fmt.Fprintf(r.Writer, "user=%q", r.Session.User)
		return err
	})
	section.Stream("GET /stream", func(r *web.Request) error {
		g.streaming <- struct{}{}
		<-r.Context().Done()
		return nil
	})
	g.handler = g.gate.Handler(router)
	return g
}

func (g *gateClient) dial(ctx context.Context, network, _ string) (net.Conn, error) {
	if address := g.broker.Load().(string); address != "" {
		return new(net.Dialer).DialContext(ctx, network, address)
	}
	return nil, errors.New("the broker is down")
}

func (g *gateClient) send(method, target string, form url.Values) response {
	r := httptest.NewRequest(method, target, strings.NewReader(form.Encode()))
	r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	for _, cookie := range g.cookies {
		r.AddCookie(cookie)
	}
	w := httptest.NewRecorder()
	g.handler.ServeHTTP(w, r)
	return response{w, g.t}
}

func (g *gateClient) get(target string) response { return g.send("GET", target, nil) }

func (g *gateClient) signIn(user, password string) response {
	r := g.send("POST", "/sign-in", url.Values{"user": {user}, "password": {password}})
	g.cookies = r.Result().Cookies()
	return r
}

// startWithPassword starts a node whose only user is alice.
func startWithPassword(t *testing.T, password string) string {
	return nodetest.Start(t, nodetest.SecurityProtocol("SASL_PLAINTEXT"),
		nodetest.Setting("sasl.enabled.mechanisms", "PLAIN"),
		nodetest.Setting("connection.failed.authentication.delay.ms", "0"),
		nodetest.Setting("sasl.jaas.config", "org.apache.kafka.common.security.plain.PlainLoginModule "+
			`required user_alice="`+password+`";`)).Addr(1)
}

func TestAccessSignIn(t *testing.T) {
	t.Parallel()
	g := newGateClient(t, startWithPassword(t, "secret"), access.Exposure{Loopback: true},
		&access.Cluster{})
	g.get("/who").expect(401)
	g.get("/assets/web/layout.css").expect(200)
	g.get("/assets/access/sign_in.css").expect(200)
	g.signIn("alice", "").expect(400)
	g.signIn("alice", strings.Repeat("x", 1<<20))
	g.get("/who").expect(401)
	for range 10 { // successes are not throttled
		g.signIn("alice", "secret").expect(303)
	}
	g.signIn("alice ", "secret").expect(303)
	g.get("/sign-out")
	g.get("/who").expect(200, `user="alice"`)

	ended := make(chan response)
	go func() { ended <- g.get("/stream") }()
	<-g.streaming
	g.send("POST", "/sign-out", nil).expect(303)
	<-ended
	g.get("/who").expect(401) // with the old cookie
	g.get("/sign-in").expect(200, "Your session has ended")

	for range 5 {
		g.signIn("alice", "wrong").expect(401, "user name or password is incorrect")
	}
	g.signIn("alice", "secret").expect(429, "Try again in 60 s")
	g.signIn("bob", "wrong").expect(401, "user name or password is incorrect")
	g.now = g.now.Add(time.Minute)
	g.signIn("alice", "secret").expect(303)
}

func TestAccessTracksListenerAndPasswordChanges(t *testing.T) {
	t.Parallel()
	plaintext := nodetest.Start(t).Addr(1)
	g := newGateClient(t, "", access.Exposure{Loopback: true}, &access.Cluster{})
	become := func(broker string) {
		g.broker.Store(broker)
		g.gate.Maintain(t.Context())
	}
	g.get("/who").expect(503, "Cannot reach the cluster", "Retrying")
	g.broker.Store(plaintext)
	g.signIn("alice", "anything")
	g.get("/who").expect(200, `user=""`)

	become(startWithPassword(t, "old"))
	g.get("/who").expect(401)
	g.signIn("alice", "old").expect(303)
	g.gate.Maintain(t.Context())
	become("")
	g.get("/who").expect(200, "alice")

	become(startWithPassword(t, "new"))
	g.get("/who").expect(401)
	g.signIn("alice", "new").expect(303)

	become(plaintext)
	g.get("/who").expect(401)
	g.signIn("alice", "new").expect(503, "no longer accepts PLAIN")
	become("")
	for range 10 { // outages are not throttled
		g.signIn("alice", "new").expect(503, "No broker responded")
	}
}

func TestAccessSurvivesASilentSeed(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	broker := startWithPassword(t, "secret")
	var silent atomic.Bool
	g := newGateClient(t, "", access.Exposure{Loopback: true}, &access.Cluster{
		Dial: func(ctx context.Context, network, address string) (net.Conn, error) {
			if address != broker && silent.Load() {
				<-ctx.Done()
			}
			return new(net.Dialer).DialContext(ctx, network, broker)
		}})
	g.signIn("alice", "secret").expect(303)
	silent.Store(true)
	g.signIn("alice", "secret").expect(303)
}

func TestAccessBeyondLoopback(t *testing.T) {
	t.Parallel()
	secured, https := startWithPassword(t, "secret"), access.Exposure{HTTPS: true}
	shared := &access.Cluster{SASL: plain.Auth{User: "alice", Pass: "secret"}.AsMechanism()}
	newGateClient(t, secured, https, &access.Cluster{}).signIn("alice", "secret").expect(303)
	newGateClient(t, secured, https, shared).get("/who").expect(403, "without sign-in")
	newGateClient(t, nodetest.Start(t).Addr(1), https, &access.Cluster{}).
		get("/who").expect(403, "without sign-in")
	newGateClient(t, secured, access.Exposure{AllowUnauthenticated: true}, &access.Cluster{}).
		signIn("alice", "secret").expect(403, "without HTTPS")
}

// wildcardListener reports a wildcard address, so that tests need not bind one.
type wildcardListener struct{ net.Listener }

func (wildcardListener) Addr() net.Addr { return &net.TCPAddr{IP: net.IPv4zero} }

func TestAccessRuleAtStartup(t *testing.T) {
	t.Parallel()
	down := func(context.Context, string, string) (net.Conn, error) { return nil, net.ErrClosed }
	shared := plain.Auth{User: "alice", Pass: "secret"}.AsMechanism()
	for i, c := range []struct {
		config  Config
		cluster *access.Cluster
		want    error
	}{
		{Config{}, &access.Cluster{}, access.ErrUnauthenticated},
		{Config{AllowPlainHTTP: true}, &access.Cluster{}, nil},
		{Config{AllowPlainHTTP: true}, &access.Cluster{SASL: shared}, access.ErrUnauthenticated},
		{Config{AllowUnauthenticated: true}, &access.Cluster{SASL: shared}, nil},
	} {
		c.config.Address, c.cluster.Seeds, c.cluster.Dial = "127.0.0.1:0", []string{"a.invalid:1"}, down
		server, err := Listen(c.config)
		if err != nil {
			t.Fatal(err)
		}
		server.listener = wildcardListener{server.listener}
		err = server.Start(t.Context(), c.cluster, slog.New(slog.DiscardHandler))
		server.Close()
		if !errors.Is(err, c.want) {
			t.Errorf("case %d: got %v, want %v", i, err, c.want)
		}
	}
}

func TestAccessEndsAStalledResponse(t *testing.T) {
	t.Parallel()
	ended := make(chan struct{})
	endless := func(w http.ResponseWriter, _ *http.Request) {
		defer close(ended)
		for chunk := make([]byte, 1<<16); ; {
			if _, err := w.Write(chunk); err != nil {
				return
			}
		}
	}
	server := httptest.NewServer(limitWrites(http.HandlerFunc(endless), 20*time.Millisecond))
	defer server.Close()
	if unread, err := server.Client().Get(server.URL); err == nil {
		defer unread.Body.Close()
	}
	<-ended
}
