// Package install builds and installs the programs that the suite runs: Odradek, Debian's client
// packages, clients from npm and PyPI, and the Go clients that this module does not depend on. If a
// client cannot be installed, the error explains why, and callers skip that client's cases.
package install
