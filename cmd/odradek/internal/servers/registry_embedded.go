package servers

import (
	"bytes"
	"crypto/tls"
	"errors"
	"log/slog"
	"net/http"
	"sync"

	"github.com/spf13/pflag"

	"odradek/client/saslcheck"
	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/clierr"
	"odradek/core/metadata/config"
	"odradek/schema/registry/state"
)

// EmbeddedRegistry is the registry of a command that runs brokers. Without --registry, its methods
// do nothing.
type EmbeddedRegistry struct {
	options *registryOptions
	flags   *pflag.FlagSet
	server  *registryServer
	node    *startingNode
	closing sync.Once
}

// EmbedRegistry adds --registry and the hidden --registry-* flags, and returns the registry that
// they configure.
func EmbedRegistry(flags *pflag.FlagSet) *EmbeddedRegistry {
	o := newRegistryOptions(flags, "registry", "registry-")
	o.Hide(flags)
	flags.StringVar(&o.Address, o.AddressFlag, "",
		"serve the schema registry on `HOST:PORT`; the options of odradek registry take the prefix "+
			"--registry-, as in --registry-https-cert")
	return &EmbeddedRegistry{options: o, flags: flags}
}

// Listen binds the registry's address. Call it before starting a node, and Close afterwards.
func (e *EmbeddedRegistry) Listen() (err error) {
	if e.options.Address == "" {
		return e.options.CheckUnused(e.flags)
	}
	e.server, err = e.options.listen()
	e.node = newStartingNode()
	return err
}

// URL returns the registry's URL after Listen, or "" without --registry.
func (e *EmbeddedRegistry) URL() string {
	if e.server == nil {
		return ""
	}
	return e.server.URL()
}

// Transport returns a transport for URL. It trusts exactly the registry's certificate, which need
// not cover the host name in URL.
func (e *EmbeddedRegistry) Transport() http.RoundTripper {
	return &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true,
		VerifyConnection: func(peer tls.ConnectionState) error {
			if !bytes.Equal(peer.PeerCertificates[0].Raw, e.options.TLS.Certificates[0].Certificate[0]) {
				return errors.New("the server's certificate is not that of the embedded registry")
			}
			return nil
		}}}
}

// Secret returns the value for nodeopts.Options.LocalSecret, after Listen.
func (e *EmbeddedRegistry) Secret() string {
	if e.server == nil {
		return ""
	}
	return e.node.Secret
}

// StartForNode serves the registry for the node in this process, or returns an error if that would
// be unsafe. Call it from nodeopts.Options.Check. Requests wait until NodeReady has been called.
func (e *EmbeddedRegistry) StartForNode(node config.Node, layers config.Layers,
	logger *slog.Logger) error {
	if e.server == nil {
		return nil
	}
	if len(node.Listeners) == 0 {
		return &cli.Error{Message: "--registry: a controller-only node has no client listener",
			Hint: "pass --registry to a broker, or run `odradek registry`"}
	}
	var brokers *saslcheck.Verifier
	switch visitors := listenerForVisitors(&node, layers.TLS); {
	case e.options.allowUnauthenticated:
		logger.Warn(openRegistryWarning)
	case visitors != nil && visitors.Protocol.SASL():
		brokers = &saslcheck.Verifier{Timeout: nodeTimeout}
		brokers.Seeds, brokers.Dial = e.node.Connect(visitors)
	case visitors == nil || node.Authorization != nil:
		return &cli.Error{
			Message: "--registry: this node restricts its clients, but has no listener that can " +
				"verify the passwords of the registry's clients",
			Hint: "add a SASL listener that requires no client certificate, or pass " +
				"--registry-allow-unauthenticated"}
	}
	own, identity, err := e.node.AsNode(&node, layers.TLS)
	if err != nil {
		return clierr.Wrap("--registry: use the node's credentials", err)
	}
	seeds, dial := e.node.Connect(own)
	store := e.options.storeAt(seeds, dial, identity, logger)
	store.Origin = sync.OnceValue(func() state.Origin { return originOf(node.LogDir) })
	return e.options.explain(e.server.Start(store, brokers))
}

// NodeReady connects the registry to its node. addrs is the result of the node's Addrs method.
func (e *EmbeddedRegistry) NodeReady(addrs []string) {
	if e.server != nil {
		e.node.Ready(addrs)
	}
}

// CheckPlaintext returns an error if the registry's address requires authentication. Call it before
// StartPlaintext, which serves the registry without.
func (e *EmbeddedRegistry) CheckPlaintext() error {
	if e.server == nil {
		return nil
	}
	return e.options.explain(e.server.Check(false))
}

// StartPlaintext serves the registry for brokers without TLS or SASL. seeds lists all of them, and
// dir is the metadata directory of one.
func (e *EmbeddedRegistry) StartPlaintext(seeds []string, dir string, logger *slog.Logger) error {
	if e.server == nil {
		return nil
	}
	store := e.options.storeAt(seeds, nil, nil, logger)
	store.Origin = sync.OnceValue(func() state.Origin { return originOf(dir) })
	return e.options.explain(e.server.Start(store, nil))
}

// Close stops the registry. It may be called repeatedly and concurrently.
func (e *EmbeddedRegistry) Close() {
	if e.server != nil {
		e.closing.Do(e.server.Close)
	}
}
