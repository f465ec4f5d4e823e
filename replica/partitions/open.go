package partitions

import (
	"errors"
	"fmt"
	"math"

	"odradek/controller"
	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/metadata/config"
	"odradek/core/metadata/image"
	"odradek/core/task"
	"odradek/replica"
	"odradek/replica/storage"
)

// ErrShortened is reported as a read error if the files of a log's oldest segments are gone.
var ErrShortened = errors.New("its oldest segments were deleted")

// OpenTopic opens the changed partitions that this shard owns but has not opened yet. They have no
// role until SetRoles.
func (tbl *Table) OpenTopic(t *task.Task, next *image.Image, change image.TopicChange) {
	topic := change.New
	var missing, led []kafka.TopicPartition
	for i, p := range Changed(change) {
		id := kafka.TopicPartition{Topic: topic.ID, Partition: kafka.Partition(i)}
		if !tbl.HasReplica(id, p) || tbl.byID[id] != nil || tbl.detached[id] {
			continue
		}
		if tbl.offlineReported && tbl.store.IsUnavailable(id) {
			continue // its failure has already been reported
		}
		missing = append(missing, id)
		if p.Leader == tbl.Node.NodeID {
			led = append(led, id)
		}
	}
	var settings config.TopicConfig
	if len(missing) > 0 { // most changes only affect leaders and ISRs
		settings = controller.ViewOf(tbl.Context).At(next).TopicConfig(topic.Name)
	}
	offline := len(tbl.offline)
	task.Each(t, "open a partition", len(missing), concurrentOpensMax, func(t *task.Task, i int) {
		tbl.paceChange(t)
		id := missing[i]
		assigned := topic.Partition(id.Partition).Directory(tbl.Node.NodeID)
		l, dir, err := tbl.store.OpenLog(t, topic.Name, id, assigned, logConfig(tbl.Node, settings))
		if err != nil {
			tbl.markOffline(topic, id, tbl.store.WithLossRemedy(next, topic.Name, err))
			return
		}
		start := l.LogStartOffset()
		l.DropOffloaded() // see log.RecoveredLog.Shortened
		hosted := tbl.host(topic.Name, id, l, dir, settings)
		if l.LogStartOffset() > start {
			hosted.ReportReadError(ErrShortened)
		}
		if failed := hosted.Log.Failed(); errors.Is(failed, log.ErrCorrupt) || tbl.store.IsLost(id) {
			tbl.markOffline(topic, id, failed) // it stays hosted and returns errors
			hosted.ReportReadError(failed)
		}
		tbl.add(id, hosted)
	})
	tbl.reportOffline(topic.Name, tbl.offline[offline:])
	if tbl.offlineReported {
		tbl.offline = tbl.offline[:offline] // already reported; retries must not accumulate errors
	}
	tbl.reportOpenTransactions(next, topic.Name, led)
}

// concurrentOpensMax limits the partitions that a shard opens concurrently. Opening a partition
// mostly waits for a journal commit, and concurrent opens share one commit.
const concurrentOpensMax = 128

// host returns the partition for an open log.
func (tbl *Table) host(topic string, id kafka.TopicPartition, l *log.Log, dir *storage.Dir,
	settings config.TopicConfig) *Hosted {
	if tbl.Observer != nil {
		tbl.Observer.LogHosted(id, l)
	}
	h := &Hosted{Replica: replica.New(topic, l, id, tbl.Node.NodeID), Dir: dir, table: tbl,
		slot: tbl.slots.allocate(), cleanerLimit: math.MaxInt64}
	if tbl.Node.Cluster != nil {
		h.Variant = tbl.World.Variant
		h.ResetHighWatermark()
		h.Restore(tbl.watermarks.loaded[id])
	}
	h.Rules.Codecs = tbl.codecs
	h.Rules.DecompressedMax, h.Rules.AtOnce = batch.DefaultDecompressedMax, true
	h.Rules.Partition = fmt.Sprintf("%s-%d", topic, id.Partition)
	h.configure(tbl.Node, settings)
	return h
}
