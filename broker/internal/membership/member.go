package membership

import (
	"odradek/broker/internal/dial"
	"odradek/controller/quorum"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/nodefile"
	"odradek/core/shard"
)

// Cluster is the part of cluster.Manager that this package uses.
type Cluster interface {
	IsPublishing() bool
	LoadedImage() *image.Image
	Quorum() *quorum.Quorum
}

// Member is the node's identity and its record of the cluster it belongs to. Only shard 0 uses it.
type Member struct {
	*shard.Context
	dialer  *dial.Dialer
	cluster Cluster

	// identity is the content of meta.properties.
	identity MetaProperties
	// metaFiles has the meta.properties of each directory.
	metaFiles map[env.Disk]*nodefile.File
	// usedPaths has the pathKey of each empty directory that may have been in use.
	usedPaths []string
	// joins is the cluster that a new node joins.
	joins *discoveredCluster
	// lost are the voters that the operator has declared permanently lost.
	lost []kafka.BrokerID
	// discoveryErr is the latest failure of a findCluster call in progress.
	discoveryErr error
	// metEarlier is the result of HasMetEarlierRelease.
	metEarlier bool
}

// New returns the Member of a shard.
func New(ctx *shard.Context, dialer *dial.Dialer, lost []kafka.BrokerID) *Member {
	return &Member{Context: ctx, dialer: dialer, lost: lost,
		metaFiles: map[env.Disk]*nodefile.File{}}
}
