package join

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl"

	"odradek/core/metadata/config"
	"odradek/internal/nodeopts"
	"odradek/internal/security/nodelogin"
	"odradek/netio/certs"
)

// timeout limits each request to the cluster, and the total time spent on retries.
const timeout = 10 * time.Second

// credentialsTimeout limits an attempt to obtain a ticket or token.
const credentialsTimeout = 30 * time.Second

const securityHint = "a node joins with the security protocol, certificates and credentials of " +
	"its own controller listener: see " + config.ListenerProtocolMap

var (
	errUnreachable   = errors.New("the cluster is unreachable")
	errNoCredentials = errors.New("obtain this node's credentials")
)

// Security holds the TLS and SASL settings with which a client connects to a listener.
type Security struct {
	tls  *certs.Profile
	auth sasl.Mechanism
}

// LoadSecurity loads the certificates and credentials of the controller listener.
func LoadSecurity(cluster *config.Cluster, layers config.Layers) (s Security, err error) {
	if cluster == nil {
		return s, nil
	}
	if l := cluster.Controllers; l.Protocol.TLS() {
		if s.tls, err = certs.Load(layers.TLS(l.Name)); err != nil {
			return s, fmt.Errorf("listener %s: %w", l.Name, err)
		}
	}
	if l := cluster.ControllerLogin; l != nil {
		if s.auth, err = nodelogin.Mechanism(l); err != nil {
			return s, nodeopts.Configf("listener %s: %w", cluster.Controllers.Name, err)
		}
	}
	return s, nil
}

func (s Security) dial(ctx context.Context, network, address string) (net.Conn, error) {
	tcp := &net.Dialer{Timeout: timeout}
	if s.tls == nil {
		return tcp.DialContext(ctx, network, address)
	}
	host, _, err := net.SplitHostPort(address)
	if err != nil {
		return nil, err
	}
	return (&tls.Dialer{NetDialer: tcp, Config: s.tls.Client(host)}).DialContext(ctx, network, address)
}

// awaitCredentials obtains a ticket or token for one of the seeds, if the mechanism needs one.
func (j *Joiner) awaitCredentials(ctx context.Context) (err error) {
	if j.security.auth == nil {
		return nil
	}
	for _, seed := range j.seeds {
		attempt, cancel := context.WithTimeout(ctx, credentialsTimeout)
		_, _, err = j.security.auth.Authenticate(attempt, seed)
		if cancel(); err == nil {
			return nil
		}
	}
	return fmt.Errorf("%w: %w", errNoCredentials, err)
}

// connect returns a client that has received a response from the cluster.
func (j *Joiner) connect(ctx context.Context) (*kgo.Client, error) {
	if err := j.awaitCredentials(ctx); err != nil {
		return nil, err
	}
	options := []kgo.Opt{kgo.SeedBrokers(j.seeds...), kgo.ClientID("odradek"),
		kgo.SoftwareNameAndVersion("odradek", "1"), kgo.Dialer(j.security.dial),
		kgo.RetryTimeout(timeout), kgo.DisableClientMetrics(), kgo.WithContext(ctx)}
	if j.security.auth != nil {
		options = append(options, kgo.SASL(j.security.auth))
	}
	client, err := kgo.NewClient(options...)
	if err != nil {
		return nil, nodeopts.Configf("join the cluster: %w", err)
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	if err = client.Ping(ctx); err == nil {
		return client, nil
	}
	client.Close()
	if j.Diagnose != nil {
		for _, seed := range j.seeds {
			if mismatch := j.Diagnose(ctx, seed, j.security.tls, j.security.auth); mismatch != nil {
				return nil, &nodeopts.Error{Err: mismatch, Hint: securityHint}
			}
		}
	}
	return nil, &nodeopts.Error{Kind: errUnreachable,
		Err:  fmt.Errorf("join the cluster at %s: %v", strings.Join(j.seeds, ", "), err),
		Hint: "check that a node is running at this address, with matching security settings"}
}
