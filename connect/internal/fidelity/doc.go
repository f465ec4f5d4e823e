// Package fidelity tests that a value passes through the converters, transforms and sinks
// unchanged, or fails with an error. It has only tests.
//
// A producer generates a schema, its payloads and their meaning, without the converters' code. Each
// sink's output is parsed by its own types, and compared with that meaning. Ordinary values must
// arrive; only extreme ones may fail. PostgreSQL needs ODRADEK_TEST_SERVERS=1.
//
// Read fidelity_test.go first.
package fidelity
