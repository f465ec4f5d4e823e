package textfile

import (
	"fmt"
	"strings"

	"odradek/core/base/textsum"
	"odradek/core/env"
	"odradek/core/internal/fileio"
	"odradek/core/kafka"
	"odradek/core/log/internal/filename"
	"odradek/core/task"
)

// Kafka's checkpoint format has no field for a checksum, so the clean shutdown marker holds the
// checksums. They cannot become stale: both Kafka and Odradek remove the marker at startup, before
// they change a checkpoint.

// CheckpointSums are the checksums of the files in CheckpointNames.
type CheckpointSums [3]uint32

const checkpointSumsFormat = `"odradekCheckpoints":"%08x-%08x-%08x"`

// CheckpointNames returns the file names of the recovery point, log start offset and cleaner
// checkpoints, in that order.
func CheckpointNames() [3]string {
	return [...]string{filename.RecoveryPoints, filename.LogStartOffsets, filename.CleanerOffsets}
}

// String returns the checksums as a JSON field of the clean shutdown marker.
func (s CheckpointSums) String() string {
	return fmt.Sprintf(checkpointSumsFormat, s[0], s[1], s[2])
}

// ParseCheckpointSums returns the checksums in a clean shutdown marker, if it has them.
func ParseCheckpointSums(marker string) (sums CheckpointSums, ok bool) {
	key, _, _ := strings.Cut(checkpointSumsFormat, ":")
	_, rest, _ := strings.Cut(marker, key)
	n, _ := fmt.Sscanf(key+rest, checkpointSumsFormat, &sums[0], &sums[1], &sums[2])
	return sums, n == len(sums)
}

// cleanShutdownFormat is the text of the clean shutdown marker, which lets Kafka skip log recovery.
// Odradek adds fields that Kafka ignores: an identifier of the log States saved at this shutdown,
// and checksums.
const cleanShutdownFormat = `{"version":0,"brokerEpoch":%d,"odradekStates":"%s",%s,` +
	`"odradekChecksum":"` + textsum.Placeholder + `"}`

// WriteCleanShutdown durably writes the clean shutdown marker. mark identifies the saved States.
func WriteCleanShutdown(
	t *task.Task, disk env.Disk, brokerEpoch kafka.BrokerEpoch, mark string, sums CheckpointSums,
) error {
	text := textsum.Seal(fmt.Appendf(nil, cleanShutdownFormat, brokerEpoch, mark, sums))
	err := fileio.Replace(t, disk, filename.CleanShutdown, text)
	if err == nil {
		err = disk.SyncDir(t, "")
	}
	return err
}

// CleanShutdownEpoch returns the broker epoch in a clean shutdown marker, or -1.
func CleanShutdownEpoch(text string) kafka.BrokerEpoch {
	epoch := kafka.BrokerEpoch(-1)
	_, digits, found := strings.Cut(text, `"brokerEpoch":`)
	if _, err := fmt.Sscanf(digits, "%d", &epoch); !found || err != nil {
		return -1
	}
	return epoch
}

// IsKafkaCleanShutdown reports whether text looks like a marker of Apache Kafka, whose older
// releases leave the file empty.
func IsKafkaCleanShutdown(text string) bool {
	var version, epoch int64
	_, err := fmt.Sscanf(text, `{"version":%d,"brokerEpoch":%d}`, &version, &epoch)
	return text == "" || err == nil
}
