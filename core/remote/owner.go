package remote

import (
	"slices"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/protocol/ancestry"
	"odradek/core/task"
)

// Owner identifies the only cluster that may write to the bucket.
type Owner struct {
	ClusterID string `json:"cluster_id"`
	// Generation starts at 1. It increases when a restore claims the bucket, and when the owner's
	// metadata has lost changes. It fences the writers of earlier generations.
	Generation int64 `json:"generation"`
	// Witnesses are random IDs in the owner's metadata. They tell it from another cluster with the
	// same cluster ID, which has none of them.
	Witnesses []ID `json:"witnesses"`
	// Metadata is set by the active controller.
	Metadata Position `json:"metadata,omitzero"`
	// Version is that of the stored object, or empty if there is none.
	Version env.ObjectVersion `json:"-"`
}

// Position identifies the last batch of the metadata from which a controller wrote an object.
type Position struct {
	// Generation is that of the writer. The position is void in an object of another generation.
	Generation int64             `json:"generation"`
	Offset     kafka.Offset      `json:"offset"`
	Epoch      kafka.LeaderEpoch `json:"epoch"`
	Timestamp  kafka.Timestamp   `json:"timestamp"`
}

// Is reports whether a cluster is the owner. has reports whether the cluster has a topic or a
// directory with an ID. A client learns that through WriteWitnesses.
//
// Copies of a cluster's disks all pass this test, so a claim that must fence the other copies needs
// a new generation even if the result is true.
func (o *Owner) Is(clusterID string, has func(ID) bool) bool {
	return o.ClusterID == clusterID &&
		slices.ContainsFunc(o.Witnesses, func(id ID) bool { return id != ID{} && has(id) })
}

// Owner reads the bucket's owner. It fails with env.ErrNotExist if there is none.
func (b *Bucket) Owner(t *task.Task) (o Owner, err error) {
	o.Version, err = b.Read(t, OwnerKey, &o)
	return o, err
}

// SwapOwner replaces the owner with o.Version by o, and updates o.Version.
func (b *Bucket) SwapOwner(t *task.Task, o *Owner) error {
	version, err := b.Swap(t, OwnerKey, o.Version, o)
	if err == nil {
		o.Version = version
	}
	return err
}

// TopicState is a stage in the life of a topic's directory:
//
//	Live <--> Deleted --> Purging --> (gone)
//	 ^ |         |
//	 | v         |
//	Restoring <--'
type TopicState string

// The states of a topic. Leaders write only to a Live or Restoring one.
const (
	Live TopicState = "live"
	// Deleted means that the topic was deleted or is no longer tiered. It can still be restored.
	Deleted TopicState = "deleted"
	// Purging means that the objects are being deleted.
	Purging TopicState = "purging"
	// Restoring means that a restore has claimed the directory. The topic may not exist yet.
	Restoring TopicState = "restoring"
)

// Topic describes the topic whose records a directory has.
type Topic struct {
	ID    ID         `json:"id"`
	Name  string     `json:"name"`
	State TopicState `json:"state"`
	// Generation is that of the Owner that last wrote the object.
	Generation        int64 `json:"generation"`
	Partitions        int32 `json:"partitions"`
	ReplicationFactor int16 `json:"replication_factor"`
	// Manifests is the number of leading partitions that are known to have had a manifest. Leaders
	// store one even for an empty partition.
	Manifests int32 `json:"manifests,omitempty"`
	// Configs are the topic's overrides.
	Configs map[string]string `json:"configs"`
	// Retention has the effective retention.ms and retention.bytes, as far as the controller knows.
	Retention map[string]int64 `json:"retention,omitempty"`
	// Ancestors are those of a restored topic. Their ends are provisional while it is Restoring.
	Ancestors []ancestry.Ancestor `json:"ancestors,omitempty"`
	// DeletedAt is when the state became Deleted.
	DeletedAt kafka.Timestamp `json:"deleted_at,omitempty"`
	// WaitedMs is the part of the grace period that controllers have counted on their monotonic
	// clocks. It lags behind, so a Deleted topic is never purged early if a wall clock jumps.
	WaitedMs int64 `json:"waited_ms,omitempty"`
	// Metadata is set by the active controller, and is void while the state is Restoring.
	Metadata Position `json:"metadata,omitzero"`
	// Version is that of the stored object, or empty if there is none.
	Version env.ObjectVersion `json:"-"`
}

// Topic reads the topic in a directory from TopicPrefix. Its ID may be that of a restored topic.
func (b *Bucket) Topic(t *task.Task, prefix string) (topic Topic, err error) {
	topic.Version, err = b.Read(t, TopicKey(prefix), &topic)
	return topic, err
}

// SwapTopic replaces the object with topic.Version by topic, and updates topic.Version.
func (b *Bucket) SwapTopic(t *task.Task, topic *Topic) error {
	version, err := b.Swap(t, TopicKey(TopicPrefix(kafka.TopicID(topic.ID))), topic.Version, topic)
	if err == nil {
		topic.Version = version
	}
	return err
}
