package connection

import (
	"cmp"
	"context"
	"encoding/base64"
	"maps"
	"net/http"
	"strings"
	"sync/atomic"

	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/clierr"
	"odradek/core/metadata/config"
	"odradek/netio/certs"
	"odradek/schema/client"
)

// Registry is a client of the schema registry that the flags select.
type Registry struct {
	*client.Client
	// Config has the registry's own credentials, if there are any.
	Config client.Config
	// Address has the URLs without credentials, for messages.
	Address string
	// Trusted reports whether credentials for the cluster may be sent: the user named the registry,
	// and each instance uses HTTPS or is on this host.
	Trusted bool

	flags     *RegistryFlags
	values    map[string]string // the client properties that apply to this registry
	profile   profile           // the source of the URL, if any
	foreign   bool              // the profile or properties file is not for this registry
	isDefault bool
	console   *cli.Console
	waiting   atomic.Int32 // the calls of Retry that have failed once
}

// Target names the registry and its profile, for a prompt.
func (r *Registry) Target() string { return "the schema registry at " + r.profile.label(r.Address) }

// open creates the client.
func (r *Registry) open(ctx context.Context, k *Connector, inherit bool) (err error) {
	if k.flagSet != nil && k.Timeout <= 0 {
		return cli.Usagef("--timeout must be positive")
	}
	r.console = k.Console
	transport := &registryTransport{hosts: map[string]*http.Transport{}}
	r.Config.Transport, r.Config.Timeout = transport, k.Timeout
	if err := r.loadAddresses(transport); err != nil {
		return err
	}
	if err := r.loadCredentials(ctx, k.Console); err != nil {
		return err
	}
	if inherit && r.Trusted && !r.HasCredentials() && (!r.foreign || k.flags.user != "") {
		transport.anyRealm = r.property(registrySourceKey) == "SASL_INHERIT"
		if transport.fallback, err = k.authorization(ctx); err != nil {
			return err
		}
	}
	r.Client, err = client.New(r.Config)
	return err
}

// HasCredentials reports whether the registry has a password or token of its own.
func (r *Registry) HasCredentials() bool {
	return r.Config.User+r.Config.Token != "" || strings.Contains(r.Config.URLs, "@")
}

func (r *Registry) loadAddresses(transport *registryTransport) error {
	f := r.flags
	overrides := securityFlags{ca: f.ca, certificate: f.certificate, key: f.key}
	values := map[string]string{registryPrefix + config.SSLEndpointIdentification: "https"}
	maps.Copy(values, r.values)
	settings := overrides.overrideTLS(
		config.ReadTLS(func(name string) string { return values[registryPrefix+name] }))
	list := strings.Split(r.Config.URLs, ",")
	for i, text := range list {
		if settings != (config.TLS{}) && !strings.Contains(text, "://") {
			list[i] = "https://" + strings.TrimSpace(text)
		}
	}
	r.Config.URLs, r.Trusted = strings.Join(list, ","), !r.isDefault
	urls, err := client.ParseURLs(r.Config.URLs)
	if err != nil {
		return cli.Usagef("%v", err)
	}
	for i, u := range urls {
		t := http.DefaultTransport.(*http.Transport).Clone()
		t.MaxIdleConnsPerHost = 16
		if u.Scheme != "https" && overrides.wantsTLS() {
			return cli.Usagef("the %s flags require an https:// URL", f.flag("tls-"))
		} else if u.Scheme == "https" && settings != (config.TLS{}) {
			profile, err := certs.Load(settings)
			if err != nil {
				return clierr.Wrap("set up TLS for the schema registry", err)
			}
			t.TLSClientConfig = profile.Client(u.Hostname())
		}
		r.Trusted = r.Trusted && (u.Scheme == "https" || isLoopback(u.Hostname()))
		u.User = nil
		transport.hosts[u.Hostname()], list[i] = t, u.String()
	}
	r.Address = strings.Join(list, ",")
	return nil
}

// property returns a setting of Confluent's clients, which accept it with or without the prefix.
func (r *Registry) property(key string) string {
	return cmp.Or(r.values[registryPrefix+key], r.values[key])
}

// loadCredentials applies the flags, the properties and the environment, in that order.
func (r *Registry) loadCredentials(ctx context.Context, c *cli.Console) (err error) {
	f, to := r.flags, &r.Config
	to.User, to.Password, _ = strings.Cut(r.property(registryUserInfoKey), ":")
	to.User, to.Token = cmp.Or(r.values[registryUserKey], to.User), r.property(registryTokenKey)
	passwordFile, tokenFile := r.values[registryPasswordFileKey], r.values[registryTokenFileKey]
	switch {
	case f.tokenFile != "" && f.user+f.passwordFile != "":
		return cli.Usagef("pass either %s, or a user and a password", f.flag("token-file"))
	case f.tokenFile != "":
		tokenFile = f.tokenFile
	case f.user != "" && f.user != to.User:
		to.User, to.Password, to.Token, passwordFile, tokenFile = f.user, "", "", "", ""
	case f.user+f.passwordFile != "":
		to.Token, tokenFile = "", ""
	}
	if tokenFile != "" {
		to.Token, err = cli.ReadSecret(tokenFile)
	}
	if tokenFile+to.Token != "" {
		to.User, to.Password = "", ""
		return err
	}
	if r.profile.Name == "" && !r.HasCredentials() {
		to.User = c.Getenv(cli.RegistryUserVariable)
	}
	to.Password = cmp.Or(to.Password, c.Getenv(cli.RegistryPasswordVariable))
	switch passwordFile = cmp.Or(f.passwordFile, passwordFile); {
	case to.User == "" && passwordFile != "":
		err = cli.Usagef("a password for the schema registry requires %s NAME", f.flag("user"))
	case to.User == "":
		to.Password = ""
	case passwordFile != "":
		to.Password, err = cli.ReadSecret(passwordFile)
	case to.Password == "" && c.ErrTerminal:
		to.Password, err = cli.PromptSecret(ctx, "Registry password for "+to.User+": ")
	case to.Password == "":
		err = cli.Usagef("the registry user requires a password: set $%s or pass %s",
			cli.RegistryPasswordVariable, f.flag("password-file"))
	}
	return err
}

// authorization returns the cluster's SASL credentials as an HTTP header, or "" if there are none.
func (k *Connector) authorization(ctx context.Context) (string, error) {
	if k.Security == nil && k.Console.Getenv(cli.UserVariable)+k.flags.user+k.flags.mechanism == "" &&
		!strings.HasPrefix(strings.ToUpper(k.File["security.protocol"]), "SASL") {
		return "", nil
	} else if _, err := k.Load(ctx); err != nil {
		return "", err
	}
	switch creds := k.Security.credentials; {
	case creds.Mechanism == "OAUTHBEARER":
		return "Bearer " + creds.Password, nil
	case creds.Identity() != "":
		return "Basic " + base64.StdEncoding.EncodeToString([]byte(creds.User+":"+creds.Password)), nil
	}
	return "", nil
}

// registryTransport has the TLS settings of each host. It sends fallback as the Authorization
// header, but only once the registry has demanded authentication. Unless anyRealm is set, it must
// also call itself ours: other registries have their own users.
type registryTransport struct {
	hosts    map[string]*http.Transport
	fallback string
	anyRealm bool
	demanded atomic.Bool
}

// RoundTrip implements http.RoundTripper.
func (t *registryTransport) RoundTrip(request *http.Request) (response *http.Response, err error) {
	next := t.hosts[request.URL.Hostname()] // the client follows no redirect
	if !t.demanded.Load() {
		response, err = next.RoundTrip(request)
		if err != nil || response.StatusCode != http.StatusUnauthorized || t.fallback == "" {
			return response, err
		}
		challenges := strings.ToLower(strings.Join(response.Header.Values("WWW-Authenticate"), ","))
		if !t.anyRealm && !strings.Contains(challenges, `realm="odradek`) {
			return response, nil
		}
		response.Body.Close()
		t.demanded.Store(true)
	}
	request = request.Clone(request.Context())
	request.Header.Set("Authorization", t.fallback)
	if request.GetBody != nil {
		if request.Body, err = request.GetBody(); err != nil {
			return nil, err
		}
	}
	return next.RoundTrip(request)
}
