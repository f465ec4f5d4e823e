package log

import (
	"errors"
	"slices"
	"strings"

	"odradek/core/env"
	"odradek/core/internal/fileio"
	"odradek/core/kafka"
	"odradek/core/log/internal/filename"
	"odradek/core/log/internal/textfile"
	"odradek/core/task"
)

// FormattedSnapshot is the file that kafka-storage puts in a new metadata log directory.
const FormattedSnapshot = "00000000000000000000-0000000000.checkpoint"

// AdoptFormatted adds partition.metadata to a metadata log directory that has only the bootstrap
// snapshot from kafka-storage, so that Recover finds an empty log there. It does not change any
// other directory.
func AdoptFormatted(t *task.Task, disk env.Disk) error {
	dir := DirName(kafka.MetadataTopic, 0)
	entries, err := disk.List(dir)
	if errors.Is(err, env.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	var names []string
	for _, entry := range entries {
		if !strings.HasSuffix(entry.Name, ".tmp") {
			names = append(names, entry.Name)
		}
	}
	if !slices.Equal(names, []string{FormattedSnapshot}) {
		return nil
	}
	err = fileio.Replace(t, disk, dir+"/"+filename.PartitionMetadata,
		textfile.EncodeMetadata(kafka.MetadataTopicID()))
	if err != nil {
		return err
	}
	return disk.SyncDir(t, dir)
}
