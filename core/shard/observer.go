package shard

import (
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/metadata/image"
)

// Observer is an optional interface of env.Trace. The simulator implements it to compare what a
// node has promised with what it recovers after a crash; see sim/internal/crashimage.
type Observer interface {
	// LogHosted is called when an open log becomes the node's replica of a partition, or its metadata
	// log.
	LogHosted(id kafka.TopicPartition, l *log.Log)
	// MetadataLoaded is called on shard 0 with each committed image, before the node acts on it. The
	// first one is that of the snapshot.
	MetadataLoaded(img *image.Image)
	// CommittedMetadata returns nil, unless a cluster node must start without its peers. The result
	// then stands in for the metadata that the node would fetch from them.
	CommittedMetadata() *image.Image
}

// IsIsolated reports whether the simulator starts this cluster node on a crash image, without
// peers.
func (c *Context) IsIsolated() bool {
	return c.Node.Cluster != nil && c.Observer != nil && c.Observer.CommittedMetadata() != nil
}
