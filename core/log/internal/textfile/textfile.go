package textfile

import (
	"errors"
	"fmt"
	"strconv"
	"strings"

	"odradek/core/env"
	"odradek/core/internal/fileio"
	"odradek/core/task"
)

// textBytesMax is enough for a checkpoint of a million partitions.
const textBytesMax = 64 << 20

// ErrTextFile means that a checkpoint file or partition.metadata is malformed.
var ErrTextFile = errors.New("malformed file")

// Read returns the contents of a text file.
func Read(t *task.Task, disk env.Disk, name string) ([]byte, error) {
	return fileio.ReadAll(t, disk, name, textBytesMax)
}

// IsMissingOrMalformed reports whether an error means that a text file is missing or malformed.
func IsMissingOrMalformed(err error) bool {
	return errors.Is(err, env.ErrNotExist) || errors.Is(err, ErrTextFile)
}

// CheckpointHeader returns the first two lines of a checkpoint: the version and the entry count.
func CheckpointHeader(entries int) []byte { return fmt.Appendf(nil, "0\n%d\n", entries) }

// CheckpointLines returns the entry lines of a version 0 checkpoint. An empty file has none,
// because Kafka creates its checkpoints empty.
func CheckpointLines(text string) ([]string, error) {
	if text == "" {
		return nil, nil
	}
	lines := strings.Split(strings.TrimSuffix(text, "\n"), "\n")
	if len(lines) < 2 || lines[0] != "0" {
		return nil, fmt.Errorf("%w: the first line of a checkpoint must be the version, 0", ErrTextFile)
	}
	if n, err := strconv.Atoi(lines[1]); err != nil || n != len(lines)-2 {
		return nil, fmt.Errorf("%w: found %d entries, but the count on line 2 is %s",
			ErrTextFile, len(lines)-2, lines[1])
	}
	return lines[2:], nil
}
