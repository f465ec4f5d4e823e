package healer

import (
	"slices"

	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
)

// report is a broker's latest usage report.
type report struct {
	UsageReport
	epoch kafka.BrokerEpoch
	at    kafka.Instant
	// bytes is the size of all replicas.
	bytes int64
	// former has the IDs and paths of the directories that only earlier reports had, newest first.
	former []DirUsage
}

// formerDirsMax limits report.former.
const formerDirsMax = 64

// Receive stores the report of a registered broker.
func (h *Healer) Receive(now kafka.Instant, from *image.Broker, r *UsageReport) {
	received := &report{UsageReport: *r, epoch: from.Epoch, at: now}
	for i := range r.Replicas {
		received.bytes = min(received.bytes+r.Replicas[i].Bytes, UsageBytesMax)
	}
	if previous := h.reports[from.ID]; previous != nil {
		received.keepPaths(previous)
	}
	h.reports[from.ID] = received
	h.manual = append(h.manual, r.Manual...)
}

// keepPaths remembers the paths of failed directories, which a report omits.
func (r *report) keepPaths(previous *report) {
	for _, d := range slices.Concat(previous.Dirs, previous.former) {
		if len(r.former) < formerDirsMax && r.IndexOf(d.ID) < 0 {
			r.former = append(r.former, DirUsage{ID: d.ID, Path: d.Path})
		}
	}
}

// Sizes implements controller.View.Sizes. A worker thread may use it.
type Sizes struct{ state *state }

// Sizes returns the sizes as of the last step.
func (h *Healer) Sizes() Sizes { return Sizes{h.state} }

// Of returns the size of a broker's replicas, and whether it has no space for more.
func (s Sizes) Of(id kafka.BrokerID) (bytes int64, nearlyFull bool) {
	b := s.state.byID[id]
	if b == nil || !b.isFresh {
		return 0, false
	}
	return b.report.bytes, !b.hasSpace(s.state.highPercent)
}

// hasSpace reports whether a directory that receives replicas is within a percentage.
func (b *broker) hasSpace(percent int) bool {
	return slices.ContainsFunc(b.report.Dirs,
		func(d DirUsage) bool { return b.receivesIn(d.ID) && !d.Exceeds(percent, 0) })
}

// sizeOf returns the size of a partition's largest in-sync replica, or 0 if none is reported.
func (s *state) sizeOf(id kafka.TopicPartition) (bytes int64) {
	p := s.Image.Partition(id)
	if p == nil {
		return 0
	}
	for _, member := range p.ISR {
		bytes = max(bytes, s.reportOf(member).Replica(id).Bytes)
	}
	return bytes
}

func (s *state) reportOf(id kafka.BrokerID) *report {
	if b := s.byID[id]; b != nil {
		return b.report
	}
	return &report{}
}

// indexOf returns the index of a replica's directory, or placement.NoDir.
func (r *report) indexOf(dir record.UUID) int {
	if len(r.Dirs) == 1 && !dir.IsAssigned() && dir != record.LostDirectory() {
		return 0
	}
	return r.IndexOf(dir)
}

// dir returns a directory. If it is not reported, its sizes are 0, and its path is the last known
// one or else its ID.
func (r *report) dir(id record.UUID) DirUsage {
	if at := r.indexOf(id); at >= 0 {
		return r.Dirs[at]
	}
	for _, d := range r.former {
		if d.ID == id {
			return d
		}
	}
	return DirUsage{ID: id, Path: kafka.TopicID(id).String()}
}

// bytesIn returns how much of a partition is in a directory, which is or will be that of the
// replica.
func (r *report) bytesIn(id kafka.TopicPartition, dir int) int64 {
	replica := r.Replica(id)
	if dir >= 0 && dir != int(replica.Dir) {
		return replica.FutureBytes
	}
	return replica.Bytes
}
