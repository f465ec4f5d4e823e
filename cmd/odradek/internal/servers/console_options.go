package servers

import (
	"context"
	"errors"
	"net/http"

	"github.com/spf13/pflag"

	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/connection"
	webserver "odradek/cmd/odradek/internal/console"
	"odradek/cmd/odradek/internal/console/access"
	"odradek/cmd/odradek/internal/console/web"
)

// consoleOptions holds the flags that all commands with a console share.
type consoleOptions struct {
	console *cli.Console
	flags   *pflag.FlagSet
	HTTPListener

	config         webserver.Config
	simulator      bool
	publicURL      string
	trustedProxies []string
	worker         connection.WorkerFlags
	registry       *connection.RegistryFlags
}

func (o *consoleOptions) register(flags *pflag.FlagSet) {
	p, w := o.Prefix, &o.worker
	o.flags, w.Prefix = flags, p+"connect-"
	o.Server, o.Example = "console", "127.0.0.1:8080"
	flags.BoolVar(&o.config.ReadOnly, p+"read-only", false, "allow no changes through the console")
	o.Register(flags)
	flags.StringVar(&o.publicURL, p+"public-url", "",
		"the console's `URL` behind a reverse proxy,\nor only its sub-path")
	flags.StringSliceVar(&o.trustedProxies, p+"trusted-proxy", nil,
		"believe X-Forwarded-For from these IP\n`ADDRESSES` or networks, which must set\n"+
			"or append to it")
	flags.BoolVar(&o.config.AllowUnauthenticated, p+"allow-unauthenticated", false,
		"serve without sign-in beyond loopback, or with\nthe command's own credentials")
	flags.BoolVar(&o.config.AllowPlainHTTP, p+"allow-plain-http", false,
		"accept passwords beyond loopback without HTTPS,\nas behind a proxy that terminates TLS")
	flags.BoolVar(&o.simulator, p+"simulator", false,
		"let visitors run simulations; =false disables\n(default true for an unsecured cluster)")
	flags.StringVar(&w.URL, w.Prefix+"url", "", "`URL` of a Connect worker, to manage connectors")
	flags.StringVar(&w.User, w.Prefix+"user", "",
		"Connect API user `NAME`\n(default $"+cli.ConnectUserVariable+")")
	flags.StringVar(&w.PasswordFile, w.Prefix+"password-file", "",
		"`FILE` that contains the Connect API password\n(default $"+
			cli.ConnectPasswordVariable+")")
	flags.StringVar(&w.CA, w.Prefix+"tls-ca", "", "CA certificate `FILE` for the Connect worker")
	o.registry = connection.AddRegistryFlags(flags, p)
}

// findRegistry sets config.Registry if the flags, the environment or k's profile name a registry.
func (o *consoleOptions) findRegistry(ctx context.Context, k *connection.Connector) error {
	r, err := o.registry.Named(ctx, k)
	if err == nil && r != nil && !r.HasCredentials() && k.Security != nil && k.Security.SASL != nil {
		r, err = o.registry.Connect(ctx, k) // all visitors share the command's credentials
	}
	if err == nil && r != nil {
		o.config.Registry = &web.RegistryConfig{Config: r.Config, Trusted: r.Trusted}
	}
	return err
}

// listen validates the flags, reads the files that they name, and binds the address.
func (o *consoleOptions) listen(ctx context.Context) (*webserver.Server, error) {
	if err := o.validate(); err != nil {
		return nil, err
	}
	config := o.config
	config.Address, config.TLS, config.AllowedHosts = o.Address, o.TLS, o.AllowedHosts
	if err := o.parseProxy(&config); err != nil {
		return nil, err
	}
	config.Simulator = simulatorOptions()
	if o.flags.Changed(o.Prefix + "simulator") {
		config.EnableSimulator = &o.simulator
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
func (o *consoleOptions) parseProxy(config *webserver.Config) (err error) {
	config.FlagPrefix = o.Prefix
	if config.PublicURL, err = web.ParsePublicURL(o.publicURL); err != nil {
		return cli.Usagef("--%spublic-url: invalid URL %q: %v", o.Prefix, o.publicURL, err)
	}
	for _, text := range o.trustedProxies {
		network, err := web.ParseNetwork(text)
		if err != nil {
			return cli.Usagef("--%strusted-proxy: invalid address %q: %v", o.Prefix, text, err)
		}
		config.TrustedProxies = append(config.TrustedProxies, network)
	}
	return nil
}

func (o *consoleOptions) validate() error {
	if w := o.worker; w.URL == "" && w.User+w.PasswordFile+w.CA != "" {
		return cli.Usagef("the other --%[1]s flags require --%[1]surl", w.Prefix)
	}
	return o.Load()
}

// explain adds the remedy to a startup error, which may be nil.
func (o *consoleOptions) explain(err error) error {
	switch {
	case err == nil:
		return nil
	case errors.Is(err, access.ErrUnauthenticated):
		return o.Explain(err, "listen on 127.0.0.1, let users sign in to a SASL listener, or pass --"+
			o.Prefix+"allow-unauthenticated")
	case errors.Is(err, access.ErrSharedCertificate):
		return o.Explain(err, "let users sign in to a SASL listener, or pass --"+o.Prefix+
			"allow-unauthenticated if you trust all users of this machine")
	case errors.Is(err, access.ErrPlainHTTP):
		return o.Explain(err, o.HTTPSHint())
	}
	return o.Explain(err, "")
}
