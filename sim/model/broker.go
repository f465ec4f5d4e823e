package model

import (
	"strconv"

	"odradek/core/kafka"
	"odradek/core/metadata/config"
)

// Broker is the client's view of the broker. Fields learned from responses start out empty.
type Broker struct {
	ID        kafka.BrokerID
	Host      string
	Port      int32
	ClusterID string
	// LogDir is the only log directory.
	LogDir string
	// MetadataEpoch and MetadataEnd are the highest observed leader epoch and high watermark of the
	// metadata log.
	MetadataEpoch int32
	MetadataEnd   int64
	// FeaturesEpoch is the highest observed finalized features epoch, which is a metadata log offset.
	FeaturesEpoch int64
	// Coordinates is set once FindCoordinator has named the broker as a group coordinator, and
	// CoordinatesTransactions once it has named it as a transaction coordinator.
	Coordinates, CoordinatesTransactions bool
	// Static holds the startup settings, Dynamic the per-broker overrides and Defaults the
	// cluster-wide overrides. They are sorted by name, with values as written.
	Static, Dynamic, Defaults Settings
	// Levels holds the feature levels that requests have set.
	Levels Settings
	// Apache is set if the broker is Apache Kafka, from which Odradek deliberately differs
	// (jepsen/oracle/differences.txt). If it is set, package generate avoids requests that Apache
	// Kafka handles badly, and the order of lists in responses is not checked.
	Apache bool
}

// learnAddress records the broker's advertised address when it is first observed. Later responses
// must return the same address.
func (b *Broker) learnAddress(host string, port int32) {
	if b.Host == "" {
		b.Host, b.Port = host, port
	}
}

// learnCluster records the cluster ID when it is first observed, and returns the recorded ID, which
// later responses must match.
func (b *Broker) learnCluster(seen *string) *string {
	if b.ClusterID == "" && seen != nil {
		b.ClusterID = *seen
	}
	return &b.ClusterID
}

// isOtherCluster reports whether a request names another cluster. If the cluster ID is still
// unknown and the request was not rejected, the named ID is recorded as the real one. An empty ID
// never matches.
func (b *Broker) isOtherCluster(cluster string, rejected bool) bool {
	if b.ClusterID == "" && !rejected {
		b.ClusterID = cluster
	}
	return cluster == "" || b.ClusterID != cluster
}

// rack returns broker.rack, or nil if it is unset.
func (b *Broker) rack() *string {
	if set := b.explicitValues("broker.rack"); len(set) > 0 {
		return &set[0].Value
	}
	return nil
}

// value returns the effective value of a broker setting.
func (b *Broker) value(name string) string {
	if all := b.explicitValues(name); len(all) > 0 {
		return all[0].Value
	}
	definition, _ := config.Broker(name)
	return definition.Default
}

// number returns the effective value of an integer broker setting.
func (b *Broker) number(name string) int64 {
	number, err := strconv.ParseInt(b.value(name), 10, 64)
	if err != nil {
		panic(err)
	}
	return number
}
