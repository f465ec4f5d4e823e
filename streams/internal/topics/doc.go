// Package topics prepares a cluster for a topology. It observes the application's topics and
// offsets, lets package manifest compare them with the topology, and carries out the result: it
// creates missing topics, replaces discarded ones and records the next revision of the manifest.
//
// Every step is safe to repeat and to interrupt, and several instances may run them at once. The
// package never changes or deletes a user's topic. Read setup.go first.
package topics
