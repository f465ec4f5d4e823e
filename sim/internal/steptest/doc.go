// Package steptest has no code of its own. Its tests interrupt the multi-step work of whole
// simulated nodes at every step, and compare what clients then read with a model.
//
// Read steps_test.go first. See docs/internals/step-checks.md.
package steptest
