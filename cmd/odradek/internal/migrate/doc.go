// Package migrate implements `odradek migrate`, which checks whether Odradek can replace or join
// the nodes of an Apache Kafka cluster. It validates settings and feature levels with the same code
// that a node runs at startup.
//
// migrate.go has the command, and prints the findings. The other files have the checks, which must
// never change the cluster, write or lock a file, open a listener, print, or put a secret in a
// finding.
//
// Read check.go first. See docs/operate/migration.md.
package migrate
