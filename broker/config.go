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

// Config is what a node is booted with; every shard gets the same.
type Config struct {
	// Static is what config.Load made of the node's settings.
	Static *config.Static
	// ClusterID is the cluster's id if the log directory is new; empty draws one.
	ClusterID string
	// Lost are nodes that have ended for good and had a vote in the quorum. Where a majority is lost
	// nobody can take their votes, so a node that has survived starts without them, once.
	Lost []kafka.BrokerID
	// FirstUsers are those with whom the cluster begins, if this node writes its first metadata.
	FirstUsers []*record.UserScramCredentialRecord
	// SigningKeys verify the bearer tokens of OAUTHBEARER.
	SigningKeys sasl.KeySource
	// Certificates is nil in a world that encrypts nothing.
	Certificates Certificates
	// Journal sizes the journals; the zero value has the defaults.
	Journal journal.Options
	// SegmentsOpen is how many segments a shard keeps open, beside those that it has to; 0 is any
	// number.
	SegmentsOpen int
	// Telemetry receives what clients push under telemetry.enable, on any thread. An error says
	// that it is malformed.
	Telemetry func(*telemetry.Push) error
	// Ready, when set, is called once on shard 0 when the node serves, with the
	// listeners as they are and a report of what the start found.
	Ready func(listeners []config.Listener, report Report)
	// Tell, when set, is called on any shard with what a person should know of while
	// the node goes on: that a partition can't be compacted any more, and why.
	Tell func(news error)
	// SetLogLevel, when set, is called on shard 0 when an operator changes the level of World.Log.
	SetLogLevel func(env.Level)
}

// Report is what a start found in the log directory.
type Report struct {
	// ClusterID is that of the node's cluster, and Brokers how many it has, this one included.
	ClusterID string
	Brokers   int
	// Journal says what the journals held.
	Journal journal.Summary
	// Logs is how many logs were found, Recovery how long it took to make them
	// whole, and Opening how long from there until the node served.
	Logs     int
	Recovery log.Spent
	Opening  time.Duration
	// Topics and Partitions are what the node serves.
	Topics, Partitions int
	// Offline says which partitions could not be opened, and why.
	Offline []error
	// Strays are directories that are named like a partition's and were left alone: they
	// do not say whose they are, or say what another one does.
	Strays []string
	// Aside are the new names of directories whose logs the metadata do not know.
	Aside []string
}

// Certificates has the keys and certificates of a node's TLS listeners, outside the shards.
type Certificates interface {
	// Check reports why a listener could not change to these settings. It may wait for files, and
	// is called beside a shard.
	Check(listener string, settings config.TLS) error
	// Configure is told the node's settings whenever they may have changed. It does not wait.
	Configure(layers config.Layers)
}
