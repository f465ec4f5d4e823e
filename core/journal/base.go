package journal

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"iter"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
)

// Run identifies one run of a node: the period from one startup recovery to the next.
type Run struct {
	// Number rises by one with each run.
	Number uint64
	// Salt is a secret that seeds the run's frame checksums; see frame.go.
	Salt uint64
}

const (
	baseName    = directory + "/base"
	baseNewName = directory + "/base.new"
	// baseCopyName is the second copy of the base file; see scrub.go.
	baseCopyName = directory + "/base.copy"
	// baseMagic is the first field of the base file.
	baseMagic = 0x6c6e726a_65736162
	// baseHeaderSize is the size of the base file's header. See doc.go for the layout.
	baseHeaderSize = 64
	// baseServed is the flag for Summary.Served. Earlier releases write zero and ignore it.
	baseServed = 1
	// baseReadBytes is the size of each read of the base file. The file's size is unlimited, because a
	// node with very many producers writes a large one and must still be able to restart.
	baseReadBytes = 64 << 20
)

// Begin starts a new run. It writes states, one State per log, to the base file, which makes all
// older journal files obsolete. Call it once at startup, after recovery has made the data in those
// journal files durable in the logs' own files.
//
// It removes the files of shards that no longer exist. previous is the result of Visit, and salt is
// a random number.
func Begin(
	t *task.Task, disk env.Disk, previous Summary, salt uint64, shards int, states iter.Seq[Entry],
) (Run, error) {
	run := Run{Number: previous.Run.Number + 1, Salt: salt}
	base := encodeBase(run, shards, previous.Served, states)
	if err := begin(t, disk, shards, base); err != nil {
		return Run{}, fmt.Errorf("begin run %d: %w", run.Number, err)
	}
	return run, nil
}

func begin(t *task.Task, disk env.Disk, shards int, base []byte) error {
	if err := disk.MakeDir(directory); err != nil && !errors.Is(err, env.ErrExist) {
		return err
	}
	if err := disk.SyncDir(t, ""); err != nil {
		return err
	}
	if err := removeIfExists(disk, baseCopyName); err != nil {
		return err
	}
	if err := env.ReplaceFile(t, disk, baseName, baseNewName, base); err != nil {
		return err
	}
	if err := disk.SyncDir(t, directory); err != nil {
		return err
	}
	if err := removeIfExists(disk, statesName); err != nil {
		return err // the new base file supersedes the States saved by a clean shutdown
	}
	return removeOtherShards(disk, shards)
}

func removeOtherShards(disk env.Disk, shards int) error {
	entries, err := disk.List(directory)
	if err != nil {
		return err
	}
	for _, entry := range entries {
		shard, n, ok := parseFileName(entry.Name)
		if ok && int(shard) >= shards {
			if err := disk.Remove(fileName(shard, n)); err != nil {
				return err
			}
		}
	}
	return nil
}

func encodeBase(run Run, shards int, served bool, states iter.Seq[Entry]) []byte {
	bytes := make([]byte, baseHeaderSize)
	count := uint32(0)
	for e := range states {
		start := len(bytes)
		bytes = append(bytes, make([]byte, entryHeaderSize)...)
		putEntryHeader(bytes[start:], &e)
		bytes = append(bytes, e.Data...)
		count++
	}
	header := bytes[:baseHeaderSize]
	binary.LittleEndian.PutUint64(header[0:], baseMagic)
	binary.LittleEndian.PutUint64(header[8:], run.Number)
	binary.LittleEndian.PutUint64(header[16:], run.Salt)
	binary.LittleEndian.PutUint64(header[24:], uint64(len(bytes)-baseHeaderSize))
	binary.LittleEndian.PutUint32(header[32:], uint32(shards))
	binary.LittleEndian.PutUint32(header[36:], count)
	if served {
		header[40] = baseServed
	}
	binary.LittleEndian.PutUint32(header[60:], baseChecksum(bytes))
	return bytes
}

// baseChecksum returns the CRC of a base file, excluding the CRC field.
func baseChecksum(bytes []byte) uint32 {
	table := castagnoli()
	return crc32.Update(crc32.Update(0, table, bytes[:60]), table, bytes[baseHeaderSize:])
}

// base is a decoded base file.
type base struct {
	run     Run
	mark    string
	shards  int
	served  bool
	entries []byte
	count   uint32
	// bytes is the whole file.
	bytes []byte
}

// readBase reads a base file. It returns the zero value if the file does not exist.
func readBase(t *task.Task, disk env.Disk, name string) (base, error) {
	file, err := disk.Open(name)
	if errors.Is(err, env.ErrNotExist) {
		return base{}, nil
	}
	if err != nil {
		return base{}, err
	}
	defer func() { _ = file.Close() }() // read-only
	size := file.Size()
	if size < baseHeaderSize {
		return base{}, fmt.Errorf("%w: %s has only %d bytes", ErrCorrupt, name, size)
	}
	bytes := make([]byte, size)
	for at := int64(0); at < size; at += baseReadBytes {
		// A short read leaves zeros, which fail the checksum.
		piece := bytes[at:min(at+baseReadBytes, size)]
		if _, err := file.ReadAt(t, piece, kafka.Position(at)); err != nil {
			return base{}, err
		}
	}
	if binary.LittleEndian.Uint64(bytes) != baseMagic ||
		binary.LittleEndian.Uint64(bytes[24:]) != uint64(size-baseHeaderSize) ||
		binary.LittleEndian.Uint32(bytes[60:]) != baseChecksum(bytes) {
		return base{}, fmt.Errorf("%w: checksum mismatch in %s", ErrCorrupt, name)
	}
	run := Run{Number: binary.LittleEndian.Uint64(bytes[8:]),
		Salt: binary.LittleEndian.Uint64(bytes[16:])}
	return base{
		run: run, mark: markOf(run, bytes),
		shards:  int(binary.LittleEndian.Uint32(bytes[32:])),
		served:  bytes[40]&baseServed != 0,
		count:   binary.LittleEndian.Uint32(bytes[36:]),
		entries: bytes[baseHeaderSize:], bytes: bytes,
	}, nil
}
