// Package simulator is the console's Simulator section. It runs `odradek sim run --html` in a child
// process and serves the timeline at a URL that names the seed, the workload and the node count.
//
// A run is deterministic, so that URL can be shared and its result cached. If the timeline is not
// cached, the URL returns a loading page, whose script requests the run and then reloads. The child
// belongs to that request: it is killed when the visitor leaves or the console shuts down.
//
// The package must never import the simulator, write a file, or pass the console's environment to
// the child.
//
// Start with simulator.go. See docs/guides/console.md.
package simulator
