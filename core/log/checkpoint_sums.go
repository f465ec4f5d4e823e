package log

import (
	"errors"
	"fmt"
	"strings"

	"odradek/core/env"
	"odradek/internal/base/textsum"
)

// Kafka's checkpoint files have no room for a checksum, so the clean shutdown marker holds theirs.
// Whichever broker starts removes the marker before it changes them.

// checkpointSums are the checksums of the files in checkpointNames.
type checkpointSums [3]uint32

const checkpointSumsFormat = `"odradekCheckpoints":"%08x-%08x-%08x"`

func checkpointNames() [3]string { return [...]string{recoveryName, startName, cleanedToName} }

func (s checkpointSums) String() string {
	return fmt.Sprintf(checkpointSumsFormat, s[0], s[1], s[2])
}

// correctCheckpoints corrects a flipped bit in the checkpoints of a clean shutdown marker. It
// leaves larger changes alone, because operators edit these files.
func (r *recovery) correctCheckpoints(marker string) error {
	var sums checkpointSums
	key, _, _ := strings.Cut(checkpointSumsFormat, ":")
	_, rest, _ := strings.Cut(marker, key)
	if n, _ := fmt.Sscanf(key+rest, checkpointSumsFormat, &sums[0], &sums[1], &sums[2]); n < 3 {
		return nil
	}
	for i, name := range checkpointNames() {
		text, err := readWhole(r.task, r.disk, name, textBytesMax)
		if err == nil && textsum.Correct(text, sums[i]) {
			r.found.Corrected = append(r.found.Corrected, name)
			if err = replaceFile(r.task, r.disk, name, text); err == nil {
				err = r.disk.SyncDir(r.task, "")
			}
		}
		if err != nil && !errors.Is(err, env.ErrNotExist) {
			return err
		}
	}
	return nil
}
