package sink

import (
	"cmp"
	"errors"
	"net/url"
	"regexp"
	"strconv"
	"strings"
	"time"

	"odradek/connect/postgres/internal/connection"
)

// This file parses the connection URLs of pgJDBC and libpq. Its errors never quote a part of
// the URL that may belong to a password.

var errURL = errors.New("expected jdbc:postgresql://HOST:PORT/DATABASE?NAME=VALUE, " +
	"with special characters percent-encoded")

// hostList splits a URL around its hosts, because net/url accepts only one.
var hostList = regexp.MustCompile(`^(?:jdbc:)?((?i:postgres(?:ql)?)://(?:[^/?]*@)?)([^/?]*)(.*)$`)

// parseURL returns the options for each host of a URL. A user and password in the URL override the
// arguments.
func parseURL(text, user, password string) (hosts []connection.Options, _ error) {
	parts := hostList.FindStringSubmatch(text)
	if parts == nil {
		return nil, errURL
	}
	for host := range strings.SplitSeq(parts[2], ",") {
		o, err := parseHost(parts[1]+host+parts[3], user, password)
		if err != nil {
			return nil, err
		}
		hosts = append(hosts, o)
	}
	return hosts, nil
}

func parseHost(text, user, password string) (o connection.Options, err error) {
	u, err := url.Parse(text)
	if err != nil || u.Fragment != "" {
		return o, errURL
	}
	// An unescaped / or ? in the password would put parts of it in the port or database name, which
	// error messages quote.
	if strings.Contains(u.EscapedPath(), "@") || u.Path == "" && strings.Contains(u.RawQuery, "@") {
		return o, errURL
	}
	query, queryErr := url.ParseQuery(u.RawQuery)
	take := func(names ...string) (value string) {
		for _, name := range names {
			value = cmp.Or(value, query.Get(name))
			query.Del(name)
		}
		return value
	}
	port, portErr := strconv.Atoi(cmp.Or(take("PGPORT"), u.Port(), "5432"))
	seconds, secondsErr := strconv.ParseUint(
		cmp.Or(take("connectTimeout", "connect_timeout", "loginTimeout"), "0"), 10, 31)
	if cmp.Or(queryErr, portErr, secondsErr) != nil {
		return o, errURL
	}
	inline, _ := u.User.Password()
	user = cmp.Or(take("user"), u.User.Username(), user)
	o = connection.Options{
		Host: cmp.Or(take("PGHOST"), u.Hostname()), Port: port,
		Database: cmp.Or(take("PGDBNAME"), strings.TrimPrefix(u.Path, "/"), user),
		User:     user, Password: cmp.Or(take("password"), inline, password),
		SSLMode: strings.ToLower(take("sslmode", "sslMode")), SSLRootCert: take("sslrootcert"),
		SSLCert: take("sslcert"), SSLKey: take("sslkey"),
		ConnectTimeout: time.Duration(seconds) * time.Second,
		Parameters: map[string]string{
			"application_name": cmp.Or(take("ApplicationName", "application_name"), "odradek sink"),
			// These limit how long the locks of a paused or unreachable worker block its successor.
			"idle_in_transaction_session_timeout": "20s",
			"tcp_keepalives_idle":                 "20",
			"tcp_keepalives_interval":             "5",
		},
	}
	if query.Has("ssl") && take("ssl") != "false" && o.SSLMode == "" {
		if o.SSLMode = "verify-full"; query.Get("sslfactory") == nonValidating {
			o.SSLMode = "require"
		}
	}
	if schema := take("currentSchema"); schema != "" {
		o.Parameters["search_path"] = schema
	}
	if options := take("options"); options != "" {
		o.Parameters["options"] = options
	}
	return o, cmp.Or(checkParameters(query, u.RawQuery), o.Validate())
}
