package filename

import (
	"fmt"
	"strconv"
	"strings"

	"odradek/core/env"
	"odradek/core/kafka"
)

// Suffixes of a partition's files, and of deleted and stray directories.
const (
	LogSuffix       = ".log"
	IndexSuffix     = ".index"
	TimeIndexSuffix = ".timeindex"
	// Only a segment with aborted transactions has a TransactionIndexSuffix file.
	TransactionIndexSuffix = ".txnindex"
	SnapshotSuffix         = ".snapshot"
	DeleteSuffix           = "-delete"
	StraySuffix            = "-stray"
	// CleanedSuffix marks compaction output that is not part of the log yet. Both Kafka and Odradek
	// remove uncommitted files of this kind at startup.
	CleanedSuffix = ".cleaned"
	// KafkaDeletedSuffix marks the files of a segment that Kafka has deleted.
	KafkaDeletedSuffix = ".deleted"
	// KafkaSwapSuffix marks a compacted segment that Kafka was about to swap in when it was killed.
	KafkaSwapSuffix = ".swap"
)

// offsetDigits is the width of the zero-padded offset in a file name.
const offsetDigits = 20

// Of returns the path of a log's file for an offset.
func Of(dir string, offset kafka.Offset, suffix string) string {
	digits := make([]byte, offsetDigits)
	for i := range digits {
		digits[offsetDigits-1-i] = byte('0' + offset%10)
		offset /= 10
	}
	return dir + "/" + string(digits) + suffix
}

// Cleaned returns the temporary name of a file that compaction writes. swap is the sequence number
// of the swap, the step that replaces the old segments by the output. The number keeps the name
// distinct from files left over by earlier swaps.
func Cleaned(name string, swap int64) string {
	return fmt.Sprintf("%s.%d%s", name, swap, CleanedSuffix)
}

// Parse returns the offset in a file name that has the given suffix and no directory.
func Parse(name, suffix string) (kafka.Offset, bool) {
	digits, ok := strings.CutSuffix(name, suffix)
	if !ok || len(digits) != offsetDigits {
		return 0, false
	}
	offset, err := strconv.ParseInt(digits, 10, 64)
	return kafka.Offset(offset), err == nil && offset >= 0
}

// Dir returns the name of a partition's directory.
func Dir(topic string, partition kafka.Partition) string {
	return topic + "-" + strconv.Itoa(int(partition))
}

// ExtendedDir returns Dir with an extension. It shortens the topic name if the result would be too
// long.
func ExtendedDir(topic string, partition kafka.Partition, extension string) string {
	suffix := fmt.Sprintf("-%d%s", partition, extension)
	return topic[:min(len(topic), env.NameBytesMax-len(suffix))] + suffix
}

// ParseDir is the inverse of Dir. The topic name may contain dashes.
func ParseDir(name string) (topic string, partition kafka.Partition, ok bool) {
	at := strings.LastIndexByte(name, '-')
	if at <= 0 {
		return "", 0, false
	}
	digits := name[at+1:]
	n, err := strconv.ParseInt(digits, 10, 32)
	if err != nil || n < 0 || strconv.FormatInt(n, 10) != digits {
		return "", 0, false
	}
	return name[:at], kafka.Partition(n), true
}

// Names of Kafka's text files.
const (
	LeaderEpochs      = "leader-epoch-checkpoint"
	PartitionMetadata = "partition.metadata"
	// Offloaded marks a log whose earlier records may be in remote storage. It has the log start
	// offset.
	Offloaded       = "odradek.offloaded"
	RecoveryPoints  = "recovery-point-offset-checkpoint"
	LogStartOffsets = "log-start-offset-checkpoint"
	CleanerOffsets  = "cleaner-offset-checkpoint"
	CleanShutdown   = ".kafka_cleanshutdown"
)

// IsDeletedDir reports whether a name has the form <topic>-<partition>.<id>-delete. The suffix
// alone is not enough, because an operator's directory could have it.
func IsDeletedDir(name string) bool {
	name, ok := strings.CutSuffix(name, DeleteSuffix)
	dot := strings.LastIndexByte(name, '.')
	if !ok || dot < 0 || dot == len(name)-1 {
		return false
	}
	_, _, ok = ParseDir(name[:dot])
	return ok
}
