// Package client calls the REST API of a schema registry: ours or any compatible one. It adds to
// franz-go's sr the failover between instances, bounded responses, and the error classes of package
// schema. It caches nothing; package serde does.
//
// The transfer files copy the contents of one registry to another, with the same IDs:
// transfer_snapshot.go exports them, and transfer_plan.go and transfer_apply.go import them.
//
// Read client.go first.
package client
