package broker

import (
	"errors"

	"odradek/broker/internal/api/produce"
	"odradek/broker/internal/api/transactions"
	"odradek/broker/internal/kraft"
	"odradek/broker/internal/membership"
	"odradek/controller/lineage"
	"odradek/controller/snapshot"
	"odradek/core/metadata/record"
	"odradek/core/shard"
	"odradek/replica/replication"
)

// Names of trace events. Simulations use them to time faults.
const (
	// Appends is traced when a leader appends a producer's batch.
	Appends = produce.AppendEvent
	// EndsTransaction is traced when a leader appends a transaction marker.
	EndsTransaction = transactions.MarkerEvent
	// TruncationEvent is traced when a follower truncates its log.
	TruncationEvent = replication.TruncationEvent
	// ISRChanges is traced when a leader proposes ISR changes to the controller.
	ISRChanges = replication.ISRChangeEvent
	// SnapshotInstalled is traced when a node stores a metadata snapshot from the quorum leader.
	SnapshotInstalled = kraft.SnapshotInstalledEvent
	// VotersChange is traced when the quorum leader appends a new voter set.
	VotersChange = kraft.VotersChangeEvent
)

// OriginProperty is the key in meta.properties that records how the node entered its cluster.
const OriginProperty = membership.OriginProperty

// Reasons for which a node halts.
var (
	// ErrLogDirectory means that a disk has failed.
	ErrLogDirectory = shard.ErrLogDirectory
	// ErrMembership means that the cluster settings contradict the log directory.
	ErrMembership = membership.ErrMembership
	// ErrMetadataHistory means that the quorum's metadata history differs from the node's own.
	ErrMetadataHistory = lineage.ErrMetadataHistory
	// ErrMetaProperties means that meta.properties is missing, is invalid or belongs to another node.
	ErrMetaProperties = membership.ErrMetaProperties
	// ErrMetadataLog means that the metadata log is missing or corrupt.
	ErrMetadataLog = snapshot.ErrMetadataLog
)

// Features returns the feature ranges with which a node registers in a cluster.
func Features() []record.Feature { return kraft.Features() } //sim:unreached for migrate check

// IsUnregistered reports whether a node has halted because the controller no longer has its
// registration.
func IsUnregistered(reason error) bool { return errors.Is(reason, kraft.ErrUnregistered) }
