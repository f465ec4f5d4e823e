package node

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
)

// checkpointName is Kafka's file of log start offsets. Records before a log start offset count as
// deleted, even if they are still in a segment:
//
//	0              version
//	2              lines
//	orders 0 4711  topic, partition, offset
//	orders 1 12
const checkpointName = "log-start-offset-checkpoint"

// importLinkedStartOffsets copies the log start offsets of symlinked partitions from their original
// log directories into the checkpoint of dir. Users who had several log.dirs under Apache Kafka may
// link all partitions into one directory; without these offsets, deleted records would reappear.
// The caller must hold the lock on dir, and the broker must not have started.
func importLinkedStartOffsets(dir string) error {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return err
	}
	linked := map[string]map[string]int64{} // start offsets by original directory, then partition
	var own map[string]int64
	changed := false
	for _, e := range entries {
		if e.Type()&fs.ModeSymlink == 0 {
			continue
		}
		target, err := filepath.EvalSymlinks(filepath.Join(dir, e.Name()))
		if err != nil {
			continue // the broker reports the missing partition
		}
		origin := filepath.Dir(target)
		if linked[origin] == nil {
			if linked[origin], err = readCheckpoint(origin); err != nil {
				return err
			}
		}
		if own == nil {
			if own, err = readCheckpoint(dir); err != nil {
				return err
			}
		}
		if start := linked[origin][e.Name()]; start > own[e.Name()] {
			own[e.Name()], changed = start, true
		}
	}
	if !changed {
		return nil
	}
	return writeCheckpoint(dir, own)
}

// readCheckpoint returns log start offsets by partition. The file may be missing or empty.
func readCheckpoint(dir string) (map[string]int64, error) {
	starts := map[string]int64{}
	text, err := os.ReadFile(filepath.Join(dir, checkpointName))
	if errors.Is(err, fs.ErrNotExist) || len(text) == 0 && err == nil {
		return starts, nil
	}
	if err != nil {
		return nil, err
	}
	lines := strings.Split(strings.TrimSuffix(string(text), "\n"), "\n")
	if lines[0] != "0" || len(lines) < 2 || lines[1] != strconv.Itoa(len(lines)-2) {
		return nil, fmt.Errorf("%s in %s is malformed", checkpointName, dir)
	}
	for _, line := range lines[2:] {
		var topic string
		var partition int32
		var offset int64
		if _, err := fmt.Sscanf(line, "%s %d %d", &topic, &partition, &offset); err != nil {
			return nil, fmt.Errorf("%s in %s: %q: %w", checkpointName, dir, line, err)
		}
		starts[fmt.Sprintf("%s-%d", topic, partition)] = offset
	}
	return starts, nil
}

// writeCheckpoint replaces the file atomically.
func writeCheckpoint(dir string, starts map[string]int64) error {
	text := fmt.Sprintf("0\n%d\n", len(starts))
	for _, name := range slices.Sorted(maps.Keys(starts)) {
		end := strings.LastIndexByte(name, '-')
		text += fmt.Sprintf("%s %s %d\n", name[:end], name[end+1:], starts[name])
	}
	path := filepath.Join(dir, checkpointName)
	file, err := os.Create(path + ".tmp")
	if err != nil {
		return err
	}
	_, err = file.WriteString(text)
	if err = errors.Join(err, file.Sync(), file.Close()); err != nil {
		return err
	}
	return os.Rename(path+".tmp", path)
}
