package dirstate

import (
	"encoding/binary"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/protocol/wiretag"
)

// Tiers holds the sizes in bytes of a partition that is tiered or backed up. Its leader adds them
// to the partition's entry in a DescribeLogDirs response, whose own size is that of the local log.
type Tiers struct {
	// Remote is the size in the object store. Total counts a record that is both local and remote
	// once. Both are -1 until the leader has read the partition's manifest.
	Remote, Total int64
	// Copied is how much of the local log a new replica fetches.
	Copied   int64
	Exposure Exposure
}

// Exposure is what a partition would lose if all disks were lost now.
type Exposure struct {
	// BackupOnly is set for a state topic that is not tiered.
	BackupOnly bool
	// Records counts the offsets below the high watermark that are not uploaded, and Bytes is the size
	// of the log from the first of them. Both are -1 until the leader has read the manifest.
	Records, Bytes int64
	// Unchecked counts further offsets of __consumer_offsets. They have arrived since the leader last
	// found that the groups only repeat their commits, at most two task intervals ago.
	Unchecked int64
	// AgeMs is how long the oldest of Records has waited on this leader. It can be too high by a task
	// interval.
	AgeMs int64
	// WindowMs is the limit of AgeMs, or -1 if there is none.
	WindowMs int64
}

// IsOverdue reports whether the loss window is exceeded.
func (e *Exposure) IsOverdue() bool { return e != nil && e.WindowMs >= 0 && e.AgeMs > e.WindowMs }

// IsTiered reports whether s is neither nil nor of a partition that is only backed up.
func (s *Tiers) IsTiered() bool { return s != nil && !s.Exposure.BackupOnly }

// backupOnlyFlag is a bit of the number that starts an Exposure.
const backupOnlyFlag = 1

// Write adds the sizes to the tagged fields of a partition.
func (s Tiers) Write(tags *kmsg.Tags) {
	e := s.Exposure
	var flags int64
	if e.BackupOnly {
		flags = backupOnlyFlag
	}
	numbers := []int64{s.Remote, s.Total, s.Copied,
		flags, e.Records, e.Bytes, e.Unchecked, e.AgeMs, e.WindowMs}
	var field []byte
	for _, number := range numbers {
		field = binary.AppendVarint(field, number)
	}
	tags.Set(wiretag.Tiers, field)
}

// ReadTiers returns the sizes in the tagged fields of a partition, or nil if they are absent or
// malformed.
func ReadTiers(tags *kmsg.Tags) *Tiers {
	field, _ := wiretag.Read(tags, wiretag.Tiers)
	read := func(numbers ...*int64) bool {
		for _, number := range numbers {
			value, n := binary.Varint(field)
			if n <= 0 {
				return false
			}
			*number = value
			field = field[n:]
		}
		return true
	}
	var s Tiers
	var flags int64
	e := &s.Exposure
	if !read(&s.Remote, &s.Total, &s.Copied,
		&flags, &e.Records, &e.Bytes, &e.Unchecked, &e.AgeMs, &e.WindowMs) {
		return nil
	}
	e.BackupOnly = flags&backupOnlyFlag != 0
	return &s
}
