// Package cluster implements `odradek cluster`: health checks, partition reassignment, node
// removal, disaster recovery and a local trial cluster.
package cluster
