package healing

import (
	"odradek/controller/ledger"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/metadata/image"
	"odradek/core/placement"
	"odradek/core/task"
	"odradek/sim/disk"
)

// deleteDelayMillis keeps the ballast's deleted logs on disk for several of the healer's plans.
const deleteDelayMillis = "8000"

// relief is a disk that has filled in an idle cluster, where the bytes that must leave are known.
type relief struct {
	disk   *disk.Disk
	needed int64
	// moved has the size of each replica that the healer has begun to move off the disk.
	moved map[kafka.TopicPartition]int64
}

// fillOneDisk checks that a relief ends although the deleted logs still take up their space.
func (w *Workload) fillOneDisk() {
	c := w.checker
	w.inspector.Do("deletion is delayed", func(t *task.Task) {
		w.configure(t, w.inspector,
			setting{image.TopicResource(ballastTopic), config.FileDeleteDelayMs, deleteDelayMillis})
	})
	n := oneOf(&w.draw, w.run.Cluster.Brokers)
	d := oneOf(&w.draw, logDirs(n)).Disk
	held := c.heldBytes(n.ID, d)
	occupy(n, d, share(d, highPercent)+held/4)
	c.relief = &relief{d, bytesToFree(d, held), map[kafka.TopicPartition]int64{}}
	w.awaitHealed()
	c.relief = nil
}

// bytesToFree returns how much of its replicas a full disk must lose. If other files put the low
// watermark out of reach, the replicas keep half of the space below the high one.
func bytesToFree(d *disk.Disk, held int64) int64 {
	if excess := usedBytes(d) - share(d, lowPercent); excess <= held {
		return excess
	}
	other := usedBytes(d) - held
	return held - (share(d, highPercent)-other)/2
}

// checkRelief checks that the earlier moves off the filled disk were not enough.
func (c change) checkRelief(m ledger.Move) {
	r := c.relief
	if r == nil || m.Reason != placement.ForDisk ||
		c.diskOf(m.Source, c.was.Directory(m.Source)) != r.disk {
		return
	}
	c.run.Sometimes(siteRelieved, true)
	delete(r.moved, c.was.id) // a cancelled move has freed nothing
	freed := int64(0)
	for p := range partitions(c.Before) {
		freed += r.moved[p.id]
	}
	if freed > r.needed+usageNoise {
		c.fail(reliefRule, "%v leaves a disk of broker %d after %d bytes, although %d were enough",
			c.was, m.Source, freed, r.needed)
	}
	r.moved[c.was.id], _ = c.sizeOn(m.Source, c.was)
}
