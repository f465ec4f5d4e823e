// Package migration checks whether Odradek can replace or join the nodes of an Apache Kafka
// cluster. It validates settings and feature levels with the same code that a node runs at startup.
//
// What it must never do: change the cluster, write or lock a file, open a listener, print, or put a
// secret in a finding.
//
// Read check.go first. The page is docs/operate/migration.md.
package migration
