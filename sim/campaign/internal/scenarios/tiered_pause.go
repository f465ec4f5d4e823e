package scenarios

import (
	"strconv"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/controller"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/remote"
	"odradek/core/task"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/chance"
	"odradek/sim/client"
)

// PauseUploads sets remote.log.copy.disable for a while. New records must stay local and old ones
// readable, and ListOffsets must report where each part ends.
func PauseUploads(r *harness.Run) {
	draw := chance.New(r.Shape.Seed, "paused uploads")
	n := r.Cluster.Brokers[draw.Below(uint64(len(r.Cluster.Brokers)))]
	g := newTieredTopic(r, "paused", false, n)
	g.offload(n, 2)
	uploaded := g.shared
	g.disableCopies(n, true)
	g.Do("records that stay local", func(t *task.Task) {
		g.shared += g.write(t, 3, true)
		t.Sleep(3 * r.Shape.Tiering.TaskInterval)
		g.expectTiers(t, uploaded)
		g.read(t)
	})
	g.disableCopies(n, false)
	g.offload(n, 1)
	g.Do("all is remote", func(t *task.Task) {
		g.expectTiers(t, g.shared)
		g.read(t)
	})
	g.Close()
}

// disableCopies changes the setting, and the local retention that must go with it. It also keeps
// segments short, so that there is something to upload.
func (g *tieredTopic) disableCopies(n *harness.Node, disabled bool) {
	local := "0"
	if disabled {
		local = "-2"
	}
	g.Do("the topic is configured", func(t *task.Task) {
		g.Configure(t, [][2]string{{config.RemoteLogCopyDisable, strconv.FormatBool(disabled)},
			{config.LocalRetentionBytes, local}, {config.SegmentMs, "1"}})
	})
	g.Run.Await("the leader has the setting", harness.StepTimeout, func() bool {
		shards := n.Shards()
		for _, shard := range shards {
			view := controller.View{Image: shard.Metadata(), Static: n.Static}
			if view.TopicConfig(g.Topic.Name).Remote.CopyDisabled != disabled {
				return false
			}
		}
		return len(shards) > 0
	})
}

// expectTiers checks that the records below end are remote, and the others local and not uploaded.
//
// Rule O-Transparent: With remote.log.copy.disable nothing is uploaded, and ListOffsets returns the
// exact ends of the tiers.
func (g *tieredTopic) expectTiers(t *task.Task, end kafka.Offset) {
	const expected = "ListOffsets and the manifest agree on what is local and what is uploaded."
	var m remote.Manifest
	key := remote.ManifestKey(g.Topic.Partition(0))
	if err := remote.DecodeDocument(key, g.Run.Bucket.Peek(key), &m); err != nil || m.End != end {
		g.Run.Violation("O-Transparent", expected, g.Name, "%s ends at %d instead of %d (error: %v)", key,
			m.End, end, err)
	}
	for _, at := range []kafka.Timestamp{kafka.EarliestLocalTimestamp, kafka.LatestTieredTimestamp,
		kafka.EarliestPendingUpload} {
		want := end
		if at == kafka.LatestTieredTimestamp {
			want--
		} else if at == kafka.EarliestPendingUpload && end == g.shared {
			want = kafka.NoOffset // as for any lookup that ends at the high watermark
		}
		var got *kmsg.ListOffsetsResponseTopicPartition
		for ; got == nil; t.Sleep(client.RetryPause) {
			got = g.listOffset(t, at)
		}
		if kafka.Offset(got.Offset) != want {
			g.Run.Violation("O-Transparent", expected, g.Name,
				"ListOffsets for %d returned %d instead of %d", at, got.Offset, want)
		}
	}
}

// listOffset sends ListOffsets once. It returns nil if that fails.
func (g *tieredTopic) listOffset(t *task.Task,
	at kafka.Timestamp) *kmsg.ListOffsetsResponseTopicPartition {
	request := harness.ListOffsets(11, g.Topic.Name, 0, at)
	request.TimeoutMillis = 0 // the broker's setting applies
	_, response := g.CallLeader(t, g.Topic.Partition(0), request)
	if r, ok := response.(*kmsg.ListOffsetsResponse); ok && r.Topics[0].Partitions[0].ErrorCode == 0 {
		return &r.Topics[0].Partitions[0]
	}
	return nil
}
