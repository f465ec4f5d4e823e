package broker

import (
	"errors"

	"odradek/broker/internal/cluster"
	"odradek/broker/internal/lineage"
	"odradek/broker/internal/membership"
	"odradek/broker/internal/produce"
	"odradek/broker/internal/replication"
	"odradek/broker/internal/shard"
	"odradek/broker/internal/snapshot"
	"odradek/broker/internal/transactions"
	"odradek/core/metadata/record"
)

// Names of trace events. Simulations use them to time faults.
const (
	// Appends: a leader has appended a producer's batch.
	Appends = produce.AppendEvent
	// EndsTransaction: a leader has appended a transaction marker.
	EndsTransaction = transactions.MarkerEvent
	// LogIsCut: a follower has truncated its log.
	LogIsCut = replication.TruncationEvent
	// ISRChanges: a leader proposes ISR changes to the controller.
	ISRChanges = replication.ISRChangeEvent
	// SnapshotInstalled: a node has stored a metadata snapshot from the quorum leader.
	SnapshotInstalled = cluster.SnapshotInstalledEvent
	// VotersChange: the quorum leader has appended a new voter set.
	VotersChange = cluster.VotersChangeEvent
)

// NodeIDTag is the tagged field of DescribeQuorum with which a joining node reserves a node ID.
const NodeIDTag = cluster.NodeIDTag

// OriginProperty is the key in meta.properties that records how the node entered its cluster.
const OriginProperty = membership.OriginProperty

// Reasons for which a node halts.
var (
	// ErrLogDirectory: the disk has failed.
	ErrLogDirectory = shard.ErrLogDirectory
	// ErrMembership: the cluster settings contradict the log directory.
	ErrMembership = membership.ErrMembership
	// ErrMetadataHistory: the quorum's metadata history differs from that in the log directory.
	ErrMetadataHistory = lineage.ErrMetadataHistory
	// ErrMetaProperties: meta.properties is missing, invalid or belongs to another node.
	ErrMetaProperties = membership.ErrMetaProperties
	// ErrMetadataLog: the metadata log is missing or corrupt.
	ErrMetadataLog = snapshot.ErrMetadataLog
)

// LoginCounts counts the SASL authentications of a shard.
type LoginCounts struct {
	Succeeded, Failed, Renewed int64
	// Expired counts connections closed because their session or credential expired.
	Expired int64
}

// Features returns the feature ranges with which a node registers in a cluster.
func Features() []record.Feature { return cluster.Features() } //sim:unreached for migrate check

// IsUnregistered reports whether a node has halted because the controller no longer has its
// registration.
func IsUnregistered(reason error) bool { return errors.Is(reason, cluster.ErrUnregistered) }
