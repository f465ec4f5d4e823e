package registrytest

import (
	"net/http"
	"net/http/httptest"
	"testing"

	"odradek/schema/registry"
	"odradek/schema/registry/api"
)

// Handler returns the API of a new, empty registry without authentication.
func Handler() http.Handler {
	return api.New(api.Options{Registry: registry.NewMemory(), HostsFlag: "--allow-host"})
}

// Start serves a new Handler until the test ends, and returns its URL.
func Start(t testing.TB) string {
	server := httptest.NewServer(Handler())
	t.Cleanup(server.Close)
	return server.URL
}
