package serve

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

// startsName is Kafka's file of a log directory that says from which offset on each log has
// records, when the ones before were deleted and are still in its files:
//
//	0              version
//	2              lines
//	orders 0 4711  topic, partition, offset
//	orders 1 12
const startsName = "log-start-offset-checkpoint"

// takeLinkedStarts copies what the log directories of linked partitions say in startsName. Whoever
// had several of them under Apache Kafka links their partitions into one: deleted records would be
// back without it. The directory is locked, and no node runs on it yet.
func takeLinkedStarts(dir string) error {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return err
	}
	elsewhere := map[string]map[string]int64{} // by directory
	var own map[string]int64
	changed := false
	for _, e := range entries {
		if e.Type()&fs.ModeSymlink == 0 {
			continue
		}
		target, err := filepath.EvalSymlinks(filepath.Join(dir, e.Name()))
		if err != nil {
			continue // the node says what is missing
		}
		home := filepath.Dir(target)
		if elsewhere[home] == nil {
			if elsewhere[home], err = readStarts(home); err != nil {
				return err
			}
		}
		if own == nil {
			if own, err = readStarts(dir); err != nil {
				return err
			}
		}
		if start := elsewhere[home][e.Name()]; start > own[e.Name()] {
			own[e.Name()], changed = start, true
		}
	}
	if !changed {
		return nil
	}
	return writeStarts(dir, own)
}

// readStarts reads the file of a directory, by partition. One that is missing or empty says
// nothing.
func readStarts(dir string) (map[string]int64, error) {
	starts := map[string]int64{}
	text, err := os.ReadFile(filepath.Join(dir, startsName))
	if errors.Is(err, fs.ErrNotExist) || len(text) == 0 && err == nil {
		return starts, nil
	}
	if err != nil {
		return nil, err
	}
	lines := strings.Split(strings.TrimSuffix(string(text), "\n"), "\n")
	if lines[0] != "0" || len(lines) < 2 || lines[1] != strconv.Itoa(len(lines)-2) {
		return nil, fmt.Errorf("%s in %s is malformed", startsName, dir)
	}
	for _, line := range lines[2:] {
		var topic string
		var partition int32
		var offset int64
		if _, err := fmt.Sscanf(line, "%s %d %d", &topic, &partition, &offset); err != nil {
			return nil, fmt.Errorf("%s in %s: %q: %w", startsName, dir, line, err)
		}
		starts[fmt.Sprintf("%s-%d", topic, partition)] = offset
	}
	return starts, nil
}

// writeStarts replaces the file of a directory in one step.
func writeStarts(dir string, starts map[string]int64) error {
	text := fmt.Sprintf("0\n%d\n", len(starts))
	for _, name := range slices.Sorted(maps.Keys(starts)) {
		end := strings.LastIndexByte(name, '-')
		text += fmt.Sprintf("%s %s %d\n", name[:end], name[end+1:], starts[name])
	}
	path := filepath.Join(dir, startsName)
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
