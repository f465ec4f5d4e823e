// Package install builds and installs the programs that the suite runs: Odradek, Debian's client
// packages, kafkajs and the Go clients that this module does not depend on. An error says why a
// client is unavailable; callers skip its cases.
package install
