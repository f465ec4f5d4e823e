package checks

import (
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/client"
)

// promptly is too short for a topic to be recreated and filled, or for a replica to be replaced.
const promptly = 50 * time.Millisecond

// checkDeletions compares the low watermarks of a DeleteRecords response with the replicas.
func checkDeletions(a *harness.Actor, _ *client.Call, response kmsg.Response, took time.Duration) {
	deleted, ok := response.(*kmsg.DeleteRecordsResponse)
	if !ok || took > promptly {
		return
	}
	for _, t := range deleted.Topics {
		for _, p := range t.Partitions {
			if p.ErrorCode == 0 {
				checkLowWatermark(a.Run, t.Topic, kafka.Partition(p.Partition), kafka.Offset(p.LowWatermark))
			}
		}
	}
}

func checkLowWatermark(r *harness.Run, name string, index kafka.Partition, low kafka.Offset) {
	topic := r.NewestImage().Topic(name)
	if topic == nil || topic.Partition(index) == nil {
		return
	}
	for _, n := range r.Cluster.Brokers {
		one := n.Replica(name, index)
		if one == nil || one.Log.Failed() != nil || !slices.Contains(topic.Partition(index).ISR, n.ID) {
			continue
		}
		// A shorter log belongs to a new topic of the same name.
		if start := one.Log.FlushedStartOffset(); start < low && low <= one.Log.LogEndOffset() {
			n.Violation("V-LowWatermark", "Every ISR member has deleted the records below a low watermark.",
				"%s starts at offset %d, but DeleteRecords has returned %d", one.Log.Dir(), start, low)
		}
	}
}
