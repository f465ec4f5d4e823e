package file

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"os"
	"path/filepath"
	"syscall"

	"odradek/connect"
)

// The journal has two slots, at these byte offsets, so that one is intact if a write is torn. Each
// slot holds a CRC-32 and a length, then a line of JSON, then the text to append.
const (
	doneSlot    = 0       // the last completed append, without its text
	pendingSlot = 1 << 20 // the append in progress; the file is sparse before it
	headerBytes = 8
)

// entry describes one append: its position in the file, its text and the resulting offsets.
type entry struct {
	Position int64      `json:"position"`
	Offsets  []progress `json:"offsets"`
	// ID distinguishes this journal and its backups from other journals.
	ID string `json:"id,omitempty"`
	// Connector and Deployment own the file.
	Connector  string `json:"connector,omitempty"`
	Deployment string `json:"deployment,omitempty"`
	// File is the state before a pending append, or after a completed one.
	File version `json:"file"`
	// Start is the size that the file had before the sink first appended to it.
	Start int64 `json:"start,omitempty"`
	text  []byte
}

// progress is the next offset of a partition.
type progress struct {
	Topic     string `json:"topic"`
	Partition int32  `json:"partition"`
	Offset    int64  `json:"offset"`
	// Token is the metadata that the group had during the append. byPartition reduces it to the
	// token.
	Token string `json:"token"`
	// Timestamp is that of the record before Offset, in milliseconds, or 0 if it is unknown.
	Timestamp int64 `json:"timestamp,omitempty"`
	// Witness is from extension.WorkerEvidence.
	Witness string `json:"witness,omitempty"`
}

func (p progress) partition() connect.TopicPartition {
	return connect.TopicPartition{Topic: p.Topic, Partition: p.Partition}
}

type journal struct{ file *os.File }

// openJournal opens and locks the journal of the file at path.
// A worker that hangs keeps the lock, so its successor fails until that worker exits.
func openJournal(access connect.Access, path string) (journal, error) {
	file, err := access.OpenFile(journalPath(path), os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return journal{}, fmt.Errorf("%w; the sink needs a writable directory for its journal", err)
	}
	err = syscall.Flock(int(file.Fd()), syscall.LOCK_EX|syscall.LOCK_NB)
	if errors.Is(err, syscall.EWOULDBLOCK) {
		err = fmt.Errorf("another task is writing to %s; give each connector its own file", path)
	}
	if err == nil {
		err = syncDirectory(access, path)
	}
	if err != nil {
		return journal{}, errors.Join(err, file.Close())
	}
	return journal{file}, nil
}

func journalPath(path string) string {
	dir, name := filepath.Split(path)
	return dir + "." + name + ".journal"
}

// isAt reports whether the locked journal is still that of the file at path.
func (j journal) isAt(access connect.Access, path string) bool {
	locked, err := j.file.Stat()
	current, missing := access.Stat(journalPath(path))
	return err == nil && missing == nil && os.SameFile(locked, current)
}

func syncDirectory(access connect.Access, path string) error {
	dir, err := access.OpenFile(filepath.Dir(path), os.O_RDONLY, 0)
	if err != nil {
		return err
	}
	return errors.Join(dir.Sync(), dir.Close())
}

// read returns the entry in a slot, or the zero entry if the slot is empty or torn.
func (j journal) read(slot int64) (e entry, err error) {
	var header [headerBytes]byte
	if _, err := j.file.ReadAt(header[:], slot); err == io.EOF {
		return e, nil
	} else if err != nil {
		return e, err
	}
	length := int64(binary.BigEndian.Uint32(header[4:]))
	body, err := io.ReadAll(io.NewSectionReader(j.file, slot+headerBytes, length))
	if err != nil || len(body) == 0 || crc32.ChecksumIEEE(body) != binary.BigEndian.Uint32(header[:]) {
		return e, err
	}
	body, e.text, _ = bytes.Cut(body, []byte{'\n'})
	err = json.Unmarshal(body, &e)
	return e, err
}

func (j journal) write(slot int64, e entry) error {
	buffer := bytes.NewBuffer(make([]byte, headerBytes))
	if err := json.NewEncoder(buffer).Encode(e); err != nil {
		return err
	}
	head := buffer.Bytes()
	if len(head) > pendingSlot {
		return fmt.Errorf("%d partitions are too many for one file; use several connectors",
			len(e.Offsets))
	}
	sum := crc32.Update(crc32.ChecksumIEEE(head[headerBytes:]), crc32.IEEETable, e.text)
	binary.BigEndian.PutUint32(head, sum)
	binary.BigEndian.PutUint32(head[4:], uint32(len(head)-headerBytes+len(e.text)))
	if _, err := j.file.WriteAt(head, slot); err != nil {
		return err
	}
	if _, err := j.file.WriteAt(e.text, slot+int64(len(head))); err != nil {
		return err
	}
	return j.file.Sync()
}

// finish records that the text of e is durable in the file.
func (j journal) finish(e entry) error {
	e.text = nil
	if err := j.write(doneSlot, e); err != nil {
		return err
	}
	return j.file.Truncate(pendingSlot)
}
