package controller

import (
	"strconv"

	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
	"odradek/core/shard"
	"odradek/core/variant"
)

// View is the input of a decision: a metadata image and the node's configuration.
type View struct {
	// ClusterID is the cluster ID: 22 characters of URL-safe base64.
	ClusterID string
	// NodeID is this node's ID.
	NodeID kafka.BrokerID
	// Static is the configuration that this node was started with.
	Static *config.Static
	Image  *image.Image
	// Next is the offset of the next record in the metadata log.
	Next kafka.Offset
	// Wall is the controller's wall-clock time. It is set only for decisions.
	Wall kafka.Timestamp
	// WallInDoubt is set if nothing may be deleted because of Wall.
	WallInDoubt bool
	// WallLeadMs is how far Wall is ahead of the earliest clock, by which state expires.
	WallLeadMs int64
	// FutureAgeMs is the minimum age of state whose timestamp is in the future.
	FutureAgeMs int64
	// Random generates IDs and placements. It may be nil for requests that create nothing.
	Random Random
	// Mutations is the quota for the current request, or nil.
	Mutations *MutationQuota
	// Tokens, if set, saves decisions a scan of all delegation tokens.
	Tokens *TokenIndex
	// Sessions holds the brokers' heartbeat state and the reports on their directories and logs. Now
	// is the controller's monotonic time. Both are set only for decisions in a cluster.
	Sessions *Sessions
	Now      kafka.Instant
	// Sizes, if set, returns the bytes of a broker's replicas, and whether all its log directories are
	// nearly full. Both are zero for a broker that has not reported them.
	Sizes interface {
		Of(kafka.BrokerID) (bytes int64, nearlyFull bool)
	}
	// Pacer, if set, is called for each topic or partition that may change, so that the caller's
	// task can yield. A decision must keep other decisions out meanwhile.
	Pacer interface{ Pace(units int) bool }
	// Variant is env.World.Variant.
	Variant *variant.Rules
}

// ViewOf returns the view of the image that a shard has applied.
func ViewOf(c *shard.Context) View {
	return View{ClusterID: c.ClusterID, NodeID: c.Node.NodeID, Static: c.Static, Image: c.Image,
		Variant: c.World.Variant}
}

// At returns the view with another image.
func (v View) At(img *image.Image) View {
	v.Image = img
	return v
}

// pace reports the work for one topic or partition.
func (v View) pace() {
	if v.Pacer != nil {
		v.Pacer.Pace(1)
	}
}

// Layers returns the current sources of this node's settings.
func (v View) Layers() config.Layers {
	return config.Layers{
		Broker:     v.Image.Config(image.BrokerResource(v.NodeID)),
		AllBrokers: v.Image.Config(image.ClusterResource()),
		Static:     v.Static,
	}
}

// TopicConfig returns the effective settings of a topic. As in Kafka, remote.storage.enable has no
// effect on an internal topic.
func (v View) TopicConfig(topic string) config.TopicConfig {
	settings := v.Layers().TopicConfig(v.Image.Config(image.TopicResource(topic)))
	settings.Remote.Enabled = settings.Remote.Enabled && !IsInternal(topic)
	return settings
}

// MinISR returns a topic's min.insync.replicas.
func (v View) MinISR(topic string) config.MinISR {
	return v.Layers().MinISR(v.Image.Config(image.TopicResource(topic)))
}

// GroupConfig returns the effective settings of a consumer protocol group.
func (v View) GroupConfig(group string) config.GroupConfig {
	return v.Layers().GroupConfig(v.Image.Config(image.GroupResource(group)))
}

// ShareGroupConfig returns the effective settings of a share group.
func (v View) ShareGroupConfig(group string) config.ShareGroupConfig {
	return v.Layers().ShareGroupConfig(v.Image.Config(image.GroupResource(group)))
}

// StreamsGroupConfig returns the effective settings of a streams group.
func (v View) StreamsGroupConfig(group string) config.StreamsGroupConfig {
	return v.Layers().StreamsGroupConfig(v.Image.Config(image.GroupResource(group)))
}

// setting returns the value of a numeric broker setting.
func (v View) setting(name string) int64 {
	value, _, _ := v.Layers().BrokerValue(name)
	number, _ := strconv.ParseInt(value, 10, 64)
	return number
}

// enabled returns the value of a boolean broker setting.
func (v View) enabled(name string) bool {
	value, _, _ := v.Layers().BrokerValue(name)
	return value == "true"
}

// Random is a source of random numbers.
type Random interface{ Uint64() uint64 }

// newTopicID returns a random version 4 UUID, as Kafka does. It is neither in use nor reserved, and
// does not start with '-', which tools would parse as a flag. Token IDs have the same form.
func newTopicID(img *image.Image, random Random) kafka.TopicID {
	for {
		id := kafka.TopicID(randomUUID(random))
		reserved := id.IsZero() || id == kafka.MetadataTopicID() || id.String()[0] == '-'
		if !reserved && img.TopicByID(id) == nil {
			return id
		}
	}
}

// RandomUUID returns a version 4 UUID, such as an incarnation ID.
func RandomUUID(random Random) record.UUID { return randomUUID(random) }

func randomUUID(random Random) record.UUID {
	var id record.UUID
	high, low := random.Uint64(), random.Uint64()
	for i := range 8 {
		id[i], id[8+i] = byte(high>>(56-8*i)), byte(low>>(56-8*i))
	}
	id[6] = id[6]&0x0f | 0x40
	id[8] = id[8]&0x3f | 0x80
	return id
}
