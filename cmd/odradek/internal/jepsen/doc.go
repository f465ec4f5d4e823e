// Package jepsen implements `odradek jepsen`: fault injection tests against real broker processes,
// and the recording and checking of histories.
//
// Each subcommand has a file of its name, such as kill.go or check.go. recorder*.go run the
// workload of `jepsen record`, and edn_*.go read the histories of Jepsen and Maelstrom for
// `jepsen check`.
//
// Read jepsen.go first.
package jepsen
