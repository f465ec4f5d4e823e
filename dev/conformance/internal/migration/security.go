package migration

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"odradek/netio/certs"
)

const (
	// operator is the super user. The nodes and the commands authenticate as this user.
	operator = "operator"
	// application is allowed all operations, but only from the loopback address.
	application = "application"
	// outsider is allowed all operations from other hosts, and is denied on the loopback address.
	outsider = "outsider"
	password = "migration-test"

	authorityFile, keyStoreFile, passwordFile = "ca.pem", "node.pem", "password"

	authorizer = "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer"
)

// writeCredentials issues the nodes' certificate and configures the traffic's clients.
func (r *run) writeCredentials() error {
	authority, err := certs.NewAuthority("migration", time.Now().Add(24*time.Hour))
	if err != nil {
		return err
	}
	issued, err := authority.Issue("node", "127.0.0.1", "localhost")
	if err != nil {
		return err
	}
	r.traffic.TLS = &tls.Config{RootCAs: x509.NewCertPool()}
	r.traffic.TLS.RootCAs.AppendCertsFromPEM([]byte(authority.Certificate))
	r.traffic.Options = []kgo.Opt{r.authenticateAs(application)}
	return errors.Join(r.write(authorityFile, authority.Certificate),
		r.write(keyStoreFile, issued.Key+issued.Certificate), r.write(passwordFile, password))
}

// securityProperties selects SCRAM for brokers, and PLAIN for controllers, which must authenticate
// each other before they have any metadata.
func (r *run) securityProperties() string {
	jaas := func(module string) string {
		return fmt.Sprintf("sasl.jaas.config=org.apache.kafka.common.security.%sLoginModule required "+
			"username=%q password=%q", module, operator, password)
	}
	return strings.Join([]string{
		authorizer, "super.users=User:" + operator,
		"ssl.keystore.type=PEM", "ssl.keystore.location=" + r.path(keyStoreFile),
		"ssl.truststore.type=PEM", "ssl.truststore.location=" + r.path(authorityFile),
		"sasl.enabled.mechanisms=SCRAM-SHA-256", "sasl.mechanism.inter.broker.protocol=SCRAM-SHA-256",
		"listener.name.client.scram-sha-256." + jaas("scram.Scram") + ";",
		"listener.name.internal.scram-sha-256." + jaas("scram.Scram") + ";",
		"sasl.mechanism.controller.protocol=PLAIN",
		"listener.name.controller.sasl.enabled.mechanisms=PLAIN",
		"listener.name.controller.plain." + jaas("plain.Plain") +
			fmt.Sprintf(" user_%s=%q;", operator, password),
	}, "\n")
}

func (r *run) authenticateAs(user string) kgo.Opt {
	if r.kerberos {
		return r.realm.Franz(principalPrefix + user)
	}
	return kgo.SASL(scram.Auth{User: user, Pass: password}.AsSha256Mechanism())
}

// newClient returns a client, which authenticates as user if the cluster has ACLs.
func (r *run) newClient(user string) (*kgo.Client, error) {
	options := []kgo.Opt{kgo.SeedBrokers(r.bootstrap()...), kgo.DisableClientMetrics(),
		kgo.MetadataMinAge(pollInterval), kgo.AlwaysRetryEOF()}
	if r.secured {
		options = append(options, kgo.DialTLSConfig(r.traffic.TLS))
	}
	if r.hasACLs() {
		options = append(options, r.authenticateAs(user))
	}
	return kgo.NewClient(options...)
}

// createACLs sets the permissions of the users application and outsider. It is idempotent.
func (r *run) createACLs(ctx context.Context) error {
	client, err := r.newClient(operator)
	if err != nil {
		return err
	}
	defer client.Close()
	for _, acls := range []*kadm.ACLBuilder{
		kadm.NewACLs().Allow("User:" + outsider).AllowHosts("*").
			Deny("User:" + outsider).DenyHosts("127.0.0.1"),
		kadm.NewACLs().Allow("User:" + application).AllowHosts("127.0.0.1"),
	} {
		results, err := kadm.NewClient(client).CreateACLs(ctx, acls.Topics("*").Groups("*").
			TransactionalIDs("*").Clusters().Operations(kadm.OpAll).
			ResourcePatternType(kadm.ACLPatternLiteral))
		for _, result := range results {
			err = errors.Join(err, result.Err)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// checkDenied checks that the controller applies a host ACL to a request that a broker forwards.
func (r *run) checkDenied(ctx context.Context, n *node) error {
	client, err := r.newClient(outsider)
	if err != nil {
		return err
	}
	defer client.Close()
	err = createTopic(ctx, client.Broker(int(n.id)), "denied")
	if err == nil {
		return permanent{errors.New("a client created a topic from a denied host")}
	}
	if errors.Is(err, kerr.TopicAuthorizationFailed) {
		return nil
	}
	return err
}
