package storage

import (
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"odradek/core/kafka"
	"odradek/core/log"
)

// checkComplete reports records that are missing from a partition directory. Call it after reading
// the segments. It needs the checkpoint files of the parent log directory.
func (d *dump) checkComplete(dir string, files []string) {
	path, err := filepath.Abs(dir)
	if err != nil {
		return
	}
	parent, name := filepath.Split(path)
	marker, err := os.ReadFile(parent + ".kafka_cleanshutdown")
	evidence := log.Listing{Segments: d.segments, Clean: err == nil, Marker: string(marker),
		RecoveryPoint: int64(d.checkpointed(parent+"recovery-point-offset-checkpoint", name)),
		Start:         int64(d.checkpointed(parent+"log-start-offset-checkpoint", name)),
		Epochs: func() string {
			text, _ := os.ReadFile(filepath.Join(dir, "leader-epoch-checkpoint"))
			return string(text)
		}}
	for _, file := range files {
		evidence.Files = append(evidence.Files, filepath.Base(file))
	}
	if err := evidence.CheckStart(); err != nil {
		d.file = dir
		d.problem(noPosition, "%v; a node starts this log at offset %d", err, d.segments[0].Base)
	}
	if err := evidence.Check(); err != nil {
		d.file = dir
		d.problem(noPosition, "%v", err)
	}
}

// checkpointed returns a partition's offset from a checkpoint file. It returns NoOffset if the file
// is unreadable or does not have exactly one entry for the partition.
func (d *dump) checkpointed(path, dir string) kafka.Offset {
	offsets, ok := d.checkpoints[path]
	if !ok {
		offsets = map[string][]kafka.Offset{}
		d.checkpoints[path] = offsets
		text, _ := os.ReadFile(path)
		for line := range strings.Lines(string(text)) {
			if words := strings.Fields(line); len(words) == 3 && numeric(words[1:]...) {
				offset, _ := strconv.ParseInt(words[2], 10, 64)
				name := words[0] + "-" + words[1]
				offsets[name] = append(offsets[name], kafka.Offset(offset))
			}
		}
	}
	if len(offsets[dir]) != 1 {
		return kafka.NoOffset
	}
	return offsets[dir][0]
}
