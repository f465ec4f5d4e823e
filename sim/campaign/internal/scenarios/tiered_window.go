package scenarios

import (
	"time"

	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/remote"
	"odradek/core/task"
	"odradek/sim/campaign/internal/clients"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/campaign/internal/shape"
	"odradek/sim/chance"
)

// uploadSlack allows for a slow disk and store, which the short windows of a run do not cover.
const uploadSlack = 500 * time.Millisecond

// SuitsTrickle reports whether a run with a bucket has a loss window.
func SuitsTrickle(s *shape.Shape) bool {
	return SuitsBucket(s) && s.IsShort(shape.RemoteLossWindow)
}

// Trickle writes single batches to a tiered topic whose segment stays open. Each must reach the
// bucket within the loss window.
func Trickle(r *harness.Run) {
	draw := chance.New(r.Shape.Seed, "trickle")
	r.AwaitReplicas()
	n := r.Cluster.Brokers[draw.Below(uint64(len(r.Cluster.Brokers)))]
	owner := clients.AddTopicOwner(r, "tiered-trickle", "trickle")
	g := &tieredTopic{uncleanElection{TopicOwner: owner}}
	g.Settings = [][2]string{{config.RemoteStorageEnable, "true"}, {config.SegmentMs, "3600000"},
		{config.RetentionBytes, "-1"}, {config.CleanupPolicy, config.CleanupDelete}}
	g.Do("the topic is made", func(t *task.Task) { g.Create(t, false, 1, n) })
	write := func(t *task.Task) { g.shared += g.write(t, 1, true) }
	g.Do("the first batch", write)
	// Requests and backoffs from the time of the faults may still delay this one.
	r.Await("the first batch is uploaded", harness.StepTimeout, g.isUploaded)
	for range 2 {
		g.Do("another batch", write)
		window := r.Shape.Lifetime(shape.RemoteLossWindow)
		r.World.RunFor(window + uploadSlack)
		if r.World.Failure() == nil && !g.isUploaded() {
			r.Violation("OL-Window", "Without faults, a record is uploaded within the loss window.",
				n.Name(), "offset %d of trickle-0 is only local after %v", g.shared-1, window)
		}
	}
	g.Close()
}

// isUploaded reports whether the bucket has all that the client has written.
func (g *tieredTopic) isUploaded() bool {
	var m remote.Manifest
	key := remote.ManifestKey(kafka.TopicPartition{Topic: g.Topic.ID})
	err := remote.DecodeDocument(key, g.Run.Bucket.Peek(key), &m)
	return err == nil && m.End >= g.shared
}
