package sink

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"odradek/connect/postgres/internal/connection"
)

// errURL does not quote the URL, which may contain a password.
var errURL = errors.New("expected jdbc:postgresql://HOST:PORT/DATABASE?NAME=VALUE, " +
	"with special characters percent-encoded")

// parseURL parses a JDBC or libpq URL. A user and password in it override the arguments.
func parseURL(text, user, password string) (o connection.Options, err error) {
	u, err := url.Parse(strings.TrimPrefix(text, "jdbc:"))
	if err != nil || u.Scheme != "postgresql" && u.Scheme != "postgres" || u.Fragment != "" {
		return o, errURL
	}
	// An unescaped / or ? in the password would put parts of it in the port or database name, which
	// error messages quote.
	if strings.Contains(u.EscapedPath(), "@") || u.Path == "" && strings.Contains(u.RawQuery, "@") {
		return o, errURL
	}
	query, queryErr := url.ParseQuery(u.RawQuery)
	take := func(name string) string {
		defer query.Del(name)
		return query.Get(name)
	}
	port, portErr := strconv.Atoi(cmp.Or(u.Port(), "5432"))
	seconds, secondsErr := strconv.ParseUint(cmp.Or(take("connectTimeout"), "0"), 10, 16)
	if cmp.Or(queryErr, portErr, secondsErr) != nil {
		return o, errURL
	}
	inline, _ := u.User.Password()
	o = connection.Options{
		Host: u.Hostname(), Port: port, Database: strings.TrimPrefix(u.Path, "/"),
		User:     cmp.Or(take("user"), u.User.Username(), user),
		Password: cmp.Or(take("password"), inline, password),
		SSLMode:  take("sslmode"), SSLRootCert: take("sslrootcert"),
		SSLCert: take("sslcert"), SSLKey: take("sslkey"),
		ConnectTimeout: time.Duration(seconds) * time.Second,
		Parameters: map[string]string{
			"application_name": cmp.Or(take("ApplicationName"), "odradek sink"),
			// These limit how long the locks of a paused or unreachable worker block its successor.
			"idle_in_transaction_session_timeout": "20s",
			"tcp_keepalives_idle":                 "20",
			"tcp_keepalives_interval":             "5",
		},
	}
	if query.Has("ssl") && take("ssl") != "false" {
		o.SSLMode = cmp.Or(o.SSLMode, "verify-full")
	}
	if schema := take("currentSchema"); schema != "" {
		o.Parameters["search_path"] = schema
	}
	// These JDBC driver options select behaviour that the sink always has.
	for _, name := range []string{"stringtype", "reWriteBatchedInserts", "tcpKeepAlive"} {
		query.Del(name)
	}
	if len(query) > 0 {
		name := slices.Sorted(maps.Keys(query))[0]
		before, _, _ := strings.Cut("&"+u.RawQuery, "password=")
		if !strings.Contains(before, "&"+name+"=") {
			// Do not quote the name: it follows "password=", so it may be part of a password with an
			// unescaped &.
			return o, fmt.Errorf("unsupported parameter; %w", errURL)
		}
		return o, fmt.Errorf("unsupported parameter %.40q; remove it", name)
	}
	return o, o.Validate()
}
