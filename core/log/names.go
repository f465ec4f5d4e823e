package log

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
	logSuffix       = ".log"
	indexSuffix     = ".index"
	timeIndexSuffix = ".timeindex"
	// transactionIndexSuffix is for files that only some segments have.
	transactionIndexSuffix = ".txnindex"
	snapshotSuffix         = ".snapshot"
	deleteSuffix           = "-delete"
	straySuffix            = "-stray"
	// cleanedSuffix ends the name of a file that a compaction has written and that is
	// no part of the log yet. Kafka removes such files at a start, as we do.
	cleanedSuffix = ".cleaned"
	// kafkaDeletedSuffix ends the name of a file of a segment that Kafka has deleted.
	kafkaDeletedSuffix = ".deleted"
)

// offsetDigits is how many digits a file's name has for its offset.
const offsetDigits = 20

// fileName is the name of a file of a log: its offset, zero-padded.
func fileName(dir string, offset kafka.Offset, suffix string) string {
	digits := make([]byte, offsetDigits)
	for i := range digits {
		digits[offsetDigits-1-i] = byte('0' + offset%10)
		offset /= 10
	}
	return dir + "/" + string(digits) + suffix
}

// cleanedName is the name of a file of a segment that is to come in place of others:
// the number, of the swap, tells it from what an earlier one has left behind.
func cleanedName(name string, swap int64) string {
	return fmt.Sprintf("%s.%d%s", name, swap, cleanedSuffix)
}

// parseName reads the last part of what fileName wrote.
func parseName(name, suffix string) (kafka.Offset, bool) {
	digits, ok := strings.CutSuffix(name, suffix)
	if !ok || len(digits) != offsetDigits {
		return 0, false
	}
	offset, err := strconv.ParseInt(digits, 10, 64)
	return kafka.Offset(offset), err == nil && offset >= 0
}

// DirName is the name of a partition's directory.
func DirName(topic string, partition kafka.Partition) string {
	return topic + "-" + strconv.Itoa(int(partition))
}

// extendedDirName is the name of a partition's directory with something behind it. The topic's name
// is cut where that needs the room.
func extendedDirName(topic string, partition kafka.Partition, extension string) string {
	suffix := fmt.Sprintf("-%d%s", partition, extension)
	return topic[:min(len(topic), env.NameBytesMax-len(suffix))] + suffix
}

// parseDirName reads what DirName wrote. A topic's name may have dashes in it.
func parseDirName(name string) (topic string, partition kafka.Partition, ok bool) {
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

// IsDirName reports whether a name has the form of a partition's directory.
func IsDirName(name string) bool {
	_, _, ok := parseDirName(name)
	return ok
}
