package checks

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"slices"
	"time"

	"odradek/core/kafka"
	"odradek/replica"
	"odradek/sim/disk"
	"odradek/sim/internal/disturbance"
	"odradek/sim/logaudit"
)

// Rule V-Checkpoint: Without faults, a high watermark is checkpointed within 6 s.
var checkpointRule = derivedRule{"V-Checkpoint", "Checkpoint files agree with the logs."}

// watermarkDelayMax is the interval of the high watermark checkpoint, plus time to write it.
const watermarkDelayMax = 6 * time.Second

// checkShutdown checks the files that a clean shutdown has just written.
func (n *derivedNode) checkShutdown() {
	for _, s := range n.shards {
		for _, l := range s.logs {
			p := s.view.Image.Partition(l.Partition)
			on := n.DiskOf(l.Log.Dir())
			if p == nil || !slices.Contains(p.Replicas, n.ID) {
				continue
			}
			n.reportUnlessCorrupt(checkpointRule, l.Log.Dir(),
				logaudit.CheckClosed(on, l.Log.Dir(), l.Log.LocalStartOffset()))
			if !n.Had(disturbance.DiskFull|disturbance.NoDescriptors, l.since) {
				n.checkWatermark(l)
			}
		}
	}
}

// checkIdleWatermark checks the checkpoint of an unchanged log once it is due.
func (n *derivedNode) checkIdleWatermark(l *watchedLog) {
	now := n.Run.World.Now()
	if l.checkpointed || now.Since(l.since) < watermarkDelayMax {
		return
	}
	if n.Had(disturbance.All&^disturbance.Jitter, l.since) {
		l.since = now
		return
	}
	l.checkpointed = true
	n.checkWatermark(l)
}

func (n *derivedNode) checkWatermark(l *watchedLog) {
	want := replica.Checkpoint{Offset: l.HighWatermark(), Epoch: l.Log.EpochAt(l.HighWatermark() - 1)}
	isNeeded := n.Run.Shape.Nodes > 1 && want.Offset > l.Log.LogStartOffset() && want.Epoch >= 0
	if !isNeeded {
		return
	}
	if got := storedWatermark(n.Disk(), l.Partition); got != want {
		n.reportUnlessCorrupt(checkpointRule, l.Log.Dir(),
			fmt.Errorf("the high watermark is %+v, but its checkpoint is %+v", want, got))
	}
}

// storedWatermark returns the checkpoint from which a partition would restart.
func storedWatermark(on *disk.Disk, id kafka.TopicPartition) (stored replica.Checkpoint) {
	key := binary.BigEndian.AppendUint32(id.Topic[:], uint32(id.Partition))
	for _, name := range []string{"odradek.high-watermarks", "odradek.high-watermarks-recent"} {
		data, _ := on.Contents(name)
		_, entry, _ := bytes.Cut(data, key)
		_, _ = binary.Decode(entry, binary.BigEndian, &stored) // fails if the file has no such entry
	}
	return stored
}
