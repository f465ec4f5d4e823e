package journal

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"odradek/core/base/textsum"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
)

// The note file records that a run's journals are needed, because they may hold the only copy of
// some data. If there is no note, a missing journal is normal, for example in a directory last used
// by Apache Kafka. If there is a note, a missing journal means data loss. Kafka ignores the note
// file.
const (
	noteName    = "odradek.journal-needed"
	noteNewName = noteName + ".new"
	// noteBytesMax limits how much of the note is read.
	noteBytesMax = 4096
	noteFormat   = "run=%d shards=%d\n"
	// noteBegun is a line of the note that is present if every shard's journal has a durable entry. If
	// the line is absent, an empty journal is not an error.
	noteBegun = "begun=true\n"
	// noteUnserved is a line of the note that is present until the node starts serving.
	noteUnserved = "served=false\n"
)

// Note describes a run whose journals are needed.
type Note struct {
	Run    Run
	Shards int
	// Begun is set if every shard's journal has a durable entry. An empty journal then means that a
	// file was lost.
	Begun bool
	// Serves is set once the node has started serving.
	Serves bool
}

// ErrMissing means that a needed journal does not exist.
var ErrMissing = errors.New("missing journal")

// Need durably records that a run's journals are needed. Call it after opening all of them and
// before acknowledging anything. It may be called again when the node starts serving.
func Need(t *task.Task, disk env.Disk, n Note) error {
	text := fmt.Appendf(nil, noteFormat, n.Run.Number, n.Shards)
	text = append(text, textsum.Placeholder+"\n"...)
	if n.Begun {
		text = append(text, noteBegun...)
	}
	if !n.Serves {
		text = append(text, noteUnserved...)
	}
	err := env.ReplaceFile(t, disk, noteName, noteNewName, textsum.Seal(text))
	if err == nil {
		err = disk.SyncDir(t, "")
	}
	if err != nil {
		return fmt.Errorf("write %s: %w", noteName, err)
	}
	return nil
}

// note is a parsed note file.
type note struct {
	run      uint64
	shards   int
	begun    bool
	unserved bool
}

// readNote reads the note, or returns nil if there is none. A corrupt note still proves that there
// was a run, so it is treated as a note for run 1.
func readNote(t *task.Task, disk env.Disk) (*note, error) {
	file, err := disk.Open(noteName)
	if errors.Is(err, env.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	defer func() { _ = file.Close() }() // read-only
	text := make([]byte, min(file.Size(), noteBytesMax))
	length, err := file.ReadAt(t, text, kafka.Position(0))
	if err != nil {
		return nil, err
	}
	text, status := textsum.Verify(text[:length])
	n := &note{begun: strings.Contains(string(text), noteBegun),
		unserved: strings.HasSuffix(string(text), noteUnserved)}
	_, err = fmt.Sscanf(string(text), noteFormat, &n.run, &n.shards)
	if err != nil || status == textsum.Mismatch {
		return &note{run: 1}, nil
	}
	return n, nil
}

// checkNote compares the note with the journals that were found.
func (p *Past) checkNote() error {
	n := p.note
	if n == nil {
		return nil
	}
	problem := ""
	switch {
	case p.base.run.Number == 0:
		problem = "does not exist"
	case p.base.run.Number < n.run:
		problem = fmt.Sprintf("belongs to run %d", p.base.run.Number)
	case p.base.run.Number == n.run:
		if shard, missing := p.shardWithoutFiles(n); missing {
			problem = fmt.Sprintf("is missing a file of shard %d", shard)
		}
	}
	if problem == "" {
		// the journal is of the note's run, or of a later run that has not written its note yet
		return nil
	}
	return fmt.Errorf("%w: run %d did not shut down cleanly, so the directory %s may hold the only"+
		" copy of acknowledged records, but it %s; restore it or, to accept the loss of those records,"+
		" remove the file %s", ErrMissing, n.run, directory, problem, noteName)
}

// shardWithoutFiles finds a shard that has no files. If n.begun is set, only files with entries
// count, because the others are just preallocated spares.
func (p *Past) shardWithoutFiles(n *note) (shard int, missing bool) {
	for shard := range n.shards {
		has := func(f *oldFile) bool {
			return int(f.shard) == shard && (f.generation > 0 || !n.begun)
		}
		if !slices.ContainsFunc(p.files, has) {
			return shard, true
		}
	}
	return 0, false
}
