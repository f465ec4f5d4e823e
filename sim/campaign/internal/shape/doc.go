// Package shape derives the configuration of a run from its seed: nodes, settings, topics, client
// counts and permitted faults. It knows nothing of a running simulation.
//
// Draw each new choice from its own named random stream, so that existing seeds keep their other
// choices. Read shape.go first.
package shape
