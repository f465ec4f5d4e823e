// Package objecttest is the contract test that every implementation of env.ObjectStore must pass,
// in the simulator and on a real loop.
//
// A case checks only what core/env guarantees, and does not depend on timing. The store must inject
// no faults, and its listings must not be stale.
//
// Read suite.go first.
package objecttest
