package journal

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"iter"
	"slices"

	"odradek/core/env"
	"odradek/core/internal/fileio"
	"odradek/core/task"
)

// Run identifies one run of a node: the period from one startup recovery to the next.
type Run struct {
	// Number rises with each run.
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
)

// Begin starts a new run. It writes states, one State per log, to the base file, which makes all
// older journal files obsolete. Call it once at startup, after recovery has made the data in those
// journal files durable in the logs' own files.
//
// It removes the files of shards that no longer exist. previous is the result of Visit, and salt is
// a random number. The caller must sync the log directory before it calls Need.
func Begin(
	t *task.Task, disk env.Disk, previous Summary, salt uint64, shards int, states iter.Seq[Entry],
) (Run, error) {
	run := Run{Number: previous.NextNumber(), Salt: salt}
	header := base{run: run, shards: shards, served: previous.Served}
	if err := begin(t, disk, &header, states); err != nil {
		return Run{}, fmt.Errorf("begin run %d: %w", run.Number, err)
	}
	return run, nil
}

func begin(t *task.Task, disk env.Disk, b *base, states iter.Seq[Entry]) error {
	if err := disk.MakeDir(directory); err != nil && !errors.Is(err, env.ErrExist) {
		return err
	}
	if err := disk.SyncDir(t, ""); err != nil {
		return err
	}
	if err := removeIfExists(disk, baseCopyName); err != nil {
		return err
	}
	if err := b.write(t, disk, baseName, baseNewName, states); err != nil {
		return err
	}
	if err := disk.SyncDir(t, directory); err != nil {
		return err
	}
	if err := removeIfExists(disk, statesName); err != nil {
		return err // the new base file supersedes the States saved by a clean shutdown
	}
	return removeOtherShards(disk, b.shards)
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

// base describes a base file. Its size is unlimited, so it is never held in memory as a whole.
type base struct {
	name   string
	run    Run
	shards int
	served bool
	// count and length are the number and the total size of the entries.
	count  uint32
	length int64
	sum    uint32
}

// mark identifies the file by its run number and checksum.
func (b *base) mark() string { return fmt.Sprintf("%d-%08x", b.run.Number, b.sum) }

// write atomically replaces a file with the States, and completes b.
func (b *base) write(
	t *task.Task, disk env.Disk, name, temporary string, states iter.Seq[Entry],
) error {
	return fileio.ReplaceChunked(t, disk, name, temporary, func(w *fileio.ChunkWriter) error {
		var entriesSum uint32
		add := func(piece []byte) {
			entriesSum = crc32.Update(entriesSum, castagnoli(), piece)
			b.length += int64(len(piece))
			w.Append(piece)
		}
		w.Append(make([]byte, baseHeaderSize))
		entryHeader := make([]byte, entryHeaderSize)
		for e := range states {
			putEntryHeader(entryHeader, &e)
			add(entryHeader)
			add(e.Data)
			for _, piece := range e.Pieces {
				add(piece)
			}
			b.count++
		}
		b.sum = joinChecksums(b.headerSum(), entriesSum, b.length)
		w.SetHeader(b.header())
		return nil
	})
}

func (b *base) header() []byte {
	header := make([]byte, baseHeaderSize)
	binary.LittleEndian.PutUint64(header[0:], baseMagic)
	binary.LittleEndian.PutUint64(header[8:], b.run.Number)
	binary.LittleEndian.PutUint64(header[16:], b.run.Salt)
	binary.LittleEndian.PutUint64(header[24:], uint64(b.length))
	binary.LittleEndian.PutUint32(header[32:], uint32(b.shards))
	binary.LittleEndian.PutUint32(header[36:], b.count)
	if b.served {
		header[40] = baseServed
	}
	binary.LittleEndian.PutUint32(header[60:], b.sum)
	return header
}

func (b *base) headerSum() uint32 { return crc32.Checksum(b.header()[:60], castagnoli()) }

// joinChecksums returns the CRC of two concatenated inputs. A CRC is linear, so that is the second
// CRC plus the first one shifted, without the usual inversions, through secondBytes zeros.
func joinChecksums(first, second uint32, secondBytes int64) uint32 {
	zeros := make([]byte, env.BlockSize)
	shifted := ^first
	for left := secondBytes; left > 0; left -= env.BlockSize {
		shifted = crc32.Update(shifted, castagnoli(), zeros[:min(left, env.BlockSize)])
	}
	return ^shifted ^ second
}

// readBase verifies a base file. It returns the zero value if the file does not exist.
func readBase(t *task.Task, disk env.Disk, name string) (base, error) {
	b, err := scanBase(t, disk, name, func([]byte) {})
	if errors.Is(err, env.ErrNotExist) {
		return base{}, nil
	}
	return b, err
}

// scanBase passes the entries of a base file to visit in chunks, and then verifies the file.
func scanBase(t *task.Task, disk env.Disk, name string, visit func(chunk []byte)) (base, error) {
	file, err := disk.Open(name)
	if err != nil {
		return base{}, err
	}
	defer func() { _ = file.Close() }() // read-only
	size := file.Size()
	if size < baseHeaderSize {
		return base{}, fmt.Errorf("%w: %s has only %d bytes", ErrCorrupt, name, size)
	}
	b := base{name: name, length: size - baseHeaderSize}
	var header []byte
	err = fileio.ReadChunked(t, file, func(chunk []byte) {
		if header == nil {
			header = slices.Clone(chunk[:baseHeaderSize])
			b.sum = crc32.Checksum(header[:60], castagnoli())
			chunk = chunk[baseHeaderSize:]
		}
		b.sum = crc32.Update(b.sum, castagnoli(), chunk)
		visit(chunk)
	})
	if err != nil {
		return base{}, err
	}
	if binary.LittleEndian.Uint64(header) != baseMagic ||
		binary.LittleEndian.Uint64(header[24:]) != uint64(b.length) ||
		binary.LittleEndian.Uint32(header[60:]) != b.sum {
		return base{}, fmt.Errorf("%w: checksum mismatch in %s", ErrCorrupt, name)
	}
	b.run.Number = binary.LittleEndian.Uint64(header[8:])
	b.run.Salt = binary.LittleEndian.Uint64(header[16:])
	b.shards = int(binary.LittleEndian.Uint32(header[32:]))
	b.count = binary.LittleEndian.Uint32(header[36:])
	b.served = header[40]&baseServed != 0
	return b, nil
}

// reread passes the entries of a verified file to visit in chunks. It fails if they have changed.
func (b *base) reread(t *task.Task, disk env.Disk, visit func(chunk []byte)) error {
	again, err := scanBase(t, disk, b.name, visit)
	if err == nil && again != *b {
		return fmt.Errorf("%w: two reads of %s returned different contents", ErrCorrupt, b.name)
	}
	return err
}

// visitBase calls visit for each entry of the base file. It holds one entry in memory at a time.
func (p *Past) visitBase(t *task.Task, visit func(Entry) error) error {
	if p.base.count == 0 {
		return nil
	}
	var failed error
	pending := p.entryBuffer[:0]
	err := p.base.reread(t, p.disk, func(chunk []byte) {
		for len(chunk) > 0 && failed == nil {
			missing := int(min(missingBytes(pending), p.base.length))
			n := min(missing, len(chunk))
			pending = append(slices.Grow(pending, missing), chunk[:n]...)
			chunk = chunk[n:]
			if missingBytes(pending) == 0 {
				failed = visitEntries(pending, 1, 0, 0, visit)
				pending = pending[:0]
			}
		}
	})
	p.entryBuffer = pending
	if len(pending) > 0 {
		failed = fmt.Errorf("%w: the last entry of %s is incomplete", ErrCorrupt, p.base.name)
	}
	return cmp.Or(err, failed)
}

// missingBytes returns the number of bytes that complete an entry's header, or else the entry.
func missingBytes(start []byte) int64 {
	missing := int64(entryHeaderSize - len(start))
	if missing > 0 {
		return missing
	}
	return missing + int64(binary.LittleEndian.Uint32(start[4:]))
}
