package schemas_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/dev/testkit/suite"
	"odradek/node/nodetest"
	"odradek/schema/registry/registrytest"
	"odradek/streams"
	"odradek/streams/schemas"
)

// serve starts a registry with TLS and a password. It fails as many requests as down says.
func serve(t *testing.T, down *atomic.Int64) schemas.Config {
	handler := registrytest.Handler()
	server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if _, password, _ := r.BasicAuth(); password != "secret" {
			w.WriteHeader(http.StatusUnauthorized)
		} else if down.Add(-1) >= 0 {
			w.WriteHeader(http.StatusServiceUnavailable)
		} else {
			handler.ServeHTTP(w, r)
		}
	}))
	t.Cleanup(server.Close)
	return schemas.Config{URLs: []string{server.URL}, User: "app", Password: "secret",
		TLS: server.Client().Transport.(*http.Transport).TLSClientConfig, Timeout: time.Minute,
		Logger: slog.New(slog.DiscardHandler)}
}

func TestConnect(t *testing.T) {
	var down atomic.Int64
	config := serve(t, &down)
	register := func(ctx context.Context) error {
		return second(schemas.Avro[Order](suite.Must(schemas.Connect(config)), "s", "").Register(ctx))
	}
	down.Store(1)
	expect(t, register(t.Context()), "")
	cancelled, cancel := context.WithCancel(t.Context())
	cancel()
	expect(t, register(cancelled), "context canceled")
	config.Password = "wrong"
	expect(t, register(t.Context()), "denied access")
	config.URLs = []string{"127.0.0.1:8081"}
	expect(t, second(schemas.Connect(config)), "https://")
	expect(t, second(schemas.Connect(schemas.Config{})), "has the form")
}

// deployment runs applications on a real node, one at a time.
type deployment struct {
	t      *testing.T
	config streams.Config
	client *kgo.Client
}

func deploy(t *testing.T) deployment {
	suite.LongOnly(t)
	addrs := nodetest.Start(t, nodetest.Topic("in", 1), nodetest.Topic("rows", 1)).Addrs()
	client := suite.Must(kgo.NewClient(kgo.SeedBrokers(addrs...)))
	t.Cleanup(client.Close)
	return deployment{t, streams.Config{Bootstrap: addrs, StateDir: t.TempDir(), OnError: noRetries,
		Logger: slog.New(slog.NewTextHandler(t.Output(), nil))}, client}
}

func (d deployment) start(topology *streams.Topology) (app *streams.App, stop func()) {
	app = suite.Must(streams.NewApp(topology, d.config))
	ctx, cancel := context.WithCancel(background)
	result := make(chan error)
	go func() { result <- app.Run(ctx) }()
	stop = sync.OnceFunc(func() { cancel(); expect(d.t, <-result, "") })
	d.t.Cleanup(stop)
	return app, stop
}

func (d deployment) produce(topic string, key, value []byte) {
	record := &kgo.Record{Topic: topic, Key: key, Value: value}
	expect(d.t, d.client.ProduceSync(d.t.Context(), record).FirstErr(), "")
}

func (d deployment) await(condition func() (bool, any)) {
	d.t.Helper()
	suite.Eventually(d.t, time.Minute, func() error {
		if ok, state := condition(); !ok {
			return fmt.Errorf("got %+v", state)
		}
		return nil
	})
}

func TestRestartDuringAnOutage(t *testing.T) {
	d := deploy(t)
	var down atomic.Int64
	r := suite.Must(schemas.Connect(serve(t, &down)))
	start := func() (*streams.App, *streams.StoreView[string, Order], func()) {
		topology := streams.NewTopology("app")
		streams.FromTable(topology, "in", "t", streams.String, schemas.Avro[Order](r, "s", ""))
		app, stop := d.start(topology)
		return app, suite.Must(streams.QueryStore[string, Order](app, "t")), stop
	}
	value := suite.Must(schemas.Avro[Order](r, "s", "").Append(nil, Order{"tea", 1}))
	d.produce("in", []byte("a"), value)
	_, view, stop := start()
	d.await(func() (bool, any) { _, found, err := view.Get("a"); return found, err })
	stop()

	down.Store(1 << 40)
	d.produce("in", []byte("b"), value)
	app, view, _ := start()
	d.await(func() (bool, any) { m := app.Metrics(); return m.Retries > 2, m })
	if _, _, err := view.Get("a"); !errors.Is(err, streams.ErrUnavailable) {
		t.Errorf("a query returned %v", err)
	}
	down.Store(0)
	d.await(func() (bool, any) { _, found, err := view.Get("b"); return found, err })
	if m := app.Metrics(); m.DeadLettered != 0 {
		t.Errorf("got %+v", m)
	}
}

func TestGlobalTableAfterAChangeOfID(t *testing.T) {
	d, r := deploy(t), schemas.InMemory()
	joining := func(keys streams.Codec[string]) *streams.Topology {
		topology := streams.NewTopology("app")
		rows := streams.FromGlobalTable(topology, "rows", "rows", keys, streams.String)
		streams.JoinGlobal(streams.From(topology, "in", streams.String, streams.String), rows,
			func(k, _ string) string { return k }, func(_, row string) string { return row })
		return topology
	}
	keys := stringKeys(r, 1, false)
	d.produce("rows", suite.Must(keys.Append(nil, "a")), []byte("row"))
	app, stop := d.start(joining(keys))
	view := suite.Must(streams.QueryStore[string, string](app, "rows"))
	d.await(func() (bool, any) { _, found, err := view.Get("a"); return found, err })
	stop()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	expect(t, streams.Run(ctx, joining(stringKeys(r, 2, false)), d.config), "the schema ID 1")
}
