package webconsole

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"net/http"
	"regexp"
	"strconv"
	"syscall"

	"github.com/spf13/pflag"

	"odradek/cmd/odradek/internal/clierr"
	"odradek/cmd/odradek/internal/connection"
	"odradek/cmd/odradek/internal/console"
	"odradek/cmd/odradek/internal/textfile"
	webserver "odradek/internal/app/console"
	"odradek/internal/app/console/access"
	"odradek/internal/app/console/proxy"
	"odradek/internal/app/console/registry"
)

var hostNamePattern = regexp.MustCompile(`^[\w.-]+(:\d+)?$`)

// options holds the flags that all commands with a console share.
type options struct {
	console *console.Console
	flags   *pflag.FlagSet
	// addressFlag is the name of the flag for config.Address. prefix is prepended to the names of all
	// other flags.
	addressFlag, prefix string

	config           webserver.Config
	certificate, key string
	simulator        bool
	publicURL        string
	trustedProxies   []string
	worker           connection.WorkerFlags
	registry         *connection.RegistryFlags
}

func (o *options) register(flags *pflag.FlagSet) {
	p, w := o.prefix, &o.worker
	o.flags, w.Prefix = flags, p+"connect-"
	flags.BoolVar(&o.config.ReadOnly, p+"read-only", false, "allow no changes through the console")
	flags.StringVar(&o.certificate, p+"https-cert", "", "serve HTTPS with this PEM certificate `FILE`")
	flags.StringVar(&o.key, p+"https-key", "", "private key `FILE`, if not with the certificate")
	flags.StringSliceVar(&o.config.AllowedHosts, p+"allow-host", nil,
		"also serve these host `NAMES`, such as a proxy's")
	flags.StringVar(&o.publicURL, p+"public-url", "",
		"the console's `URL` behind a reverse proxy,\nor only its sub-path")
	flags.StringSliceVar(&o.trustedProxies, p+"trusted-proxy", nil,
		"believe X-Forwarded-For from these IP\n`ADDRESSES` or networks")
	flags.BoolVar(&o.config.AllowUnauthenticated, p+"allow-unauthenticated", false,
		"listen beyond loopback without sign-in")
	flags.BoolVar(&o.config.AllowPlainHTTP, p+"allow-plain-http", false,
		"accept passwords beyond loopback without HTTPS")
	flags.BoolVar(&o.simulator, p+"simulator", false,
		"let visitors run simulations; =false disables\n(default true for an unsecured cluster)")
	flags.StringVar(&w.URL, w.Prefix+"url", "", "`URL` of a Connect worker, to manage connectors")
	flags.StringVar(&w.User, w.Prefix+"user", "",
		"Connect API user `NAME`\n(default $"+connection.ConnectUserVariable+")")
	flags.StringVar(&w.PasswordFile, w.Prefix+"password-file", "",
		"`FILE` that contains the Connect API password\n(default $"+
			connection.ConnectPasswordVariable+")")
	flags.StringVar(&w.CA, w.Prefix+"tls-ca", "", "CA certificate `FILE` for the Connect worker")
	o.registry = connection.AddRegistryFlags(flags, p)
}

// findRegistry sets config.Registry if the flags, the environment or k's profile name a registry.
func (o *options) findRegistry(ctx context.Context, k *connection.Connector) error {
	r, err := o.registry.Named(ctx, k)
	if err == nil && r != nil && !r.HasCredentials() && k.Security != nil && k.Security.SASL != nil {
		r, err = o.registry.Connect(ctx, k) // all visitors share the command's credentials
	}
	if err == nil && r != nil {
		o.config.Registry = &registry.Config{Config: r.Config, Trusted: r.Trusted}
	}
	return err
}

// listen validates the flags, reads the files that they name, and binds the address.
func (o *options) listen(ctx context.Context) (*webserver.Server, error) {
	if _, err := strconv.ParseUint(o.config.Address, 10, 16); err == nil {
		o.config.Address = "127.0.0.1:" + o.config.Address
	}
	if err := o.validate(); err != nil {
		return nil, err
	}
	config := o.config
	if err := o.parseProxy(&config); err != nil {
		return nil, err
	}
	config.Simulator = simulatorOptions()
	if o.flags.Changed(o.prefix + "simulator") {
		config.EnableSimulator = &o.simulator
	}
	if o.certificate != "" {
		pair, err := textfile.ReadKeyPair(o.certificate, o.key)
		if err != nil {
			return nil, &clierr.Error{Message: "load the console's certificate: " + err.Error(),
				Hint: "pass PEM files to --" + o.prefix + "https-cert and --" + o.prefix + "https-key"}
		}
		config.TLS = &tls.Config{Certificates: []tls.Certificate{pair}}
		config.AllowedHosts = append(config.AllowedHosts, pair.Leaf.DNSNames...)
	}
	if o.worker.URL != "" {
		client, err := o.worker.Client(ctx, o.console, &http.Transport{Proxy: http.ProxyFromEnvironment})
		if err != nil {
			return nil, err
		}
		config.Connect = &client
	}
	server, err := webserver.Listen(config)
	return server, o.explain(err)
}

// parseProxy sets the fields of config that describe a reverse proxy.
func (o *options) parseProxy(config *webserver.Config) (err error) {
	config.FlagPrefix = o.prefix
	if config.PublicURL, err = proxy.ParsePublicURL(o.publicURL); err != nil {
		return clierr.Usagef("--%spublic-url: invalid URL %q: %v", o.prefix, o.publicURL, err)
	}
	for _, text := range o.trustedProxies {
		network, err := proxy.ParseNetwork(text)
		if err != nil {
			return clierr.Usagef("--%strusted-proxy: invalid address %q: %v", o.prefix, text, err)
		}
		config.TrustedProxies = append(config.TrustedProxies, network)
	}
	return nil
}

func (o *options) validate() error {
	if _, port, err := net.SplitHostPort(o.config.Address); err != nil || port == "" {
		return clierr.Usagef("--%s: invalid address %q: expected HOST:PORT, such as 127.0.0.1:8080",
			o.addressFlag, o.config.Address)
	}
	for _, host := range o.config.AllowedHosts {
		if !hostNamePattern.MatchString(host) {
			return clierr.Usagef("--%sallow-host: invalid name %q: expected one such as kafka.example.com",
				o.prefix, host)
		}
	}
	if o.key != "" && o.certificate == "" {
		return clierr.Usagef("--%[1]shttps-key requires --%[1]shttps-cert", o.prefix)
	}
	if w := o.worker; w.URL == "" && w.User+w.PasswordFile+w.CA != "" {
		return clierr.Usagef("the other --%[1]s flags require --%[1]surl", w.Prefix)
	}
	return nil
}

// explain adds the remedy to a startup error, which may be nil.
func (o *options) explain(err error) error {
	flag, hint := "--"+o.prefix, ""
	switch {
	case err == nil:
		return nil
	case errors.Is(err, access.ErrUnauthenticated):
		hint = "listen on 127.0.0.1, let users sign in to a SASL listener, or pass " + flag +
			"allow-unauthenticated"
	case errors.Is(err, access.ErrPlainHTTP):
		hint = "pass " + flag + "https-cert FILE, or " + flag +
			"allow-plain-http behind a proxy that terminates TLS"
	case errors.Is(err, syscall.EADDRINUSE):
		hint = "choose another port, or port 0 for any free one"
	}
	if op, ok := errors.AsType[*net.OpError](err); ok {
		err = op.Err
	}
	return &clierr.Error{Hint: hint,
		Message: "--" + o.addressFlag + " " + o.config.Address + ": " + err.Error()}
}
