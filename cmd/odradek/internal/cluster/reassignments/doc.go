// Package reassignments implements `odradek reassignments`, which moves replicas between brokers.
package reassignments
