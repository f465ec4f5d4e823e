package storage

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/nodefile"
	"odradek/core/task"
)

// restoreMetadataLogID rewrites the partition.metadata of the metadata log if it is corrupt or
// missing. The topic ID is a constant, and without it recovery would not recognize the log.
func (s *Store) restoreMetadataLogID(t *task.Task) error {
	disk, dir := s.Metadata.Disk, log.DirName(kafka.MetadataTopic, 0)
	name := dir + "/partition.metadata"
	want := fmt.Sprintf("version: 0\ntopic_id: %s", kafka.MetadataTopicID())
	found, err := nodefile.Read(t, disk, name, env.BlockSize)
	if err != nil && !errors.Is(err, env.ErrNotExist) || strings.TrimSpace(string(found)) == want {
		return s.Metadata.Describe(err)
	}
	entries, _ := disk.List(dir) // if listing fails, recovery reports the error later
	if !slices.ContainsFunc(entries, func(e env.Entry) bool {
		return e.Size > 0 &&
			(strings.HasSuffix(e.Name, ".log") || strings.HasSuffix(e.Name, ".checkpoint"))
	}) {
		return nil
	}
	s.files.repaired++
	s.World.Log.Warn("repairing a corrupt or missing file", "file", s.Metadata.PathOf(name),
		"remedy", "check the disk")
	return s.Metadata.Describe(nodefile.New(disk, name, ".tmp").Write(t, []byte(want+"\n")))
}

// ReplaceMetadataLog moves the metadata log aside, unless it is missing, and creates an empty one.
// It returns the new name of the old directory, or "".
func (s *Store) ReplaceMetadataLog(t *task.Task, settings log.Config) (l *log.Log, aside string,
	err error) {
	d, id := s.Metadata, kafka.TopicPartition{Topic: kafka.MetadataTopicID()}
	if known, ok := d.Recovered.Find(id); ok && s.metadataLog == nil {
		s.metadataLog, err = d.openRecovered(t, known, settings)
	}
	if s.metadataLog != nil {
		aside, err = s.metadataLog.SetAside(t)
	}
	if err == nil {
		s.metadataLog, err = log.Create(t, d.Logs, kafka.MetadataTopic, id, settings)
	}
	return s.metadataLog, aside, err
}
