// Package groups has the workloads of the group coordinator.
//
//	consumer_*.go   consumer groups of both rebalance protocols
//	queue_*.go      share groups
//	streams_*.go    streams groups
//	fuzz*.go        unusual group requests
package groups
