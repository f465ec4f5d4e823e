package streams_test

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"log/slog"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/plain"

	"odradek/dev/testkit/suite"
	"odradek/netio/certs"
	"odradek/node/nodetest"
	"odradek/streams"
)

// startSecureBroker starts a SASL_SSL broker with ACLs. It returns the broker's addresses and a
// function that builds the client options for a user.
func startSecureBroker(t *testing.T) ([]string, func(user, password string) []kgo.Opt) {
	authority, err := certs.NewAuthority("test", time.Now().Add(time.Hour))
	if err != nil {
		t.Fatal(err)
	}
	server, err := authority.Issue("node", "127.0.0.1")
	if err != nil {
		t.Fatal(err)
	}
	cluster := nodetest.Start(t, nodetest.Topic("shop-in", 1), nodetest.Topic("shop-out", 1),
		nodetest.SecurityProtocol("SASL_SSL"), nodetest.Setting("ssl.keystore.type", "PEM"),
		nodetest.Setting("ssl.keystore.key", server.Key),
		nodetest.Setting("ssl.keystore.certificate.chain", server.Certificate),
		nodetest.Setting("sasl.enabled.mechanisms", "PLAIN"),
		nodetest.Setting("listener.name.sasl_ssl.plain.sasl.jaas.config",
			"org.apache.kafka.common.security.plain.PlainLoginModule required "+
				`user_admin="secret" user_shop="secret" user_guest="secret";`),
		nodetest.Setting("authorizer.class.name",
			"org.apache.kafka.metadata.authorizer.StandardAuthorizer"),
		nodetest.Setting("super.users", "User:ANONYMOUS;User:admin"))
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM([]byte(authority.Certificate))
	return cluster.Addrs(), func(user, password string) []kgo.Opt {
		return []kgo.Opt{kgo.DialTLSConfig(&tls.Config{RootCAs: roots}),
			kgo.SASL(plain.Auth{User: user, Pass: password}.AsMechanism())}
	}
}

// The application's user has permissions only on names that start with the application ID.
func TestRunOverTLSWithSASL(t *testing.T) {
	t.Parallel()
	brokers, login := startSecureBroker(t)
	ctx, cancel := context.WithTimeout(t.Context(), suite.WaitTimeout)
	defer cancel()
	admin, err := kgo.NewClient(append(login("admin", "secret"), kgo.SeedBrokers(brokers...),
		kgo.ConsumeTopics("shop-out"), kgo.FetchIsolationLevel(kgo.ReadCommitted()),
		kgo.DisableClientMetrics())...)
	if err != nil {
		t.Fatal(err)
	}
	defer admin.Close()
	_, err = kadm.NewClient(admin).CreateACLs(ctx, kadm.NewACLs().Allow("User:shop").
		Topics("shop-").Groups("shop").TransactionalIDs("shop-").
		ResourcePatternType(kadm.ACLPatternPrefixed).
		Operations(kadm.OpRead, kadm.OpWrite, kadm.OpCreate, kadm.OpDelete))
	input := &kgo.Record{Topic: "shop-in", Value: []byte("tea")}
	if err := errors.Join(err, admin.ProduceSync(ctx, input).FirstErr()); err != nil {
		t.Fatal(err)
	}
	topology, text := streams.NewTopology("shop"), streams.String
	streams.GroupBy(streams.From(topology, "shop-in", text, text), "items",
		func(_, item string) string { return item }, text, text).
		Count("counts").ToStream().To("shop-out", text, streams.Decimal)
	run := func(user, password string) error {
		return streams.Run(ctx, topology, streams.Config{
			Bootstrap: brokers, ClientOptions: login(user, password), StateDir: t.TempDir(),
			Logger: slog.New(slog.NewTextHandler(t.Output(), nil))})
	}

	if err := run("shop", "typo"); !errors.Is(err, kerr.SaslAuthenticationFailed) {
		t.Errorf("Run with a wrong password = %v", err)
	}
	if err := run("guest", "secret"); !errors.Is(err, kerr.TopicAuthorizationFailed) {
		t.Errorf("Run without permissions = %v", err)
	}
	output := make(chan []*kgo.Record, 1)
	go func() {
		defer cancel()
		output <- admin.PollFetches(ctx).Records()
	}()
	if err := run("shop", "secret"); err != nil {
		t.Fatal(err)
	}
	if got := <-output; len(got) != 1 || string(got[0].Key) != "tea" || string(got[0].Value) != "1" {
		t.Errorf("the output is %v, want tea=1", got)
	}
}
