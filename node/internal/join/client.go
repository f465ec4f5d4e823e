package join

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"os"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sasl"

	"odradek/client/rawconn"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/netio/certs"
	"odradek/node/nodelogin"
	"odradek/node/nodeopts"
)

// timeout limits each request to the cluster, and the total time spent on retries.
const timeout = 10 * time.Second

// credentialsTimeout limits an attempt to obtain a ticket or token.
const credentialsTimeout = 30 * time.Second

const securityHint = "a node joins with the security protocol, certificates and credentials of " +
	"its own controller listener: see " + config.ListenerProtocolMap

var (
	errUnreachable        = errors.New("the cluster is unreachable")
	errNoCredentials      = errors.New("obtain this node's credentials")
	errControllerListener = errors.New("it is a controller listener; use that node's client listener")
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

// session is a connection to one node of the cluster.
type session struct {
	*rawconn.Conn
	versions kmsg.ApiVersionsResponse
	cluster  kmsg.DescribeClusterResponse
}

// connect returns a session with the first seed that describes the cluster.
func (j *Joiner) connect(ctx context.Context) (*session, error) {
	if err := j.awaitCredentials(ctx); err != nil {
		return nil, err
	}
	dialer := rawconn.Dialer{Transport: j.security.dial, TLS: j.security.tls != nil,
		SASL: j.security.auth, Timeout: timeout}
	var failure, mistake error
	for _, seed := range j.seeds {
		s, err := openSession(ctx, dialer, seed)
		if err == nil {
			return s, nil
		}
		failure = err
		mistake = cmp.Or(mistake, findMistake(ctx, dialer, seed, err))
	}
	if mistake != nil {
		return nil, mistake
	}
	return nil, &nodeopts.Error{Kind: errUnreachable,
		Err:  fmt.Errorf("join the cluster at %s: %v", strings.Join(j.seeds, ", "), failure),
		Hint: "check that a node is running at this address, with matching security settings"}
}

// findMistake returns the error in this node's settings that has caused err, or nil if a retry
// may succeed.
func findMistake(ctx context.Context, dialer rawconn.Dialer, address string, err error) error {
	if errors.Is(err, errControllerListener) {
		return nodeopts.Configf("join the cluster at %s: %w", address, err)
	}
	if errors.Is(err, os.ErrDeadlineExceeded) || errors.Is(err, context.DeadlineExceeded) {
		return nil
	}
	mismatch, found := errors.AsType[*rawconn.SecurityError](err)
	if !found {
		ctx, cancel := context.WithTimeout(ctx, timeout)
		defer cancel()
		mismatch = dialer.Diagnose(ctx, address)
	}
	if mismatch == nil {
		return nil
	}
	return &nodeopts.Error{Err: mismatch, Hint: securityHint}
}

func openSession(ctx context.Context, dialer rawconn.Dialer, address string) (*session, error) {
	conn, err := dialer.Dial(ctx, address)
	if err != nil {
		return nil, err
	}
	s := &session{Conn: conn}
	describe := kmsg.NewPtrDescribeClusterRequest()
	describe.IncludeFencedBrokers = true
	err = s.call(&kmsg.ApiVersionsRequest{}, &s.versions)
	if err == nil {
		err = s.call(describe, &s.cluster)
	}
	switch code := kafka.ErrorCode(s.cluster.ErrorCode); {
	case err != nil:
	case code == kafka.ErrMismatchedEndpointType:
		err = errControllerListener
	case code != kafka.None:
		err = fmt.Errorf("describe the cluster: %v", code)
	}
	if err != nil {
		conn.Close()
		return nil, err
	}
	return s, nil
}

// call sends a request in the highest version that both sides support.
func (s *session) call(request kmsg.Request, response kmsg.Response) error {
	for _, api := range s.versions.ApiKeys {
		if api.ApiKey == request.Key() {
			request.SetVersion(min(api.MaxVersion, request.MaxVersion()))
		}
	}
	if err := s.SetDeadline(time.Now().Add(timeout)); err != nil {
		return err
	}
	return s.RoundTrip(request, response)
}
