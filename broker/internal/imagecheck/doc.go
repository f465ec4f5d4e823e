// Package imagecheck checks that a metadata image survives a reload, and that its indexes match its
// contents. The active controller calls it in simulated runs. The package's test is a simulator of
// the controller, which calls it after every decision.
//
// It reads images only through their accessors, and never compares their records: a field that
// the records omit would be missing on both sides. See docs/internals/step-checks.md.
package imagecheck
