package worker

import (
	"context"
	"crypto/tls"
	"errors"
	"log/slog"
	"net"
	"net/http"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sasl"

	"odradek/client/connectapi"
	"odradek/client/saslcheck"
)

const (
	// signInChallenge has the realm to which a saslcheck.Transport sends Kafka credentials.
	signInChallenge = `Basic realm="Odradek Connect worker", charset="UTF-8"`
	noVerification  = "The REST API is closed, because the worker has a client certificate and " +
		"cannot verify its own clients without SASL; start it with --api-users"
)

// signIn admits Kafka users to the API of a worker that has credentials.
//
// Being a user is not enough, because a connector could copy any topic that the worker may read.
// The user needs either the permission on the config topic that would allow the same without the
// API, which the worker's own user has, or the one on the cluster that the console requires.
type signIn struct {
	// users is nil if the brokers cannot verify credentials.
	users       *saslcheck.Authenticator
	configTopic string
}

// newSignIn returns nil if the client has no credentials.
func newSignIn(client *kgo.Client, api API, configTopic string, logger *slog.Logger) *signIn {
	if len(client.OptValue(kgo.SASL).([]sasl.Mechanism)) > 0 {
		brokers := &saslcheck.Verifier{
			Dial: client.OptValue(kgo.Dialer).(func(context.Context, string, string) (net.Conn, error))}
		for _, seed := range client.OptValue(kgo.SeedBrokers).([]string) {
			if _, _, err := net.SplitHostPort(seed); err != nil { // kgo has a default port
				seed = net.JoinHostPort(seed, "9092")
			}
			brokers.Seeds = append(brokers.Seeds, seed)
		}
		options := saslcheck.Options{Brokers: brokers, Server: "Connect worker", Logger: logger,
			Now: time.Now, WithCluster: true}
		return &signIn{saslcheck.NewAuthenticator(options), configTopic}
	}
	c := client.OptValue(kgo.DialTLSConfig).(*tls.Config)
	hasCertificate := c != nil && (len(c.Certificates) > 0 || c.GetClientCertificate != nil)
	if !hasCertificate && !api.RequireAuthentication {
		return nil
	}
	logger.Warn(noVerification)
	return &signIn{}
}

// close does nothing if s is nil.
func (s *signIn) close() {
	if s != nil && s.users != nil {
		s.users.Close()
	}
}

func (s *signIn) admit(header http.Header, r *http.Request) error {
	if s.users == nil {
		return connectapi.Errorf(http.StatusForbidden, noVerification)
	}
	user, err := s.users.Authenticate(r.Context(), r)
	if err == nil {
		err = user.Load(r.Context(), []string{s.configTopic})
	}
	if failure, ok := errors.AsType[*saslcheck.Error](err); ok {
		if failure.Status == http.StatusUnauthorized {
			header.Set("WWW-Authenticate", signInChallenge)
		}
		return connectapi.Errorf(failure.Status, "%s", failure.Message)
	} else if err != nil {
		return err
	}
	verb, onTopic, onCluster := "change", kmsg.ACLOperationWrite, kmsg.ACLOperationAlter
	if r.Method == http.MethodGet || r.Method == http.MethodHead {
		verb, onTopic, onCluster = "view", kmsg.ACLOperationRead, kmsg.ACLOperationDescribeConfigs
	}
	operations, _ := user.Operations(s.configTopic)
	if operations&(1<<onTopic) != 0 || user.ClusterOperations()&(1<<onCluster) != 0 {
		return nil
	}
	return connectapi.Errorf(http.StatusForbidden, "User %q may not %s connectors: that requires %v "+
		"on topic %s, or DESCRIBE and %v on the cluster", user.Name(), verb, onTopic, s.configTopic,
		onCluster)
}
