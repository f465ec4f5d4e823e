package checks

import (
	"fmt"

	"odradek/controller"
	"odradek/core/env"
	"odradek/core/kafka"
)

var retentionRule = derivedRule{"V-Retention",
	"Retention deletes a segment only if it exceeds retention.ms, or the rest retention.bytes."}

// watchRetention checks each deletion that a shard logs, while the segment's file still exists.
func (n *derivedNode) watchRetention(w *env.World) {
	log := w.Log
	w.Log = func(level env.Level, message string, attrs ...any) {
		log(level, message, attrs...)
		if message == "retention deleted records" && n.Up() && !n.Doomed() {
			topic := attribute(attrs, "topic").(string)
			n.checkRetention(w.Shards.Self(), topic, attribute(attrs, "partition").(kafka.Partition))
		}
	}
}

// checkRetention inspects the last segment before the log start offset. Compaction may have
// replaced the files of a compacted log, and O-Retention covers tiered ones.
func (n *derivedNode) checkRetention(shard int, topic string, p kafka.Partition) {
	n.noteWall()
	r := n.Replica(topic, p)
	if r == nil {
		return
	}
	view := controller.View{NodeID: n.ID, Static: n.Static, Image: n.ShardMetadata(shard)}
	settings := view.TopicConfig(topic)
	isTooLarge := settings.RetentionBytes >= 0 && r.Log.SizeBytes() >= settings.RetentionBytes
	if isTooLarge || settings.CleanupCompact || n.Run.Bucket != nil {
		return
	}
	on := n.DiskOf(r.Log.Dir())
	bases := liveSegments(on.Names(r.Log.Dir()), r.Log.LogStartOffset()-1)
	if len(bases) == 0 || bases[0] >= r.Log.LogStartOffset() {
		return
	}
	contents, _ := on.Contents(fmt.Sprintf("%s/%020d.log", r.Log.Dir(), bases[0]))
	age := int64(n.latest - n.premises().AgesFrom(maxTimestamp(contents)))
	if settings.RetentionMs < 0 || age <= settings.RetentionMs {
		n.report(retentionRule, r.Log.Dir(), fmt.Errorf("segment %d is deleted at an age of %d ms, and "+
			"%d bytes remain; retention.ms is %d and retention.bytes %d", bases[0], age, r.Log.SizeBytes(),
			settings.RetentionMs, settings.RetentionBytes))
	}
}
