package confluent

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"odradek/connect"
	"odradek/connect/internal/httptransport"
	"odradek/schema/client"
)

const (
	clientPrefix = "schema.registry."
	urlSetting   = clientPrefix + "url"
	basicSource  = "basic.auth.credentials.source"
	userInfo     = "basic.auth.user.info"
	bearerSource = "bearer.auth.credentials.source"
	bearerToken  = "bearer.auth.token"
)

var connectionSettings = append([]connect.Setting{
	{Name: urlSetting, Required: true,
		Doc: "The URLs of the registry, separated by commas. Append /contexts/.NAME for a context. " +
			"A trust store or key store makes https the default scheme, and has no effect on an http " +
			"URL. A connector that sets another URL does not inherit the worker's credentials or client " +
			"certificate."},
	{Name: basicSource, Aliases: []string{clientPrefix + basicSource},
		Values: []string{"", "URL", "USER_INFO"}, Doc: "Where the user and the password are."},
	{Name: userInfo, Aliases: []string{clientPrefix + userInfo}, Type: connect.Password,
		Doc: "USER:PASSWORD for Basic authentication, which can also be in the URL."},
	{Name: bearerSource, Aliases: []string{clientPrefix + bearerSource},
		Values: []string{"", "STATIC_TOKEN"}, Doc: "Where the bearer token is."},
	{Name: bearerToken, Aliases: []string{clientPrefix + bearerToken}, Type: connect.Password,
		Doc: "A fixed bearer token. OAuth is not supported."},
	{Name: "http.connect.timeout.ms", Type: connect.Int, Default: "10000",
		Doc: "How long connecting to the registry may take."},
	{Name: "http.read.timeout.ms", Type: connect.Int, Default: "30000",
		Doc: "How long a request to the registry may take."},
}, httptransport.TLSSettings(clientPrefix)...)

// clientConfig validates the settings of the connection, without I/O.
func clientConfig(config connect.Config) (client.Config, error) {
	c := client.Config{URLs: registryURLs(config),
		Timeout: config.Duration("http.read.timeout.ms"),
		Token:   strings.TrimSpace(config.String(bearerToken))}
	invalid := func(name, message string) (client.Config, error) {
		return c, &connect.SettingError{Name: name, Message: message}
	}
	info, hasPassword := strings.TrimSpace(config.String(userInfo)), false
	c.User, c.Password, hasPassword = strings.Cut(info, ":")
	switch _, err := client.ParseURLs(c.URLs); {
	case err != nil:
		return invalid(urlSetting, err.Error())
	case !hasPassword && (info != "" || config.String(basicSource) == "USER_INFO"):
		return invalid(userInfo, "must have the form USER:PASSWORD")
	case c.Token == "" && config.String(bearerSource) != "":
		return invalid(bearerToken, "a value is required")
	case c.Token != "" && info != "":
		return invalid(bearerToken, "set only one of this and "+userInfo)
	case c.Timeout <= 0:
		return invalid("http.read.timeout.ms", "must be positive")
	case config.Int("http.connect.timeout.ms") <= 0:
		return invalid("http.connect.timeout.ms", "must be positive")
	}
	return c, nil
}

// registryURLs returns the URLs. With a trust store or a key store, their default scheme is https.
func registryURLs(config connect.Config) string {
	hasStore := slices.ContainsFunc(
		[]string{"truststore.location", "truststore.certificates", "keystore.location", "keystore.key"},
		func(name string) bool { return config.String(clientPrefix+"ssl."+name) != "" })
	urls := strings.Split(config.String(urlSetting), ",")
	for i, u := range urls {
		if hasStore && !strings.Contains(u, "://") {
			urls[i] = "https://" + strings.TrimSpace(u)
		}
	}
	return strings.Join(urls, ",")
}

// Open implements convert.Remote. access must allow the registry and the key stores, even if
// they are set in the worker's own properties.
func (c *converter) Open(access connect.Access) (err error) {
	config, _ := clientConfig(c.config)      // validated
	urls, _ := client.ParseURLs(config.URLs) // likewise
	for _, u := range urls {
		if err := access.CheckURL(u); err != nil {
			return fmt.Errorf("%s: %w", urlSetting, err)
		}
	}
	c.transport, err = httptransport.New(access, httptransport.Options{
		TLS:            c.config.Prefixed(clientPrefix),
		ConnectTimeout: c.config.Duration("http.connect.timeout.ms")})
	if err != nil {
		return fmt.Errorf("%sssl.*: %w", clientPrefix, err)
	}
	config.Transport = &breaker{next: c.transport, now: time.Now, failures: map[string]failure{}}
	c.registry, err = client.New(config)
	return err
}

// Close implements convert.Remote.
func (c *converter) Close() {
	if c.transport != nil {
		c.transport.CloseIdleConnections()
	}
}

const (
	// restFactor is how much longer than a failed request the breaker rests.
	restFactor = 10
	// A rest rejects requests. A long one lets some pass with this timeout, to notice a recovery.
	probeTimeout = time.Second
)

// breaker bounds the share of time that a task waits for an instance that hangs. Each cached schema
// is refreshed separately, and would otherwise cost a whole timeout.
type breaker struct {
	next     http.RoundTripper
	now      func() time.Time
	failures map[string]failure // by host
}

type failure struct {
	cause          error
	until, probeAt time.Time
}

// RoundTrip implements http.RoundTripper.
func (b *breaker) RoundTrip(request *http.Request) (*http.Response, error) {
	began := b.now()
	host := request.URL.Host
	f := b.failures[host]
	resting := began.Before(f.until)
	if resting && began.Before(f.probeAt) {
		if request.Body != nil {
			return nil, errors.Join(f.cause, request.Body.Close())
		}
		return nil, f.cause
	}
	send := b.next.RoundTrip
	if resting {
		send = b.probe
	}
	response, err := send(request)
	if err == nil {
		return response, nil
	}
	ended := b.now()
	if !resting {
		f.cause = cmp.Or(request.Context().Err(), err)
		f.until = ended.Add(restFactor * ended.Sub(began))
	}
	f.probeAt = ended.Add(restFactor * probeTimeout)
	b.failures[host] = f
	if resting {
		return nil, f.cause
	}
	return nil, err
}

// probe cancels a request unless its response begins within probeTimeout.
func (b *breaker) probe(request *http.Request) (*http.Response, error) {
	ctx, cancel := context.WithCancel(request.Context())
	defer time.AfterFunc(probeTimeout, cancel).Stop()
	return b.next.RoundTrip(request.WithContext(ctx))
}
