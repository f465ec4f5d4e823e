// Package envtest is the conformance suite that every implementation of core/env must pass. The
// simulator and the real backends each implement Harness and call Suite from a test. Any
// difference between them is a bug in the simulator. GuardSuite does the same for a guarded disk,
// and ObjectStoreSuite for an env.ObjectStore.
//
// A test case checks only what core/env guarantees. It must not depend on timing (a generous
// timeout turns a hang into a failure), on kernel buffer sizes or on unspecified behaviour.
// Crashes and faults are not covered, because only the simulator can inject them.
//
// Invariants: a case starts with an empty directory and closes everything it opens. A test body
// accesses only its own shard's state, because real shards are separate threads.
//
// Read harness.go first. See docs/internals/simulation.md.
package envtest
