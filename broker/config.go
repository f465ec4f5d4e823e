package broker

import (
	"time"

	"odradek/core/env"
	"odradek/core/journal"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/metadata/config"
	"odradek/core/metadata/record"
	"odradek/core/sasl"
	"odradek/core/telemetry"
)

// Config holds the arguments of Boot. All shards of a node get the same Config.
type Config struct {
	// Static is the node's configuration, from config.Load.
	Static *config.Static
	// ClusterID is the cluster ID for a new log directory. If empty, one is generated.
	ClusterID string
	// Lost lists permanently lost voters. A quorum without a majority cannot remove voters, so the
	// operator starts a surviving node once with this list, which forces their removal.
	Lost []kafka.BrokerID
	// FirstUsers are the initial SCRAM credentials, used if this node bootstraps the metadata.
	FirstUsers []*record.UserScramCredentialRecord
	// SigningKeys verify the bearer tokens of OAUTHBEARER.
	SigningKeys sasl.KeySource
	// Kerberos verifies the tickets of GSSAPI.
	Kerberos sasl.Acceptor
	// LocalSecret, if not empty, lets a client in the same process authenticate as the node, with
	// sasl.MechanismLocal. It must be random. A node of a cluster ignores it, because such a client
	// can use the inter-broker credentials.
	LocalSecret string
	// Certificates is nil if the environment does not support TLS.
	Certificates Certificates
	// Journal configures the journal sizes. The zero value fits them to each volume.
	Journal journal.Options
	// SegmentsOpen is the number of log files that a shard keeps open, or 0 for no limit. A shard may
	// briefly exceed the limit by 25%.
	SegmentsOpen int
	// OnTooFewFiles, when set, is called periodically while a shard writes to more partitions of a log
	// directory than it keeps files open there. It is called on any shard, and must not block.
	OnTooFewFiles func(partitions, files int)
	// OutOfDescriptors, when set, reports whether the process has recently run out of file
	// descriptors. It is called on shard 0.
	OutOfDescriptors func() bool
	// MemoryBytes is the memory available to the node, or 0 for no limit. The node reduces its buffer
	// limits to fit.
	MemoryBytes int64
	// MachineMemoryBytes is the physical memory, or 0 if it is unknown. It bounds the state that
	// clients accumulate if MemoryBytes is 0.
	MachineMemoryBytes int64
	// Telemetry receives the metrics that clients push if telemetry.enable is set. It may be called on
	// any thread, and returns an error for a malformed payload.
	Telemetry func(*telemetry.Push) error
	// Ready, when set, is called once on shard 0 when the node is ready, with the bound listeners and
	// the startup report.
	Ready func(listeners []config.Listener, report Report)
	// Notify, when set, is called on any shard with a non-fatal problem for the operator, such as a
	// partition that can no longer be compacted.
	Notify func(err error)
	// SetLogLevel, when set, is called on shard 0 when an operator changes the level of World.Log.
	SetLogLevel func(env.Level)
}

// Report describes what startup found in the log directory.
type Report struct {
	// ClusterID identifies the cluster. Brokers counts its brokers, including this one.
	ClusterID string
	Brokers   int
	// Journal summarizes the journal replay.
	Journal journal.Summary
	// Logs is the number of logs found, Recovery the time spent recovering them, and Opening the time
	// from then until the node was ready.
	Logs     int
	Recovery log.Spent
	Opening  time.Duration
	// Topics and Partitions are the counts in the metadata.
	Topics, Partitions int
	// Offline has an error for each partition that could not be opened.
	Offline []error
	// Strays are directories with a partition's name that were ignored, because their topic ID is
	// missing or they duplicate another directory.
	Strays []string
	// MovedAside lists the new names of directories that were moved aside because the metadata does
	// not list them.
	MovedAside []string
}

// Certificates manages the keys and certificates of a node's TLS listeners, outside the shards.
type Certificates interface {
	// Check validates new TLS settings for a listener. It runs on a worker thread and may block on
	// file I/O.
	Check(listener string, settings config.TLS) error
	// Configure is called whenever the node's settings may have changed. It must not block.
	Configure(layers config.Layers)
}
