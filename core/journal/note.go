package journal

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/internal/base/textsum"
)

// The note says that the journals of a run are needed: they hold what nothing else
// does. A directory without journals is what Apache Kafka leaves, and a legitimate
// start; one with a note has lost something. Kafka does not look at the file.
const (
	noteName    = "odradek.journal-needed"
	noteNewName = noteName + ".new"
	// noteBytesMax bounds what is read of it: a line.
	noteBytesMax = 4096
	noteFormat   = "run=%d shards=%d\n"
	// noteBegun follows if each journal had an entry. Older versions did not wait for that.
	noteBegun = "begun=true\n"
	// noteUnserved follows while the node has not served yet.
	noteUnserved = "served=false\n"
)

// Note is what is told of a run whose journals are needed.
type Note struct {
	Run    Run
	Shards int
	// Begun: each shard's journal has an entry that is durable. One without any has lost a file.
	Begun bool
	// Serves: the node has come to serve.
	Serves bool
}

// ErrMissing: a journal that was needed is not there any more.
var ErrMissing = errors.New("missing journal")

// Need makes it durable that the journals of a run are needed from now on. All of
// them have been opened, and nothing was acknowledged yet. It may be called again, when the
// node comes to serve.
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

// note is a note that was found.
type note struct {
	run      uint64
	shards   int
	begun    bool
	unserved bool
}

// readNote reads the note, nil when there is none. One that can't be read still says that
// there was a run.
func readNote(t *task.Task, disk env.Disk) (*note, error) {
	file, err := disk.Open(noteName)
	if errors.Is(err, env.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	defer func() { _ = file.Close() }() // it was only read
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
	what := ""
	switch {
	case p.base.run.Number == 0:
		what = "does not exist"
	case p.base.run.Number < n.run:
		what = fmt.Sprintf("belongs to run %d", p.base.run.Number)
	case p.base.run.Number == n.run:
		if shard, missing := p.shardWithout(n); missing {
			what = fmt.Sprintf("is missing a file of shard %d", shard)
		}
	}
	if what == "" {
		return nil // or a later run has begun, from all that was there, and written no note yet
	}
	return fmt.Errorf("%w: run %d did not shut down cleanly, so the directory %s may hold the only"+
		" copy of acknowledged records, but it %s; restore it or, to accept the loss of those records,"+
		" remove the file %s", ErrMissing, n.run, directory, what, noteName)
}

// shardWithout finds a shard that has no file or, where each journal had an entry, none with one:
// the files that are left are those that were made ready.
func (p *Past) shardWithout(n *note) (shard int, missing bool) {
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
