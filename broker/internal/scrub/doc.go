// Package scrub reads logs and journals in the background to find corruption before a client or a
// crash does. It limits its rate and checkpoints its position, so that a pass survives restarts.
//
// It reports corrupt batches, which packages replication and cluster repair. Logs and journals
// rebuild their other files themselves. See docs/operate/corruption.md.
package scrub
