// Package integration tests connectors together with converters, workers and real servers. It has
// only tests, in three families, and reference_test.go, which generates pages of the manual.
//
// The fidelity tests check that a value passes through the converters, transforms and sinks
// unchanged, or fails with an error. A producer generates a schema, its payloads and their meaning,
// without the converters' code. Each sink's output is parsed by its own types, and compared with
// that meaning. Ordinary values must arrive; only extreme ones may fail. PostgreSQL needs
// ODRADEK_TEST_SERVERS=1. Read fidelity_test.go first.
//
// The disaster tests take real workers, sources and mirrors through restores from a bucket. Read
// disaster_site_test.go first.
//
// The upgrade tests check that every connector continues from the configurations and offsets that
// the released binary stored. `make upgrade` runs them. Their names, and no others, start with
// TestUpgrade. Read upgrade_test.go first.
package integration
