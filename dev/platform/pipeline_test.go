package platform

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"log/slog"
	"maps"
	"net/http/httptest"
	"os"
	"sync"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"odradek/client/connectapi"
	"odradek/dev/testkit/suite"
	"odradek/jepsen/testserver"
	"odradek/netio/loopback"
	"odradek/streams"
	"odradek/streams/schemas"
)

const ordersTopic = "shop.public.orders"

// pipeline is the applications on a cluster. Except for the registry, they run as the user app.
type pipeline struct {
	*cluster
	postgres         *testserver.PostgresServer
	endpoint         *endpoint
	endpointURL      string
	registry, worker string
	api              *connectapi.Client
	// stopStream ends the stream application. streamExit has its result.
	stopStream func()
	streamExit chan error
}

func newPipeline(t *testing.T, binary string) *pipeline {
	p := &pipeline{cluster: newCluster(t, binary), postgres: testserver.Postgres(t),
		endpoint: newEndpoint(t), registry: loopback.MustFreeAddress(t),
		worker: loopback.MustFreeAddress(t)}
	p.api = &connectapi.Client{URL: "http://" + p.worker, User: "app", Password: password}
	server := httptest.NewServer(p.endpoint)
	t.Cleanup(server.Close)
	p.endpointURL = server.URL
	p.sql("CREATE DATABASE copy")
	p.sql("CREATE TABLE orders (id bigserial PRIMARY KEY, customer text NOT NULL, " +
		"cents bigint NOT NULL)")
	p.run("users", "add", "app", "--password-stdin")
	p.run("users", "add", "stranger", "--password-stdin")
	p.run("acls", "allow", "app", "all", "*", "--group", "*", "--transactional-id", "*", "--yes")
	for _, topic := range []string{ordersTopic, "charges", "totals"} {
		p.run("topics", "create", topic, "-p", "2", "-c", "remote.storage.enable=true",
			"-c", "retention.ms=-1")
	}
	// These records are soon only in the bucket, in each version's format.
	p.run("topics", "alter", ordersTopic, "-c", "segment.ms=2s", "-c", "local.retention.ms=2s",
		"--yes")
	p.run("queues", "create", "mail", "--topic", "charges", "--yes",
		"-c", "share.isolation.level=read_committed")
	p.startRegistry()
	p.startApplications()
	for name, config := range p.connectors() {
		p.await(func() error { return p.api.Put(t.Context(), name, config) })
	}
	return p
}

func (p *pipeline) sql(statement string) [][]string {
	rows, err := p.postgres.Query(p.t.Context(), "postgres", statement)
	suite.NoError(p.t, err)
	return rows
}

// write inserts the next orders.
func (p *pipeline) write() {
	p.sql("INSERT INTO orders (customer, cents) SELECT 'c' || n % 7, n * n + " +
		"(SELECT count(*) FROM orders) FROM generate_series(1, 30) n")
}

func (p *pipeline) connectors() map[string]map[string]string {
	all := map[string]map[string]string{
		"capture": {"connector.class": "postgres-source", "topic.prefix": "shop",
			"database.hostname": "127.0.0.1", "database.port": fmt.Sprint(p.postgres.Port),
			"database.user": p.postgres.User, "database.password": p.postgres.Password,
			"database.dbname": "postgres", "transforms": "row",
			"transforms.row.type": "ExtractNewRecordState"},
		// The table has no key, so a repeated record is visible.
		"replica": {"connector.class": "postgres-sink", "topics": ordersTopic,
			"connection.url": p.postgres.URL("copy"), "collection.name.format": "orders",
			"schema.evolution": "basic", "insert.mode": "insert"},
		"archive": {"connector.class": "s3-sink", "topics": ordersTopic, "store.url": p.s3.Endpoint,
			"s3.bucket.name": p.s3.Bucket, "aws.access.key.id": p.s3.AccessKey,
			"aws.secret.access.key": p.s3.SecretKey, "rotate.schedule.interval.ms": "1000"},
	}
	for _, config := range all {
		maps.Copy(config, map[string]string{"value.converter": "AvroConverter",
			"value.converter.schema.registry.url":  "http://" + p.registry,
			"value.converter.basic.auth.user.info": "app:" + password})
	}
	all["hook"] = map[string]string{"connector.class": "http-sink", "topics": "charges,totals",
		"http.api.url": p.endpointURL + "/${topic}", "batch.max.size": "4", "batch.separator": ","}
	return all
}

func (p *pipeline) startRegistry() {
	p.start("registry", "admin", "registry", "--listen", p.registry)
}

func (p *pipeline) startApplications() {
	p.startWorker()
	p.startQueue()
	p.startStream()
}

func (p *pipeline) startWorker() {
	p.start("worker", "app", "connect", "worker", "--listen", p.worker, "--allow-host", "127.0.0.1")
}

func (p *pipeline) startQueue() {
	p.start("queue", "app", "queues", "work", "mail", "--concurrency", "4", "--", "sh", "-c",
		`read -r job; echo "$job" >>"$0"`, p.path("jobs"))
}

type order struct {
	ID       int64  `avro:"id"`
	Customer string `avro:"customer"`
	Cents    int64  `avro:"cents"`
}

func (o order) String() string { return fmt.Sprintf("%d:%s:%d", o.ID, o.Customer, o.Cents) }

const orderSchema = `{"type": "record", "name": "Value", "namespace": "shop.public.orders",
	"fields": [{"name": "id", "type": "long"}, {"name": "customer", "type": "string"},
	{"name": "cents", "type": "long"}]}`

// topology copies each order to charges, and sums the IDs and cents of each customer in totals. Its
// repartition topic and its store have Avro values.
func topology(registry *schemas.Registry) *streams.Topology {
	t := streams.NewTopology("billing")
	codec := schemas.Avro[order](registry, "billing-value", orderSchema)
	orders := streams.From(t, ordersTopic, streams.String, codec)
	streams.MapValues(orders, order.String).To("charges", streams.String, streams.String)
	customer := func(_ string, o order) string { return o.Customer }
	add := func(sum, o order) order { return order{sum.ID + o.ID, o.Customer, sum.Cents + o.Cents} }
	sums := streams.GroupBy(orders, "customers", customer, streams.String, codec).Reduce("sums", add)
	streams.MapValues(sums.ToStream(), order.String).To("totals", streams.String, streams.String)
	return t
}

// startStream runs the application in this process. Its local state survives every disaster.
func (p *pipeline) startStream() {
	registry, err := schemas.Connect(schemas.Config{URLs: []string{"http://" + p.registry},
		User: "app", Password: password})
	suite.NoError(p.t, err)
	authority, err := os.ReadFile(p.path("tls/ca.pem"))
	suite.NoError(p.t, err)
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(authority)
	log, err := os.Create(p.logPath("stream"))
	suite.NoError(p.t, err)
	config := streams.Config{Bootstrap: p.brokers, StateDir: p.path("stream"),
		Logger: slog.New(slog.NewTextHandler(log, nil)),
		ClientOptions: []kgo.Opt{kgo.DialTLSConfig(&tls.Config{RootCAs: roots}),
			kgo.SASL(scram.Auth{User: "app", Pass: password}.AsSha256Mechanism())}}
	ctx, cancel := context.WithCancel(p.t.Context())
	exit := make(chan error, 1)
	var running sync.WaitGroup
	running.Go(func() {
		defer log.Close()
		exit <- streams.Run(ctx, topology(registry), config)
	})
	p.streamExit = exit
	p.stopStream = func() {
		cancel()
		running.Wait()
	}
	p.t.Cleanup(p.stopStream)
}
