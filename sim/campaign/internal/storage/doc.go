// Package storage has the workloads and faults that concern a node's files and the object store.
//
//	*_rot*.go, corruption_*.go   flipped bits, and truncated, missing or foreign files
//	disks_*.go                   several log directories
//	lost_writes_*.go             a disk that loses and misdirects writes
//	takeover_*.go                a log directory that Apache Kafka has written
//	tiered_*.go                  the bucket of tiered storage, against the replicas
//	truncation_*.go              a follower's truncations under disk faults
package storage
