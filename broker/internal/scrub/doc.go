// Package scrub reads logs in the background to find corruption before a client does. It limits its
// rate and checkpoints its position, so that a pass survives restarts.
//
// It reports what it finds; packages replication and cluster repair it. See docs/corruption.md.
package scrub
