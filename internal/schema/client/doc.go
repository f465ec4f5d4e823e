// Package client calls the REST API of a schema registry: ours or any compatible one.
// It adds to franz-go's sr the failover between instances, bounded responses, and the error classes
// of package schema. It caches nothing; package serde does.
package client
