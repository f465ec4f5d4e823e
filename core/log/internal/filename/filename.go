package filename

import (
	"fmt"
	"strconv"
	"strings"

	"odradek/core/env"
	"odradek/core/kafka"
)

// Suffixes of the files of a partition's directory, and of directories that
// are no longer a partition's.
const (
	LogSuffix       = ".log"
	IndexSuffix     = ".index"
	TimeIndexSuffix = ".timeindex"
	// TransactionIndexSuffix is for files that only some segments have.
	TransactionIndexSuffix = ".txnindex"
	SnapshotSuffix         = ".snapshot"
	DeleteSuffix           = "-delete"
	StraySuffix            = "-stray"
	// CleanedSuffix ends the name of a file that a compaction has written and that is
	// no part of the log yet. Kafka removes such files at a start, as we do.
	CleanedSuffix = ".cleaned"
	// KafkaDeletedSuffix ends the name of a file of a segment that Kafka has deleted.
	KafkaDeletedSuffix = ".deleted"
	// KafkaSwapSuffix marks a compacted segment that Kafka was about to swap in when it was killed.
	KafkaSwapSuffix = ".swap"
)

// offsetDigits is how many digits a file's name has for its offset.
const offsetDigits = 20

// Of is the name of a file of a log: its offset, zero-padded.
func Of(dir string, offset kafka.Offset, suffix string) string {
	digits := make([]byte, offsetDigits)
	for i := range digits {
		digits[offsetDigits-1-i] = byte('0' + offset%10)
		offset /= 10
	}
	return dir + "/" + string(digits) + suffix
}

// Cleaned is the name of a file of a segment that is to come in place of others:
// the number, of the swap, tells it from what an earlier one has left behind.
func Cleaned(name string, swap int64) string {
	return fmt.Sprintf("%s.%d%s", name, swap, CleanedSuffix)
}

// Parse reads the last part of what fileName wrote.
func Parse(name, suffix string) (kafka.Offset, bool) {
	digits, ok := strings.CutSuffix(name, suffix)
	if !ok || len(digits) != offsetDigits {
		return 0, false
	}
	offset, err := strconv.ParseInt(digits, 10, 64)
	return kafka.Offset(offset), err == nil && offset >= 0
}

// Dir is the name of a partition's directory.
func Dir(topic string, partition kafka.Partition) string {
	return topic + "-" + strconv.Itoa(int(partition))
}

// ExtendedDir is the name of a partition's directory with something behind it. The topic's name
// is cut where that needs the room.
func ExtendedDir(topic string, partition kafka.Partition, extension string) string {
	suffix := fmt.Sprintf("-%d%s", partition, extension)
	return topic[:min(len(topic), env.NameBytesMax-len(suffix))] + suffix
}

// ParseDir reads what DirName wrote. A topic's name may have dashes in it.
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
	RecoveryPoints    = "recovery-point-offset-checkpoint"
	LogStartOffsets   = "log-start-offset-checkpoint"
	CleanerOffsets    = "cleaner-offset-checkpoint"
	CleanShutdown     = ".kafka_cleanshutdown"
)

// IsDeletedDir reports whether a directory is that of a deleted partition, which has the name
// <topic>-<partition>.<id>-delete. Any other that ends so is somebody's.
func IsDeletedDir(name string) bool {
	name, ok := strings.CutSuffix(name, DeleteSuffix)
	dot := strings.LastIndexByte(name, '.')
	if !ok || dot < 0 || dot == len(name)-1 {
		return false
	}
	_, _, ok = ParseDir(name[:dot])
	return ok
}
