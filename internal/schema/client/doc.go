// Package client calls the REST API of a schema registry: ours, Confluent's, Karapace or Redpanda's.
// It adds to franz-go's sr the failover between instances, bounded responses, and the error classes
// of package schema. It caches nothing; package serde does.
package client
