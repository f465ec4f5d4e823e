package healer

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/metadata/record"
	"odradek/core/order"
	"odradek/core/protocol/wiretag"
	"odradek/core/wire/fields"
)

// UsageBytesMax limits each size, so that sums and percentages do not overflow. Some file systems
// report unlimited space.
const UsageBytesMax = 1 << 52

// UsageReport has the disk usage and the replica sizes that a broker sends to the active
// controller. It is immutable once it has been read.
//
// The controller cannot request the sizes with DescribeLogDirs: a dedicated controller has neither
// the settings of the inter-broker listener nor that permission. A heartbeat is no carrier either,
// because a large report would delay it. The report is therefore a tagged field of an otherwise
// empty AssignReplicasToDirs request.
type UsageReport struct {
	// Dirs are the online log directories.
	Dirs []DirUsage
	// Replicas omits empty logs. ReadUsage sorts it by partition.
	Replicas []ReplicaUsage
	// Manual lists the replicas whose directory an operator has chosen, until they are pinned.
	Manual []kafka.TopicPartition
}

// DirUsage is a log directory. Its sizes are those of the file system, or 0 if they are unknown.
type DirUsage struct {
	ID                    record.UUID
	Path                  string
	TotalBytes, UsedBytes int64
	// RemovingBytes is the part of UsedBytes in deleted logs that await file.delete.delay.ms.
	RemovingBytes int64
}

// Exceeds reports whether the usage would be above a percentage with more bytes.
func (d DirUsage) Exceeds(percent int, more int64) bool {
	return d.TotalBytes > 0 && d.UsedBytes+more > d.TotalBytes*int64(percent)/100
}

// MayShareSpace reports whether two directories of a report look like one file system.
func (d DirUsage) MayShareSpace(other DirUsage) bool {
	difference := max(d.UsedBytes-other.UsedBytes, other.UsedBytes-d.UsedBytes)
	return d.TotalBytes == other.TotalBytes && difference <= d.TotalBytes/1000
}

// ReplicaUsage is a local log.
type ReplicaUsage struct {
	Partition kafka.TopicPartition
	// Dir is an index of UsageReport.Dirs.
	Dir int32
	// FutureBytes is the size of the copy during a move between directories.
	Bytes, FutureBytes int64
}

// Replica returns a partition's entry, or zero.
func (r *UsageReport) Replica(id kafka.TopicPartition) ReplicaUsage {
	at, found := slices.BinarySearchFunc(r.Replicas, id,
		func(entry ReplicaUsage, id kafka.TopicPartition) int { return entry.Partition.Compare(id) })
	if !found {
		return ReplicaUsage{}
	}
	return r.Replicas[at]
}

// IndexOf returns the index of a directory in Dirs, or -1.
func (r *UsageReport) IndexOf(id record.UUID) int {
	return slices.IndexFunc(r.Dirs, func(d DirUsage) bool { return d.ID == id })
}

// Write adds the report to a request.
func (r *UsageReport) Write(q *kmsg.AssignReplicasToDirsRequest) {
	c := fields.Writer(nil)
	r.fields(&c)
	q.UnknownTags.Set(wiretag.Usage, c.Bytes())
}

// UsageEntries estimates the entries of a request's report, and reports whether it has one.
func UsageEntries(q *kmsg.AssignReplicasToDirsRequest) (count int, present bool) {
	encoded, present := wiretag.Read(&q.UnknownTags, wiretag.Usage)
	return len(encoded) / encodedReplicaBytes, present
}

// ReadUsage returns the report in a request, or nil if it is absent or invalid.
func ReadUsage(q *kmsg.AssignReplicasToDirsRequest) *UsageReport {
	encoded, _ := wiretag.Read(&q.UnknownTags, wiretag.Usage)
	c := fields.Reader(encoded)
	r := &UsageReport{}
	r.fields(&c)
	if c.Err() != nil || !r.isValid() {
		return nil
	}
	order.Sort(r.Replicas, func(a, b ReplicaUsage) int { return a.Partition.Compare(b.Partition) })
	return r
}

func (r *UsageReport) isValid() bool {
	isSize := func(bytes int64) bool { return bytes >= 0 && bytes <= UsageBytesMax }
	for _, d := range r.Dirs {
		if !isSize(d.TotalBytes) || !isSize(d.UsedBytes) || !isSize(d.RemovingBytes) {
			return false
		}
	}
	for _, entry := range r.Replicas {
		hasDir := entry.Dir >= 0 && int(entry.Dir) < len(r.Dirs)
		if !hasDir || !isSize(entry.Bytes) || !isSize(entry.FutureBytes) {
			return false
		}
	}
	return true
}

// The minimum encoded sizes.
const encodedDirBytes, encodedPartitionBytes, encodedReplicaBytes = 41, 20, 40

// fields reads or writes the report. A later version may append fields.
func (r *UsageReport) fields(c *fields.Coder) {
	fields.Array(c, &r.Dirs, encodedDirBytes, func(c *fields.Coder, d *DirUsage) {
		fields.UUID(c, &d.ID)
		c.Text(&d.Path)
		fields.Int64(c, &d.TotalBytes)
		fields.Int64(c, &d.UsedBytes)
		fields.Int64(c, &d.RemovingBytes)
	})
	fields.Array(c, &r.Replicas, encodedReplicaBytes, func(c *fields.Coder, entry *ReplicaUsage) {
		partitionFields(c, &entry.Partition)
		fields.Int32(c, &entry.Dir)
		fields.Int64(c, &entry.Bytes)
		fields.Int64(c, &entry.FutureBytes)
	})
	fields.Array(c, &r.Manual, encodedPartitionBytes, partitionFields)
}

func partitionFields(c *fields.Coder, id *kafka.TopicPartition) {
	fields.UUID(c, &id.Topic)
	fields.Int32(c, &id.Partition)
}
