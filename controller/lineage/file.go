package lineage

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
	"odradek/core/task"
)

// FileName is the file in the metadata directory that stores the latest durable Lineage.
const FileName = "odradek.quorum-history"

const fileBytesMax = 8 << 10

// ErrCorrupt means that an encoded Lineage is invalid.
var ErrCorrupt = errors.New("invalid content or checksum")

// encoded is the JSON form of a Lineage.
type encoded struct {
	Offset    kafka.Offset      `json:"offset"`
	Epoch     kafka.LeaderEpoch `json:"epoch"`
	Timestamp kafka.Timestamp   `json:"timestamp"`
	IDs       []string          `json:"ids"`
	Nodes     []kafka.BrokerID  `json:"nodes"`
}

// Encode returns the content of the file, which peers also exchange: a line of JSON and a line with
// its checksum.
func (l Lineage) Encode() []byte {
	e := encoded{l.Last.LastOffset, l.Last.LeaderEpoch, l.Last.Timestamp, nil, l.Nodes}
	for _, id := range l.IDs {
		e.IDs = append(e.IDs, kafka.TopicID(id).String())
	}
	text, _ := json.Marshal(e) // numbers and strings cannot fail
	return withChecksum(text)
}

func withChecksum(line []byte) []byte {
	return fmt.Appendf(nil, "%s\ncrc=%08x\n", line, crc32.ChecksumIEEE(line))
}

// Decode is the inverse of Encode. The only error is ErrCorrupt.
func Decode(text []byte) (Lineage, error) {
	var e encoded
	line, _, _ := bytes.Cut(text, []byte("\n"))
	if !bytes.Equal(withChecksum(line), text) || json.Unmarshal(line, &e) != nil {
		return Lineage{}, ErrCorrupt
	}
	l := Lineage{Nodes: e.Nodes,
		Last: image.Provenance{LastOffset: e.Offset, LeaderEpoch: e.Epoch, Timestamp: e.Timestamp}}
	for _, name := range e.IDs {
		id, err := kafka.ParseTopicID(name)
		if err != nil {
			return Lineage{}, ErrCorrupt
		}
		l.IDs = append(l.IDs, record.UUID(id))
	}
	return l, nil
}

// Load reads the file. The error wraps env.ErrNotExist, ErrCorrupt or an I/O error.
func Load(t *task.Task, disk env.Disk) (Lineage, error) {
	file, err := disk.Open(FileName)
	if err != nil {
		return Lineage{}, err
	}
	defer file.Close()
	text := make([]byte, min(file.Size(), fileBytesMax))
	n, err := file.ReadAt(t, text, 0)
	if err != nil {
		return Lineage{}, err
	}
	return Decode(text[:n])
}

// Save replaces the file durably.
func (l Lineage) Save(t *task.Task, disk env.Disk) error {
	err := env.ReplaceFile(t, disk, FileName, FileName+".new", l.Encode())
	if err == nil {
		err = disk.SyncDir(t, "")
	}
	if err != nil {
		return fmt.Errorf("write %s: %w", FileName, err)
	}
	return nil
}
