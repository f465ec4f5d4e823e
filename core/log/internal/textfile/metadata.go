package textfile

import (
	"bytes"
	"errors"
	"fmt"
	"strings"

	"odradek/core/env"
	"odradek/core/internal/fileio"
	"odradek/core/kafka"
	"odradek/core/log/internal/filename"
	"odradek/core/task"
)

// EncodeMetadata returns the text of partition.metadata.
func EncodeMetadata(id kafka.TopicID) []byte {
	return fmt.Appendf(nil, "version: 0\ntopic_id: %s\n", id)
}

// WriteMetadata creates or overwrites partition.metadata, without syncing it.
func WriteMetadata(disk env.Disk, dir string, id kafka.TopicID) error {
	file, err := fileio.OpenOrCreate(disk, dir+"/"+filename.PartitionMetadata)
	if err != nil {
		return err
	}
	text := EncodeMetadata(id)
	if err = file.WriteAt(text, 0); err == nil && file.Size() > int64(len(text)) {
		err = file.Truncate(int64(len(text)))
	}
	return errors.Join(err, file.Close())
}

// ReadMetadata returns the topic ID of a partition's directory.
func ReadMetadata(t *task.Task, disk env.Disk, dir string) (kafka.TopicID, error) {
	text, err := Read(t, disk, dir+"/"+filename.PartitionMetadata)
	if err != nil {
		return kafka.TopicID{}, err
	}
	return ParseMetadata(dir, text)
}

// ParseMetadata returns the topic ID in the text of partition.metadata. dir is used in errors.
func ParseMetadata(dir string, text []byte) (kafka.TopicID, error) {
	lines := strings.Split(strings.TrimSpace(string(text)), "\n")
	if len(lines) != 2 || strings.TrimSpace(lines[0]) != "version: 0" {
		return kafka.TopicID{}, fmt.Errorf("%s/%s: %w", dir, filename.PartitionMetadata, ErrTextFile)
	}
	value, ok := strings.CutPrefix(lines[1], "topic_id:")
	id, err := kafka.ParseTopicID(strings.TrimSpace(value))
	if !ok || err != nil || id.IsZero() {
		return kafka.TopicID{}, fmt.Errorf("%s/%s: %w: missing or invalid topic ID", dir,
			filename.PartitionMetadata, ErrTextFile)
	}
	return id, nil
}

// corruptBytesMax is the maximum number of bytes in which a value may differ from the expected one
// and still count as a corrupt copy of it.
const corruptBytesMax = 2

// Resembles reports whether two values of equal length differ in at most corruptBytesMax bytes.
func Resembles(a, b []byte) bool {
	differing := 0
	for i := range a {
		if a[i] != b[i] {
			differing++
		}
	}
	return differing <= corruptBytesMax
}

// SalvageTopicID extracts the topic ID from a partition.metadata with a few corrupt bytes. If the
// corrupt bytes are within the ID, the result differs slightly from the true ID, so compare it with
// Resembles.
func SalvageTopicID(text []byte) (id kafka.TopicID, ok bool) {
	const idLength = 22
	// Kafka writes no final newline, so accept both lengths
	blank := bytes.TrimSuffix(EncodeMetadata(id), []byte("\n"))
	if len(text) != len(blank) && len(text) != len(blank)+1 {
		return id, false
	}
	text = text[:len(blank)]
	encoded := bytes.Clone(text[len(text)-idLength:])
	for i, c := range encoded {
		letter := c|0x20 >= 'a' && c|0x20 <= 'z'
		if !letter && (c < '0' || c > '9') && c != '-' && c != '_' {
			encoded[i] = 'A'
		}
	}
	id, err := kafka.ParseTopicID(string(encoded))
	return id, err == nil && !id.IsZero() && Resembles(text, EncodeMetadata(id))
}
