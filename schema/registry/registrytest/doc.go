// Package registrytest serves the real REST API over a registry in memory, for the tests of its
// clients.
package registrytest
