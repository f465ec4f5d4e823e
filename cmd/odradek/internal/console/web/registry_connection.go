package web

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"odradek/client/saslcheck"
	"odradek/schema"
	"odradek/schema/client"
	"odradek/schema/contract"
	"odradek/schema/serde"
)

const (
	// missTTL is how long a session remembers an unknown schema or an outage.
	missTTL = 5 * time.Second
	// A lookup for a record gets the page's timeout divided by this value, so that the page can still
	// show the stored bytes if the registry hangs.
	lookupTimeDivisor = 4
)

// schemaCache holds the schemas of all sessions, so that their number does not multiply its bound.
var schemaCache serde.Cache

// RegistryConfig locates the registry.
type RegistryConfig struct {
	client.Config
	// Trusted permits sending each user's credentials to an Odradek registry, unless RegistryConfig
	// has its own. Set it only if the connection is encrypted or local.
	Trusted bool
}

// RegistryConnection is a session's access to the registry. It is safe for concurrent use.
//
// Each session has its own client and cache, because ACLs give each user a different view. It must
// never send a user's Kafka credentials to a server that has not asked for them as an Odradek
// registry; see saslcheck.Transport.
type RegistryConnection struct {
	// Client is not cached.
	*client.Client

	lookups *client.Client
	serde   atomic.Pointer[serde.Serde]
}

// ConnectRegistry returns the connection of the request's session, or nil if config is nil.
func ConnectRegistry(r *Request, config *RegistryConfig) (*RegistryConnection, error) {
	if config == nil {
		return nil, nil
	}
	s := State[struct {
		once       sync.Once
		connection RegistryConnection
		err        error
	}](r.Session)
	s.once.Do(func() { s.err = s.connection.open(*config, r.Session.Authorization, r.Timeout()) })
	return &s.connection, s.err
}

// usedKey is the context key of a *bool that is set if a request gets the user's credentials.
type usedKey struct{}

func (c *RegistryConnection) open(config RegistryConfig, authorization string,
	page time.Duration) error {
	if config.Trusted && authorization != "" {
		config.Transport = &saslcheck.Transport{Next: cmp.Or(config.Transport, http.DefaultTransport),
			Authorization: func(request *http.Request) (string, error) {
				if used, ok := request.Context().Value(usedKey{}).(*bool); ok {
					*used = true
				}
				return authorization, nil
			}}
	}
	var err error
	if c.Client, err = client.New(config.Config); err != nil {
		return err
	}
	config.Timeout = page / lookupTimeDivisor
	c.lookups, err = client.New(config.Config)
	c.ClearCache()
	return err
}

// Serde returns the session's cache of schemas, for reading records.
func (c *RegistryConnection) Serde() *serde.Serde { return c.serde.Load() }

// ClearCache discards the cached schemas. Call it after a change.
func (c *RegistryConnection) ClearCache() {
	c.serde.Store(serde.New(c.lookups, serde.Options{MissTTL: missTTL, Cache: &schemaCache}))
}

// Personal reports whether the registry takes the user's own credentials, and so applies the user's
// ACLs. It sends a request.
func (c *RegistryConnection) Personal(ctx context.Context) (bool, error) {
	var used bool
	_, err := c.Settings(context.WithValue(ctx, usedKey{}, &used), "")
	if used || !errors.Is(err, schema.ErrUnavailable) {
		return used, nil
	}
	return false, err
}

// WrapRegistry converts a failed operation, such as "list subjects", into an error for the user. It
// returns nil if err is nil.
func WrapRegistry(op string, err error) error {
	if err == nil {
		return nil
	}
	e := &Error{Status: http.StatusBadRequest, Message: "Cannot " + op + ": " + err.Error()}
	switch {
	case client.Status(err) == http.StatusUnauthorized: // the user's session is still valid
		e.Status = http.StatusForbidden
		e.Hint = "Check the console's registry credentials. Your own are sent only to an Odradek " +
			"registry, over HTTPS or loopback."
	case errors.Is(err, schema.ErrDenied):
		e.Status = http.StatusForbidden
		e.Hint = "Ask an administrator for an ACL that allows this operation."
	case errors.Is(err, schema.ErrUnavailable):
		e.Status = http.StatusServiceUnavailable
		e.Hint = "Check that the schema registry is running and that the console can reach it."
	case errors.Is(err, contract.ErrRule):
		e.Hint = "Use a serializer that executes the rule, or odradek produce --ignore-rules."
	case errors.Is(err, schema.ErrNotFound):
		e.Status = http.StatusNotFound
	}
	return e
}

// SchemaFormatName returns the name of a format for display.
func SchemaFormatName(t schema.Type) string {
	switch t {
	case schema.Avro:
		return "Avro"
	case schema.Protobuf:
		return "Protobuf"
	case schema.JSON:
		return "JSON Schema"
	}
	return string(t)
}
