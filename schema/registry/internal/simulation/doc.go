// Package simulation runs several registry instances on sim/testbed. They register, delete and read
// schemas under all its faults, while the topic is compacted, and in most runs deleted.
//
// The checks replay the committed transactions in a model that shares no code with package state.
// To see them fail, delete the call of Unrecorded in package instance's transaction.go, and run
// seed 2.
//
//	ODRADEK_SEED=1-200 go test ./schema/registry/internal/simulation -run Campaign
//
// Read run.go first. See docs/reference/simulation-rules.md.
package simulation
