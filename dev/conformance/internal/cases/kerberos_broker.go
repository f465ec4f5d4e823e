package cases

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"odradek/dev/conformance/internal/clients"
	"odradek/dev/conformance/internal/server"
	"odradek/dev/conformance/internal/suite"
	"odradek/netio/certs"
	"odradek/netio/loopback"
)

// kerberosProperties takes the listeners and the directory. The unauthenticated listener is for
// administration.
const kerberosProperties = `listeners=%[1]s
advertised.listeners=%[1]s
log.dirs=%[2]s/data
authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer
super.users=User:ANONYMOUS
ssl.keystore.type=PEM
ssl.keystore.location=%[2]s/broker.pem
sasl.enabled.mechanisms=GSSAPI
sasl.kerberos.service.name=` + server.KerberosService + `
sasl.kerberos.principal.to.local.rules=` + principalRules + `
connections.max.reauth.ms=2000
group.initial.rebalance.delay.ms=0
`

// kerberized is a broker with a listener for each SASL protocol.
type kerberized struct {
	*server.Broker
	suite *suite.Suite
	realm *server.Realm
	// plaintext, tls and metrics are addresses.
	plaintext, tls, metrics string
}

func startKerberized(ctx context.Context, s *suite.Suite, r *server.Realm) (*kerberized, error) {
	b := &kerberized{suite: s, realm: r}
	dir, err := os.MkdirTemp(s.Dir, "kerberos-")
	if err != nil {
		return nil, err
	}
	for _, address := range []*string{&b.plaintext, &b.tls, &b.metrics} {
		if *address, err = loopback.FreeAddress(); err != nil {
			return nil, err
		}
	}
	b.plaintext, b.tls = server.KerberosAddress(b.plaintext), server.KerberosAddress(b.tls)
	b.Broker, err = server.New([]string{"env", "KAFKA_OPTS=" + r.JavaOption(), s.Binary, "serve",
		"--config", "{dir}/server.properties", "--metrics.listener", b.metrics}, dir)
	if err != nil {
		return nil, err
	}
	if err := b.writeFiles(); err != nil {
		return nil, err
	}
	return b, b.Start(ctx)
}

func (b *kerberized) writeFiles() error {
	authority, err := certs.NewAuthority("conformance", time.Now().Add(24*time.Hour))
	if err != nil {
		return err
	}
	issued, err := authority.Issue("broker", "localhost")
	if err != nil {
		return err
	}
	properties := fmt.Sprintf(kerberosProperties,
		"PLAINTEXT://"+b.Address+",SASL_PLAINTEXT://"+b.plaintext+",SASL_SSL://"+b.tls, b.Dir)
	for _, listener := range []string{"sasl_plaintext", "sasl_ssl"} {
		properties += "listener.name." + listener + ".gssapi." +
			b.realm.JAASSetting(server.BrokerPrincipal) + "\n"
	}
	return errors.Join(b.write("server.properties", properties),
		b.write(authorityFile, authority.Certificate),
		b.write("broker.pem", issued.Key+issued.Certificate))
}

func (b *kerberized) path(name string) string { return filepath.Join(b.Dir, name) }

func (b *kerberized) write(name, text string) error {
	return os.WriteFile(b.path(name), []byte(text), 0o600)
}

// admin runs an odradek command as the super user.
func (b *kerberized) admin(ctx context.Context, args ...string) ([]byte, error) {
	return (&clients.CLI{Binary: b.suite.Binary, Bootstrap: b.Address}).Run(ctx, nil, args...)
}

// counter returns the sum of the metrics whose names end in suffix.
func (b *kerberized) counter(ctx context.Context, suffix string) (sum float64, err error) {
	request, err := http.NewRequestWithContext(ctx, "GET", "http://"+b.metrics+"/metrics", nil)
	if err != nil {
		return 0, err
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return 0, err
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	for line := range strings.Lines(string(text)) {
		words := strings.Fields(line)
		if name, _, _ := strings.Cut(line, "{"); len(words) > 1 &&
			strings.HasSuffix(strings.Fields(name)[0], suffix) {
			value, invalid := strconv.ParseFloat(words[len(words)-1], 64)
			sum, err = sum+value, errors.Join(err, invalid)
		}
	}
	return sum, err
}
