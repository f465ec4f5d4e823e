// Package tools installs and runs the external programs that the suite uses.
//
// command.go runs a program to completion, and puts the end of its stderr into errors. java.go runs
// Apache Kafka's command-line tools, and Java source files, from a class path. install.go builds
// Odradek and the Go clients that this module does not depend on, and installs clients from Debian,
// npm and PyPI. If a client cannot be installed, the error explains why, and callers skip that
// client's cases.
//
// Read command.go first.
package tools
