package connect

import (
	"cmp"
	"crypto/tls"
	"errors"
	"maps"
	"net"
	"slices"
	"strings"

	"odradek/cmd/odradek/internal/clierr"
	"odradek/connect/worker"
	"odradek/core/metadata/config"
	"odradek/netio/certs"
)

// listenerKeys are the worker properties that applyListener interprets, apart from those of TLS.
var listenerKeys = []string{"listeners", "rest.host.name", "rest.port", "rest.extension.classes"}

// applyListener takes the address and the certificate of the REST API from the worker's properties,
// unless flags set them.
func (f *workerFlags) applyListener(api *worker.API) (err error) {
	values := f.Properties
	if values["rest.extension.classes"] != "" && len(api.Users) == 0 {
		return errors.New("rest.extension.classes: Java extensions cannot run here, so the API " +
			"would lack their authentication; list its users in a file, and pass --api-users FILE")
	}
	host, port, _ := net.SplitHostPort(listenDefault) // a valid constant
	listener := strings.ToLower(cmp.Or(values["listeners"], "http://"+net.JoinHostPort(
		cmp.Or(values["rest.host.name"], host), cmp.Or(values["rest.port"], port))))
	if !f.given("listen") {
		scheme, address, _ := strings.Cut(listener, "://")
		if scheme != "http" && scheme != "https" || strings.Contains(address, ",") {
			return errors.New("listeners: expected one listener, such as http://" + listenDefault)
		}
		f.listen = strings.TrimSuffix(address, "/")
	}
	if strings.Contains(listener, "https://") && api.TLS == nil {
		api.TLS, err = listenerTLS(values)
	}
	return clierr.Wrap("set up the HTTPS listener", err)
}

// listenerTLS loads the listeners.https.ssl settings or, if there are none, the ssl settings.
// Source: KIP-208.
func listenerTLS(values map[string]string) (*tls.Config, error) {
	prefix := "listeners.https."
	hasPrefix := func(key string) bool { return strings.HasPrefix(key, prefix) }
	if !slices.ContainsFunc(slices.Collect(maps.Keys(values)), hasPrefix) {
		prefix = ""
	}
	return certs.LoadServer(config.ReadTLS(func(name string) string { return values[prefix+name] }))
}
