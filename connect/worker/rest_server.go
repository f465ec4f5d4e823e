package worker

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"strings"
	"time"
)

// The limits of HTTP connections.
const (
	httpHeaderBytesMax  = 32 << 10
	httpHeaderTimeout   = 10 * time.Second
	httpTransferTimeout = operationTimeout + 15*time.Second
	httpIdleTimeout     = time.Minute
	httpShutdownTimeout = 2 * time.Second
)

// Check returns an error if it would be unsafe to serve on an address.
func (a *restServer) Check(address net.Addr) error {
	for user, password := range a.Users {
		if user == "" || password == "" || strings.Contains(user, ":") {
			// Omit the user name from the error: in a malformed file it may be a password.
			return errors.New("each user of the REST API needs a password, and a name without a colon")
		}
	}
	if len(a.Users) == 0 && !isLoopbackHost(address.String()) {
		return fmt.Errorf("the REST API requires authentication on %s, which is not a loopback "+
			"address; add users with --api-users, or listen on 127.0.0.1", address)
	}
	return nil
}

// Serve serves a listener that has passed Check until ctx is done. encryption may be nil.
func (a *restServer) Serve(
	ctx context.Context, listener net.Listener, encryption *tls.Config,
) error {
	scheme, address := "http://", listener.Addr().String()
	if encryption != nil {
		scheme, listener = "https://", tls.NewListener(listener, encryption)
	} else if !isLoopbackHost(address) {
		a.Logger.Warn("the REST API receives passwords unencrypted; enable TLS with --api-cert")
	}
	server := &http.Server{
		Handler:           a.Handler(),
		MaxHeaderBytes:    httpHeaderBytesMax,
		ReadHeaderTimeout: httpHeaderTimeout,
		ReadTimeout:       httpTransferTimeout,
		WriteTimeout:      httpTransferTimeout,
		IdleTimeout:       httpIdleTimeout,
		ErrorLog:          slog.NewLogLogger(a.Logger.Handler(), slog.LevelWarn),
		BaseContext:       func(net.Listener) context.Context { return ctx },
	}
	defer server.Close()
	a.Logger.Info("REST API listening", "url", scheme+address)
	failed := make(chan error, 1)
	go func() { failed <- server.Serve(listener) }() // ends when the server closes
	select {
	case err := <-failed:
		return fmt.Errorf("serve the REST API: %w", err)
	case <-ctx.Done():
	}
	grace, cancel := context.WithTimeout(context.WithoutCancel(ctx), httpShutdownTimeout)
	defer cancel()
	_ = server.Shutdown(grace) // the deferred Close disconnects any remaining clients
	return nil
}
