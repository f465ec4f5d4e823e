package schemas

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"strings"
	"time"

	"odradek/netio/wait"
	"odradek/schema"
	"odradek/schema/client"
)

const timeoutDefault = 5 * time.Second

// Config locates a registry.
type Config struct {
	// URLs lists the registry's instances, which are tried in turn.
	URLs []string
	// User and Password are for Basic authentication, and Token is a bearer token.
	User, Password, Token string
	// TLS is for https URLs. The default trusts the system's roots.
	TLS *tls.Config
	// Timeout bounds a request to one instance, which blocks the thread of the task that needs it.
	// The default is 5 seconds.
	Timeout time.Duration
	// Logger reports why [Key] waits. The default is slog.Default().
	Logger *slog.Logger
}

// Registry is a schema registry. It is safe for concurrent use, and need not be closed.
type Registry struct {
	open  func() schema.Registry // returns the registry as one codec sees it
	now   func() time.Time
	pause func(ctx context.Context, attempt int, cause error)
	// ruleless is set if no schema can have rules, so that codecs need no requests for them.
	ruleless bool
}

// Connect returns the registry at the given URLs. It sends no request.
func Connect(config Config) (*Registry, error) {
	urls := strings.Join(config.URLs, ",")
	parsed, err := client.ParseURLs(urls)
	switch {
	case err != nil:
	case config.Timeout < 0:
		err = errors.New("Config.Timeout is negative")
	case config.Token != "" && (config.User != "" || config.Password != ""):
		err = errors.New("set either Config.Token, or Config.User and Config.Password")
	}
	for _, u := range parsed {
		if config.TLS != nil && u.Scheme != "https" {
			err = errors.New("Config.TLS is set, but a URL does not begin with https://")
		}
	}
	var c *client.Client
	if err == nil {
		c, err = client.New(client.Config{URLs: urls, User: config.User, Password: config.Password,
			Token: config.Token, Timeout: cmp.Or(config.Timeout, timeoutDefault),
			Transport: &http.Transport{Proxy: http.ProxyFromEnvironment,
				TLSClientConfig: config.TLS.Clone(), IdleConnTimeout: 90 * time.Second}})
	}
	if err != nil {
		return nil, fmt.Errorf("connect to the schema registry: %w", err)
	}
	pause := func(ctx context.Context, attempt int, cause error) {
		cmp.Or(config.Logger, slog.Default()).Warn("waiting for the schema registry", "error", cause)
		select {
		case <-ctx.Done():
		case <-time.After(wait.Backoff(attempt, 250*time.Millisecond, 10*time.Second)):
		}
	}
	return &Registry{open: func() schema.Registry { return c }, now: time.Now, pause: pause}, nil
}

// await calls request until the registry is available or ctx is done.
func (r *Registry) await(ctx context.Context, request func() error) error {
	for attempt := 1; ; attempt++ {
		err := request()
		if !errors.Is(err, schema.ErrUnavailable) {
			return err
		} else if ctx.Err() != nil {
			return errors.Join(ctx.Err(), err)
		}
		r.pause(ctx, attempt, err)
	}
}
