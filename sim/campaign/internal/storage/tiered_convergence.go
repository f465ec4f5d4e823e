package storage

import (
	"fmt"
	"path"
	"time"

	"odradek/controller"
	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/protocol/statetopic"
	"odradek/core/remote"
	"odradek/replica"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/campaign/internal/shape"
	"odradek/sim/chance"
	"odradek/sim/simobjects"
)

const (
	// convergenceTimeout exceeds the brokers' timeouts and backoffs.
	convergenceTimeout = 5 * time.Minute
	// pauseMin and pauseMax bound the growing pause between two searches for unfinished work.
	pauseMin, pauseMax = 10 * time.Millisecond, 2 * time.Second
	// idleTime is how long converged brokers are watched for requests.
	idleTime = 2 * time.Second
	// One cluster run in clusterGarbageOneIn waits for purges, which takes a simulated minute.
	clusterGarbageOneIn = 4
)

// Converge waits until uploads and retention have caught up, and then compares the replicas with
// the bucket and each other.
func (w *Tiered) Converge() {
	if w == nil || !w.await(w.backlog) {
		return
	}
	for id, leader := range w.run.Replicas(true) {
		p := w.partitions[remote.PartitionPrefix(id)]
		for n, r := range w.replicasOf(id) {
			if r != leader {
				w.compareProducers(leader, r, n)
			} else if p != nil && p.Mirror && closedEndAfter(n, r, p.End) == kafka.NoOffset {
				if text := w.mirrorDifference(n, r, p, p.End); text != "" {
					w.fail(ruleContent, n.Name(), "%s %s", r.Log.Dir(), text)
				}
			}
		}
	}
}

// Finish checks that the bucket ends up with no garbage, and that idle brokers then leave it alone.
// All clients must have exited.
//
// Limit of OL-Converges: Garbage and idleness are checked only in some of the runs that lower
// the delays of orphan scans and purges. The check skips objects that appeared more than a second
// after their request, topics whose deletion the controller cannot prove, and the reads of
// followers.
func (w *Tiered) Finish() {
	if w == nil || !w.await(w.backlog) || !w.run.Shape.Tiering.Hurried {
		return
	}
	r, draw := w.run, chance.New(w.run.Shape.Seed, "garbage")
	if r.Shape.Nodes > 1 && !draw.OneIn(clusterGarbageOneIn) || !w.await(w.garbage) {
		return
	}
	w.await(func() string {
		before := r.Bucket.Requests
		r.World.RunFor(idleTime)
		if r.Shape.Nodes > 1 { // a follower keeps polling a manifest that ends within its segment
			before[simobjects.Get] = r.Bucket.Requests[simobjects.Get]
		}
		if r.Bucket.Requests != before && !w.retriesUpload() {
			return "idle brokers still make requests"
		}
		return ""
	})
}

// await runs the world until unfinished returns "", and reports whether that has happened.
func (w *Tiered) await(unfinished func() string) bool {
	r := w.run
	if r.Bucket.IgnoresConditions || r.Cluster.Any((*harness.Node).FailsToStart) {
		return false
	}
	began := r.World.Now()
	for pause := pauseMin; r.World.Failure() == nil; pause = min(2*pause, pauseMax) {
		left := unfinished()
		if left == "" {
			return true
		}
		if r.World.Now().Since(began) > convergenceTimeout {
			w.fail(ruleConverges, "world", "after %v without faults, %s", convergenceTimeout, left)
		}
		r.World.RunFor(pause)
	}
	return false
}

// cannotUpload reports whether a partition may be stuck at a corrupt batch.
func (w *Tiered) cannotUpload(dir string) bool {
	return harness.RottenPartition.Excuses(w.run, w.run.HasRotted(dir))
}

// retriesUpload reports whether any partition may keep retrying such a batch.
func (w *Tiered) retriesUpload() bool {
	for _, r := range w.run.Replicas(true) {
		if w.cannotUpload(r.Log.Dir()) {
			return true
		}
	}
	return false
}

// backlog describes a replica that has something to upload or delete, or returns "".
func (w *Tiered) backlog() string {
	for _, n := range w.run.Cluster.Brokers {
		if len(n.Shards()) == 0 {
			return n.Name() + " does not serve"
		}
		for _, shard := range n.Shards() {
			view := controller.View{Image: shard.Metadata(), Static: n.Static}
			for id, r := range shard.Replicas() {
				if r.Log.Failed() != nil || w.run.Corruption.Affects(id) {
					continue
				}
				if !view.IsTiered(r.Topic) && r.Log.HasOffloaded() {
					return fmt.Sprintf("%s on %s is not tiered, but has remote records", r.Log.Dir(), n.Name())
				}
				if !view.IsTiered(r.Topic) && !isState(view, r.Topic) {
					continue
				}
				if left := w.backlogOf(n, r, id, view); left != "" && !w.cannotUpload(r.Log.Dir()) {
					return fmt.Sprintf("%s on %s %s", r.Log.Dir(), n.Name(), left)
				}
			}
		}
	}
	return ""
}

// isState reports whether a topic must be backed up.
func isState(view controller.View, topic string) bool {
	setting, _ := view.Image.Config(image.TopicResource(topic)).Get(statetopic.Setting)
	return statetopic.Of(topic, setting).IsBackedUp()
}

// unsaved describes what a leader has yet to upload, or returns "".
func (w *Tiered) unsaved(n *harness.Node, r *replica.Replica, p *stored, state bool) string {
	from, end := max(p.End, r.Log.LogStartOffset()), r.LastStableOffset()
	if r.Topic == kafka.ConsumerOffsetsTopic { // its mirror omits repeated commits
		return w.mirrorDifference(n, r, p, end)
	}
	if !state && !w.run.Shape.IsShort(shape.RemoteLossWindow) {
		end = closedEndAfter(n, r, from)
		if end > min(r.LastStableOffset(), r.Log.DurableEndOffset()) {
			return ""
		}
	}
	if end <= from {
		return ""
	}
	return fmt.Sprintf("is uploaded up to offset %d instead of %d", p.End, end)
}

// closedEndAfter returns the end of the first closed segment file that has batches after an offset,
// or NoOffset.
func closedEndAfter(n *harness.Node, r *replica.Replica, offset kafka.Offset) kafka.Offset {
	segments := localSegments(n, r)
	for i, s := range segments {
		if s.end <= offset || i == len(segments)-1 {
			continue
		}
		data, _ := n.DiskOf(r.Log.Dir()).Contents(s.name)
		if all := batchesOf(data); len(all) > 0 && all[len(all)-1].NextOffset() > offset {
			return all[len(all)-1].NextOffset()
		}
	}
	return kafka.NoOffset
}

func (w *Tiered) backlogOf(n *harness.Node, r *replica.Replica, id kafka.TopicPartition,
	view controller.View) string {
	settings := view.TopicConfig(r.Topic)
	p := w.partitions[remote.PartitionPrefix(id)]
	if p == nil {
		p = &stored{Manifest: new(remote.Manifest)}
	}
	start, uploadable := r.Log.LogStartOffset(), p.End
	if r.Leads() {
		uploadable = min(r.LastStableOffset(), r.Log.DurableEndOffset())
		if left := w.unsaved(n, r, p, isState(view, r.Topic)); left != "" &&
			!settings.Remote.CopyDisabled {
			return left
		}
		if len(p.segments) > 0 && p.segments[0].End <= start {
			return fmt.Sprintf("starts at offset %d, but its manifest has %v", start, p.segments[0].Name)
		}
	}
	if settings.CleanupCompact || !view.IsTiered(r.Topic) {
		return ""
	}
	if local := localSegments(n, r); len(local) > 0 && local[0].end <= uploadable &&
		!settings.Remote.CopyDisabled {
		data, _ := n.DiskOf(r.Log.Dir()).Contents(local[0].name)
		newest := kafka.NoTimestamp
		for _, b := range batchesOf(data) {
			newest = max(newest, b.MaxTimestamp())
		}
		if len(data) > 0 && exceeds(n, newest, r.Log.SizeBytes()-int64(len(data)),
			settings.Remote.LocalRetentionMs, settings.Remote.LocalRetentionBytes) {
			return "keeps " + local[0].name + " beyond the local retention"
		}
	}
	if r.Leads() && r.Log.HasOffloaded() && settings.CleanupDelete && len(p.segments) > 0 {
		first := p.segments[0]
		rest := p.Total().Bytes - first.Bytes
		for _, b := range localBatches(n, r, p.End, r.Log.LogEndOffset()) {
			rest += int64(len(b))
		}
		if exceeds(n, first.MaxTimestamp, rest, settings.RetentionMs, settings.RetentionBytes) {
			return fmt.Sprintf("keeps %v beyond the retention", first.Name)
		}
	}
	return ""
}

// exceeds reports whether a retention demands the deletion of the oldest segment, given its newest
// timestamp and the size of the later ones.
func exceeds(n *harness.Node, newest kafka.Timestamp, rest, ms, bytes int64) bool {
	return bytes >= 0 && rest >= bytes || ms >= 0 && newest >= 0 && int64(n.Wall()-newest) > ms
}

// garbage describes an object that must be deleted, or returns "".
func (w *Tiered) garbage() string {
	r := w.run
	view := controller.View{Image: r.NewestImage(), Static: r.Cluster.Brokers[0].Static}
	for _, key := range r.Bucket.Keys(remote.TopicsPrefix) {
		topic := w.topic(key)
		t := view.Image.TopicByID(kafka.TopicID(topic.ID))
		dir, last := path.Split(key)
		_, immutable := remote.ParseName(last)
		switch {
		case t != nil && (view.IsTiered(t.Name) || isState(view, t.Name)):
			p := w.partitions[dir]
			isOrphan := immutable && (p == nil || !p.live[key]) && !w.late[key]
			if isOrphan && !w.cannotUpload(t.Name+"-"+path.Base(dir)) {
				return "the bucket has the orphan " + key
			}
		case w.isUnproven(&topic):
		case topic.State != remote.Deleted || r.Shape.IsShort(shape.RemoteGracePeriod):
			return fmt.Sprintf("the bucket has %s of the former topic %q in state %q", key, topic.Name,
				topic.State)
		}
	}
	return ""
}

// isUnproven reports whether the controller must keep a former topic for an operator, because
// its metadata may have lost changes since.
func (w *Tiered) isUnproven(topic *remote.Topic) bool {
	var owner remote.Owner
	_ = remote.DecodeDocument(remote.OwnerKey, w.run.Bucket.Peek(remote.OwnerKey), &owner)
	return topic.Generation < owner.Generation
}
