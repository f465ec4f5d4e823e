package replication

import (
	"errors"

	"odradek/controller"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/protocol/healing/healingconfig"
	"odradek/core/task"
	"odradek/replica/partitions"
)

// An operator may delete a log's oldest segments to free disk space. The replica then starts at the
// next segment, as in Kafka. Followers adopt their leader's log start offset, so the replica leaves
// the leadership to another ISR or ELR member if there is one. It re-replicates the log if that
// leader still has the records and the disk has space for them. Otherwise they are deleted on all
// replicas once this one leads.
//
// A tiered log keeps its log start offset, and reads the records from the bucket.

// checkStart starts a repair if the error of a read shows that the oldest segments are gone.
func (p *partition) checkStart(err error) {
	if p.Retired || p.health.shortened {
		return
	}
	if errors.Is(err, partitions.ErrShortened) ||
		(errors.Is(err, env.ErrNotExist) && p.Log.DeletedEnd() > 0) {
		p.health.shortened = true
		p.startRepair()
	}
}

// restoreStart is an attempt to repair a shortened log. It returns nil while it has to wait.
func (r *repair) restoreStart(t *task.Task, attempt int) error {
	h, m := r.hosted, r.hosted.manager
	if end := h.Log.DeletedEnd(); end > 0 {
		if h.Leads() && h.HasInSyncPeer() && attempt < patchAttempts {
			h.scheduleISRCheck() // hands over the leadership
			return nil
		}
		if !h.dropDeleted(end) {
			return nil
		}
	}
	p := h.Metadata()
	switch {
	case p == nil, !m.Serving:
		return nil
	case p.Leader == m.Node.NodeID, len(p.Replicas) == 1, h.Log.HasOffloaded(), !h.fitsDeleted():
		h.health.shortened = false
		return nil
	case p.Leader == kafka.NoBroker:
		return nil
	}
	var start kafka.Offset
	err := m.withLeader(h.Partition, func(leader repairSource) (err error) {
		start, err = leader.logStart(t)
		return err
	})
	if err != nil {
		return err
	}
	if start >= h.Log.LogStartOffset() {
		h.health.shortened = false // the leader lacks the records too
		return nil
	}
	return r.replicateAgain(t)
}

// fitsDeleted reports whether the disk can take the deleted segments back. An operator who has
// relieved a disk does not want it to fill again, but a compacted log would lose keys.
func (p *partition) fitsDeleted() bool {
	if p.Dir.Disk.Full() {
		return false
	}
	m := p.manager
	view := controller.ViewOf(m.partitions.Context).At(m.Image)
	percentMax, _ := view.Layers().Integer(healingconfig.DiskHigh)
	free, total := p.Dir.Disk.Space()
	total -= p.Dir.ReservedBytes()
	used := total - free + p.Dir.Recovered.DeletedBytes + p.Dir.DeletedBytes
	return p.CompactOnly || total == 0 || used <= total/100*percentMax
}

// dropDeleted removes the segments below an offset from the log, and reports whether it could.
func (p *partition) dropDeleted(end kafka.Offset) bool {
	if end > p.HighWatermark() || p.Truncating {
		return false
	}
	size := p.Log.SizeBytes()
	if p.Remote.Enabled {
		p.Log.Offload(end)
	} else {
		_ = p.Log.DeleteRecords(end) // fails only if the log has
	}
	if p.Log.LocalStartOffset() < end {
		return false
	}
	p.Dir.DeletedBytes += size - p.Log.SizeBytes()
	p.Dir.WarnShortened(p.Log.Dir(), end)
	return true
}
