// Package guardtest is the contract test of a guarded disk, which the real and the simulated disk
// both run.
package guardtest
