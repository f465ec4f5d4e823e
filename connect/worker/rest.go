package worker

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net"
	"os"

	"github.com/twmb/franz-go/pkg/kadm"

	"odradek/client/gateway/franz"
)

// API configures the REST API. The zero value serves plain HTTP on a loopback address.
//
// Connectors have the worker's permissions in the cluster. A worker that has credentials but no
// Users therefore requires the SASL credentials of a Kafka user, whose ACLs must allow the request.
// If it has only a client certificate, it serves nothing but /health.
type API struct {
	// Users maps names to passwords for HTTP basic authentication. It is required unless the
	// listener has a loopback address. Every user may do everything.
	Users map[string]string
	// RequireAuthentication is for credentials that Serve cannot see, such as the certificate of a
	// kgo.Dialer. The options kgo.SASL and kgo.DialTLSConfig need no such hint.
	RequireAuthentication bool
	// TLS, if set, enables HTTPS.
	TLS *tls.Config
	// SetLogLevel, if set, lets PUT /admin/loggers/root change the level of Config.Logger.
	SetLogLevel func(slog.Level)
}

// Serve runs a worker with Kafka Connect's REST API, and returns nil after ctx is done. It closes
// the listener. Config.ID defaults to the host name and the listener's port. Whoever may view the
// connectors may also read /metrics.
func Serve(ctx context.Context, listener net.Listener, config Config, api API) error {
	defer listener.Close()
	if config.ID == "" {
		host, hostErr := os.Hostname()
		_, port, portErr := net.SplitHostPort(listener.Addr().String())
		if err := errors.Join(hostErr, portErr); err != nil {
			return fmt.Errorf("choose a worker ID: %w; set one explicitly", err)
		}
		config.ID = net.JoinHostPort(host, port)
	}
	if config.Metrics == nil {
		config.Metrics = new(Metrics)
	}
	w, err := New(config)
	if err != nil {
		return err
	}
	client, err := franz.NewClient(config.ClientOptions...)
	if err != nil {
		return err
	}
	defer client.Close()
	server := &restServer{Operations: w.operations, Plugins: config.Plugins, Logger: w.config.Logger,
		Users: maps.Clone(api.Users), SetLogLevel: api.SetLogLevel, Metrics: config.Metrics,
		ClusterID: func(ctx context.Context) (string, error) {
			metadata, err := kadm.NewClient(client).BrokerMetadata(ctx)
			return metadata.Cluster, err
		}}
	if err := server.Check(listener.Addr()); err != nil {
		return err
	}
	if len(api.Users) == 0 {
		server.signIn = newSignIn(client, api, w.config.ConfigTopic, server.Logger)
		defer server.signIn.close()
	}
	ctx, cancel := context.WithCancel(ctx)
	served := make(chan error, 1)
	go func() { // ends with ctx
		defer cancel()
		served <- server.Serve(ctx, listener, api.TLS)
	}()
	err = w.Run(ctx)
	cancel()
	return errors.Join(err, <-served)
}
