package metadatalog

import (
	"fmt"
	"slices"
	"strings"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
	"odradek/sim/campaign/internal/harness"
)

// Dir is the directory of the metadata log.
const Dir = "__cluster_metadata-0"

// Files is the parsed state of the metadata log.
type Files struct {
	// Image is nil after a failure.
	Image *image.Image
	// last is the file to append to. Next and Epoch are the offset and epoch of the next batch.
	last  string
	Next  kafka.Offset
	Epoch kafka.LeaderEpoch
}

// Read reads the newest snapshot and the log after it.
func Read(n *harness.Node) (m Files) {
	disk := n.Disk()
	delta := image.Empty().Begin()
	read := func(name string, from kafka.Offset) {
		bytes, _ := disk.Contents(Dir + "/" + name)
		for len(bytes) > 0 {
			b, rest, err := batch.Next(bytes)
			if err != nil {
				n.Run.World.Fail("campaign", fmt.Sprintf("%s after a clean stop: %v", name, err))
				return
			}
			if bytes = rest; b.BaseOffset() >= from {
				applyBatch(n, delta, b)
				m.Next, m.Epoch = b.NextOffset(), b.LeaderEpoch()
			}
		}
	}
	from := kafka.Offset(0)
	names := disk.Names(Dir)
	for _, name := range names { // names sort by offset, so the newest complete snapshot wins
		if bytes, _ := disk.Contents(Dir + "/" + name); hasFooter(bytes) &&
			strings.HasSuffix(name, ".checkpoint") {
			delta = image.Empty().Begin()
			read(name, 0)
			// Take the end offset and epoch from the snapshot's name. The log after the snapshot may be
			// empty, and the offsets of the snapshot's own batches are not log offsets.
			_, _ = fmt.Sscanf(name, "%d-%d", (*int64)(&from), (*int32)(&m.Epoch))
			m.Next = from
		}
	}
	for _, name := range names {
		if strings.HasSuffix(name, ".log") {
			read(name, from)
			m.last = Dir + "/" + name
		}
	}
	whole, _, err := delta.Finish(image.Provenance{})
	if err != nil {
		n.Run.World.Fail("campaign", fmt.Sprintf("the metadata after a clean stop: %v", err))
		return m
	}
	m.Image = whole
	return m
}

// applyBatch applies a batch of the metadata log.
func applyBatch(n *harness.Node, delta *image.Delta, b batch.Batch) {
	for records := b.Records(batch.Limits{}); !b.IsControl() && records.Next(); {
		entry, err := record.Parse(records.Record().Value)
		if err == nil {
			err = delta.Apply(entry)
		}
		if err != nil {
			n.Fail("replay of the metadata log: %v", err)
			return
		}
	}
}

// hasFooter reports whether a metadata snapshot is complete.
func hasFooter(snapshot []byte) (whole bool) {
	for len(snapshot) > 0 {
		b, rest, err := batch.Next(snapshot)
		if err != nil {
			return false
		}
		snapshot, whole = rest, false
		records := b.Records(batch.Limits{})
		for b.IsControl() && records.Next() {
			kind, err := batch.ReadControl(records.Record())
			whole = err == nil && kind == batch.SnapshotFooter
		}
	}
	return whole
}

// Append appends a batch to the metadata log.
func Append(n *harness.Node, m *Files, all []record.Record) {
	b := batch.NewBuilder()
	for _, entry := range all {
		b.Append(1, nil, record.Append(nil, entry))
	}
	AppendBatch(n, m, b)
}

// AppendBatch appends a batch of arbitrary records to the metadata log.
func AppendBatch(n *harness.Node, m *Files, b *batch.Builder) {
	before, _ := n.Disk().Contents(m.last)
	built := b.At(m.Next, m.Epoch).Build()
	n.Disk().Put(m.last, slices.Concat(before, built))
	m.Next = built.NextOffset()
}
