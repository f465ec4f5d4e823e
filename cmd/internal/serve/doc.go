// Package serve implements `odradek serve` and odradekd. It gathers settings from flags, the
// environment and files, tunes the process, and runs package node until a signal arrives. It also
// implements `odradek init`, which prepares a log directory.
//
// The package must never assemble a broker itself. Behaviour that an embedded node also needs
// belongs in package node. Because odradekd links it, it must never import a Kafka client library,
// client/admin, the simulator or a connector: the console and the registry implement Servers.
//
// Read command.go first, then run.go. See also docs/operate/cluster.md.
package serve
