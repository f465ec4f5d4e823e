// Package model tests the guarantee of package streams: with default settings, an application's
// output equals a batch computation over its input, or the application has stopped with an error
// whose remedy works. It has only tests.
//
// Each seed chooses a small topology, its producers and what happens to it. The production engine
// runs it against a simulated broker, on virtual time. To run other seeds, or one with its logs:
//
//	ODRADEK_SEED=1001-1200 go test ./streams/streamstest/internal/model -v
//	ODRADEK_SEED=42 ODRADEK_EXPLAIN=1 go test ./streams/streamstest/internal/model -v
//
// Faults of brokers, disks and the network are the subject of package simulation.
//
// Read guarantee_test.go first, then story_test.go and stops_test.go.
package model
