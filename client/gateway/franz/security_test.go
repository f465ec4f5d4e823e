package franz

import (
	"crypto/tls"
	"crypto/x509"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"odradek/client/gateway"
	"odradek/dev/testkit/suite"
	"odradek/netio/certs"
	"odradek/node/nodetest"
)

// startSecure starts a SASL_SSL broker whose user "guest" has no permissions.
func startSecure(t *testing.T) (seeds []string, trust, guest kgo.Opt) {
	authority, err := certs.NewAuthority("test", time.Now().Add(time.Hour))
	suite.NoError(t, err)
	server, err := authority.Issue("node", "127.0.0.1")
	suite.NoError(t, err)
	cluster := nodetest.Start(t, nodetest.Topic("events", 1), nodetest.SecurityProtocol("SASL_SSL"),
		nodetest.Setting("ssl.keystore.type", "PEM"), nodetest.Setting("ssl.keystore.key", server.Key),
		nodetest.Setting("ssl.keystore.certificate.chain", server.Certificate),
		nodetest.Setting("sasl.enabled.mechanisms", "PLAIN"),
		nodetest.Setting("listener.name.sasl_ssl.plain.sasl.jaas.config",
			`org.apache.kafka.common.security.plain.PlainLoginModule required user_guest="secret";`),
		nodetest.Setting("authorizer.class.name",
			"org.apache.kafka.metadata.authorizer.StandardAuthorizer"),
		nodetest.Setting("super.users", "User:ANONYMOUS"))
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM([]byte(authority.Certificate))
	return cluster.Addrs(), kgo.DialTLSConfig(&tls.Config{RootCAs: roots}),
		kgo.SASL(plain.Auth{User: "guest", Pass: "secret"}.AsMechanism())
}

func TestConnectionMistakesArePermanent(t *testing.T) {
	t.Parallel()
	secure, trust, guest := startSecure(t)
	plaintext := nodetest.Start(t).Addrs()
	wrongPassword := kgo.SASL(plain.Auth{User: "guest", Pass: "typo"}.AsMechanism())
	wrongMechanism := kgo.SASL(scram.Auth{User: "guest", Pass: "secret"}.AsSha256Mechanism())
	var calls sync.WaitGroup
	for name, c := range map[string]struct {
		seeds   []string
		options []kgo.Opt
		remedy  string
	}{
		"no TLS":                {secure, []kgo.Opt{guest}, "add the TLS option"},
		"untrusted certificate": {secure, []kgo.Opt{guest, kgo.DialTLS()}, "trust the broker's"},
		"no SASL":               {secure, []kgo.Opt{trust}, "add a SASL option for one of [PLAIN]"},
		"wrong password":        {secure, []kgo.Opt{trust, wrongPassword}, "correct the SASL"},
		"wrong mechanism":       {secure, []kgo.Opt{trust, wrongMechanism}, "use a SASL mechanism"},
		"unexpected TLS":        {plaintext, []kgo.Opt{trust}, "remove the TLS option"},
		"unexpected SASL":       {plaintext, []kgo.Opt{guest}, "remove the SASL option"},
	} {
		g := open(t.Context(), t, c.seeds, c.options...)
		calls.Go(func() {
			_, err := g.CountBrokers()
			wantError(t, name, err, gateway.ErrAuthentication)
			wantText(t, name, err, c.remedy)
		})
	}
	calls.Wait()
}

func TestMissingPermissionsArePermanent(t *testing.T) {
	t.Parallel()
	seeds, trust, guest := startSecure(t)
	g := open(t.Context(), t, seeds, trust, guest)
	denied := func(_ any, err error) {
		t.Helper()
		wantError(t, "call", err, gateway.ErrAuthorization)
		wantText(t, "call", err, "grant the principal")
	}
	denied(g.DescribeTopics([]string{"events"}))
	denied(nil, g.CreateTopics([]gateway.TopicSpec{{Name: "new", Partitions: 1}}))
	denied(g.ListOffsets(gateway.HighWatermark, []gateway.TopicPartition{events}))
	denied(nil, g.DeleteRecords([]gateway.Offset{{TopicPartition: events}}))
	denied(g.FetchOffsets("group", []gateway.TopicPartition{events}))
	denied(g.DescribeConfigs([]string{events.Topic}))
	denied(g.CountMembers("group"))
	denied(g.NewProducer(gateway.ProducerConfig{TransactionalID: "id", Timeout: time.Minute}))
	denied(g.NewProducer(gateway.ProducerConfig{Timeout: time.Minute}))
	denied(next(newReader(t, g)))
	member, err := g.NewMember(gateway.MemberConfig{Group: "group"})
	suite.NoError(t, err)
	defer member.Leave()
	denied(member.Join(nil))
}
