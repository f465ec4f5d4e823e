// Package cluster implements the commands that administer a cluster's nodes and the placement of
// its replicas.
//
// `odradek cluster` (cluster.go) has health checks, balancing and draining (balance.go, drain.go,
// plan*.go), node removal, disaster recovery, a local trial cluster (start.go), and the controls of
// self-healing (healing*.go, on top of client/admin/selfheal). The other commands are:
//
//	reassignments*.go   move replicas between brokers
//	leaders*.go         show and elect partition leaders
//	voters*.go          show and change the controller quorum
//	features*.go        show and change feature levels
//	kubernetes*.go      look up a broker's rack and external address in a pod
//
// Read cluster.go first.
package cluster
