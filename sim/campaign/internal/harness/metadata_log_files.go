package harness

import (
	"fmt"
	"slices"
	"strings"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
)

// The code in metadata_log_*.go reads and appends to the metadata log directly on a node's
// simulated disk. Append only while the node is down.

// MetadataDir is the directory of the metadata log.
const MetadataDir = "__cluster_metadata-0"

// MetadataFiles is the parsed state of the metadata log.
type MetadataFiles struct {
	// Image is nil after a failure.
	Image *image.Image
	// last is the file to append to. Next and Epoch are the offset and epoch of the next batch.
	last  string
	Next  kafka.Offset
	Epoch kafka.LeaderEpoch
}

// ReadMetadata reads the newest snapshot and the log after it.
func ReadMetadata(n *Node) (m MetadataFiles) {
	disk := n.Disk()
	delta := image.Empty().Begin()
	read := func(name string, from kafka.Offset) {
		bytes, _ := disk.Contents(MetadataDir + "/" + name)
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
	names := disk.Names(MetadataDir)
	for _, name := range names { // names sort by offset, so the newest complete snapshot wins
		if bytes, _ := disk.Contents(MetadataDir + "/" + name); hasFooter(bytes) &&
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
			m.last = MetadataDir + "/" + name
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
func applyBatch(n *Node, delta *image.Delta, b batch.Batch) {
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

// AppendMetadata appends a batch to the metadata log.
func AppendMetadata(n *Node, m *MetadataFiles, all []record.Record) {
	b := batch.NewBuilder()
	for _, entry := range all {
		b.Append(1, nil, record.Append(nil, entry))
	}
	AppendMetadataBatch(n, m, b)
}

// AppendMetadataBatch appends a batch of arbitrary records to the metadata log.
func AppendMetadataBatch(n *Node, m *MetadataFiles, b *batch.Builder) {
	before, _ := n.Disk().Contents(m.last)
	built := b.At(m.Next, m.Epoch).Build()
	n.Disk().Put(m.last, slices.Concat(before, built))
	m.Next = built.NextOffset()
}
