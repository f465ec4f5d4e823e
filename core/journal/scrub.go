package journal

import (
	"errors"
	"fmt"
	"hash/crc32"
	"slices"

	"odradek/core/env"
	"odradek/core/internal/fileio"
	"odradek/core/kafka"
	"odradek/core/task"
)

// The journal is replayed only after a crash, and a corrupt frame would then prevent startup. The
// scrub finds such frames while the node runs and its logs still have all the data. A corrupt file
// needs no repair: the logs that depend on it are checkpointed, and the file is released early.

// Scrub verifies the frames that replay would need, and returns the names of corrupt or missing
// files. Those files are released in the background. pace is called with the size of each read; it
// may wait, and ends the scrub by returning false.
func (j *Journal) Scrub(t *task.Task, pace func(bytes int64) bool) (corrupt []string, err error) {
	for _, f := range j.filesInUse() {
		if j.failed != nil || j.closed {
			break
		}
		generation := f.generation
		if generation > 0 && generation <= j.corruptUpTo {
			continue // it is being released
		}
		err := j.verify(t, f, pace)
		if !errors.Is(err, ErrCorrupt) && err != nil {
			return corrupt, err
		}
		if err != nil && f.generation == generation && j.abandon(f) {
			corrupt = append(corrupt, f.name)
		}
	}
	return corrupt, nil
}

// verify checks that a file exists and has the frames that were committed to it.
func (j *Journal) verify(t *task.Task, f *journalFile, pace func(bytes int64) bool) error {
	// reopen by name: a read through f.file would succeed even if the file was deleted
	file, err := j.disk.Open(f.name)
	if errors.Is(err, env.ErrNotExist) {
		f.lost = true
		return ErrCorrupt
	} else if err != nil {
		return err
	}
	defer func() { _ = file.Close() }() // read-only
	if f.lost = file.Size() != f.size; f.lost {
		return ErrCorrupt
	}
	generation, end := f.generation, f.position
	var buffer, rest []byte
	var h frameHeader
	var sum uint32
	unchecked := 0 // the rest of the current frame's payload
	for at := int64(0); at < end; at += env.BlockSize {
		if len(rest) == 0 {
			size := min(replayBytes, end-at)
			buffer = slices.Grow(buffer[:0], int(size))[:size]
			if _, err := file.ReadAt(t, buffer, kafka.Position(at)); err != nil {
				return fmt.Errorf("read %s at %d: %w", f.name, at, err)
			}
			if rest = buffer; !pace(size) || f.generation != generation || j.closed {
				return nil
			}
		}
		block := rest[:env.BlockSize]
		rest = rest[env.BlockSize:]
		if unchecked == 0 {
			var ok bool
			h, ok = parseFrameHeader(block, j.options.Run.Salt)
			if !ok || h.run != j.options.Run.Number || h.generation != generation || h.size() > end-at {
				return ErrCorrupt
			}
			block = block[frameHeaderSize:]
			unchecked = int(h.length)
			sum = 0
		}
		block = block[:min(len(block), unchecked)]
		sum = crc32.Update(sum, j.table, block)
		unchecked -= len(block)
		if unchecked == 0 && sum != h.payloadCRC {
			return ErrCorrupt
		}
	}
	return nil
}

// abandon stops relying on a corrupt file. It reports false if the file was released meanwhile.
func (j *Journal) abandon(f *journalFile) bool {
	switch at := slices.Index(j.ready, f); {
	case j.failed != nil || j.closed:
		return false
	case f == j.current || slices.Contains(j.used, f):
		j.corruptUpTo = max(j.corruptUpTo, f.generation)
	case at > 0 || at == 0 && j.stagedBytes == 0:
		j.ready = slices.Delete(j.ready, at, at+1)
		if err := j.remove(f); err != nil {
			j.Fail(err)
		}
	case at < 0:
		return false
	} // No case matches the first ready file if a commit may have chosen it. use marks it corrupt.
	j.janitor.Broadcast()
	return true
}

// mustLeaveCurrent reports whether the current file is corrupt and no roll is scheduled yet.
func (j *Journal) mustLeaveCurrent() bool {
	return j.current.generation <= j.corruptUpTo && len(j.used) == 0 && !j.rollNext
}

// The base file is written once per run and cannot be rebuilt from memory. The scrub therefore
// keeps a second copy, and restores either file from the other. Replay uses the copy if the base is
// lost.

// ScrubBase verifies the run's base file and its copy, and writes the copy if there is none yet. It
// returns the number of bytes read and the name of the repaired file, if any, or ErrCorrupt if both
// are lost. Call it for only one journal of a log directory.
func (j *Journal) ScrubBase(t *task.Task) (read int64, repaired string, err error) {
	var intact *base
	var lost []string
	for _, name := range []string{baseName, baseCopyName} {
		found, err := readBase(t, j.disk, name)
		if err != nil && !errors.Is(err, ErrCorrupt) {
			return read, "", err
		}
		if found.run == j.options.Run {
			read += baseHeaderSize + found.length
			intact = &found
		} else {
			lost = append(lost, name)
		}
	}
	switch {
	case j.failed != nil || j.closed || len(lost) == 0:
		return read, "", nil
	case intact == nil:
		return read, "", fmt.Errorf("%w: %s is corrupt or missing, and has no intact copy", ErrCorrupt,
			baseName)
	case lost[0] == baseName || j.hasBaseCopy:
		repaired = lost[0]
	}
	if lost[0] == baseCopyName && j.disk.Full() {
		return read, "", nil
	}
	j.writesBase = true
	defer func() {
		j.writesBase = false
		j.files.Broadcast()
	}()
	var unreadable error
	err = fileio.ReplaceChunked(t, j.disk, lost[0], baseNewName, func(w *fileio.ChunkWriter) error {
		w.Append(intact.header())
		unreadable = intact.reread(t, j.disk, w.Append)
		return unreadable
	})
	if unreadable != nil {
		return read, "", unreadable
	}
	if err == nil {
		err = j.disk.SyncDir(t, directory)
	}
	if errors.Is(err, env.ErrIO) {
		j.Fail(err)
	}
	if err != nil {
		return read, "", fmt.Errorf("write %s: %w", lost[0], err)
	}
	j.hasBaseCopy = true
	return read, repaired, nil
}

// findBase reads the base file. If the previous run crashed and its base file is missing or
// corrupt, findBase reads that run's copy of the file instead.
func (p *Past) findBase(t *task.Task) (err error) {
	p.base, err = readBase(t, p.disk, baseName)
	if p.note == nil || p.base.run.Number > 0 || err != nil && !errors.Is(err, ErrCorrupt) {
		return err
	}
	if second, _ := readBase(t, p.disk, baseCopyName); second.run.Number == p.note.run {
		p.base, err = second, nil
	}
	return err
}
