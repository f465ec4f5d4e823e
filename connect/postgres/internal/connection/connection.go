package connection

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"time"

	"github.com/jackc/pgx/v5/pgconn"
)

const (
	defaultConnectTimeout = 10 * time.Second
	closeTimeout          = time.Second
)

// neutral overrides each setting that pgconn would take from the environment or home directory.
const neutral = `host=unused port=1 dbname=unused user=unused password=unused connect_timeout=0
	sslmode=disable sslrootcert='' sslcert='' sslkey='' sslpassword='' sslcertmode=allow
	sslnegotiation=postgres target_session_attrs=any min_protocol_version=3.0
	max_protocol_version=3.0 channel_binding=prefer require_auth='' krbspn='' krbsrvname=''`

// Options describes a connection.
type Options struct {
	Host                     string
	Port                     int
	Database, User, Password string
	// SSLMode is one of SSLModes. The default is "prefer".
	SSLMode string
	// SSLRootCert, SSLCert and SSLKey are optional file paths.
	SSLRootCert, SSLCert, SSLKey string
	// ConnectTimeout is 10 seconds by default.
	ConnectTimeout time.Duration
	// Parameters are settings, or "replication" or "options". They override Open's defaults.
	Parameters map[string]string
}

// SSLModes returns the valid values of Options.SSLMode, which mean the same as in libpq.
func SSLModes() []string {
	return []string{"disable", "allow", "prefer", "require", "verify-ca", "verify-full"}
}

// Validate checks the options without reading files or connecting.
func (o Options) Validate() error {
	startup := o.Database + o.User + o.Password
	for name, value := range o.Parameters {
		startup += name + value
	}
	switch {
	case o.Host == "" || strings.ContainsAny(o.Host, `/\@, `):
		return errors.New("the database host must be one host name or IP address; " +
			"Unix sockets are not supported")
	case o.Port < 1 || o.Port > 65535:
		return fmt.Errorf("the database port is %d, expected 1 to 65535", o.Port)
	case o.Database == "" || o.User == "":
		return errors.New("a database name and a user name are required")
	case strings.Contains(startup, "\x00"):
		return errors.New("a connection setting contains a NUL character")
	case o.SSLMode != "" && !slices.Contains(SSLModes(), o.SSLMode):
		return fmt.Errorf("sslmode must be one of %s", strings.Join(SSLModes(), ", "))
	case (o.SSLCert == "") != (o.SSLKey == ""):
		return errors.New("sslcert and sslkey must be set together")
	case o.SSLRootCert == systemRoots && o.SSLMode != "verify-full" && o.SSLMode != "disable":
		return errors.New("sslrootcert=system requires sslmode verify-full")
	case o.SSLMode == "verify-ca" && o.SSLRootCert == "":
		return errors.New("sslmode verify-ca requires sslrootcert; " +
			"use verify-full with the system's certificate authorities")
	}
	return nil
}

// Open connects to the database. It overrides the server's defaults, so that the session always
// uses UTF-8, ISO dates, UTC, hexadecimal bytea and exact floats.
func Open(ctx context.Context, o Options, files Files) (*pgconn.PgConn, error) {
	config, err := o.config(files)
	if err != nil {
		return nil, err
	}
	conn, err := pgconn.ConnectConfig(ctx, config)
	const invalidPassword = "28P01"
	if cause, ok := errors.AsType[*pgconn.PgError](err); ok && cause.Code == invalidPassword {
		// Return only the cause. The full error begins with earlier attempts, such as an optional TLS
		// handshake that the server rejected.
		return nil, fmt.Errorf("connect to %s port %d: %w", o.Host, o.Port, cause)
	}
	if err != nil {
		return nil, err
	}
	startup, later := o.parameters()
	if startup["replication"] == "" {
		err = checkPooling(ctx, conn, config) // before the settings can reach other clients
	}
	if err == nil {
		err = configure(ctx, conn, later)
	}
	if err != nil {
		return nil, errors.Join(fmt.Errorf("connect to %s port %d: %w", o.Host, o.Port, err), Close(conn))
	}
	return conn, nil
}

func (o Options) config(files Files) (*pgconn.Config, error) {
	if err := o.Validate(); err != nil {
		return nil, err
	}
	c, err := pgconn.ParseConfig(neutral)
	if err != nil {
		return nil, fmt.Errorf("unset PGSERVICE in the worker's environment: %w",
			cmp.Or(errors.Unwrap(err), err))
	}
	c.Host, c.Port = o.Host, uint16(o.Port)
	c.Database, c.User, c.Password = o.Database, o.User, o.Password
	c.ConnectTimeout = cmp.Or(o.ConnectTimeout, defaultConnectTimeout)
	// Keepalives detect a server that has lost power within about a minute.
	dialer := net.Dialer{KeepAliveConfig: net.KeepAliveConfig{Enable: true, Count: 3}}
	c.DialFunc = dialer.DialContext
	c.RuntimeParams, _ = o.parameters()
	if o.SSLMode == "disable" {
		return c, nil
	}
	if c.TLSConfig, err = o.tlsConfig(files); err != nil {
		return nil, err
	}
	switch o.SSLMode {
	case "", "prefer":
		c.Fallbacks = []*pgconn.FallbackConfig{{Host: c.Host, Port: c.Port}}
	case "allow":
		c.Fallbacks = []*pgconn.FallbackConfig{{Host: c.Host, Port: c.Port, TLSConfig: c.TLSConfig}}
		c.TLSConfig = nil
	}
	return c, nil
}

// Close closes a connection without waiting long for an unresponsive server.
func Close(conn *pgconn.PgConn) error {
	ctx, cancel := context.WithTimeout(context.Background(), closeTimeout)
	defer cancel()
	return conn.Close(ctx)
}

// Quote returns a qualified SQL identifier with each part in double quotes.
func Quote(parts ...string) string {
	quoted := make([]string, len(parts))
	for i, part := range parts {
		quoted[i] = `"` + strings.ReplaceAll(part, `"`, `""`) + `"`
	}
	return strings.Join(quoted, ".")
}
