package storage

import (
	"errors"

	"odradek/core/base/textsum"
	"odradek/core/env"
	"odradek/core/journal"
	"odradek/core/nodefile"
	"odradek/core/task"
)

// Names that package journal gives to its files.
const (
	journalDirName  = "journal"
	journalNoteName = "odradek.journal-needed"
)

// nodeFiles lists the files outside the logs that the scrub verifies, called guarded files. Only
// shard 0 uses it.
type nodeFiles struct {
	all []guardedFile
	// outdated is set if startup has read a file without a matching checksum.
	outdated bool
	repaired int64
}

type guardedFile struct {
	dir  *Dir
	name string
	// scrub verifies the file, and rewrites it if necessary.
	scrub func(*task.Task) (corrupt bool, err error)
}

// Guard registers a file of the directory with the background scrub. The scrub argument has the
// contract of nodefile.File.Scrub.
func (d *Dir) Guard(name string, scrub func(*task.Task) (corrupt bool, err error)) {
	d.store.files.all = append(d.store.files.all, guardedFile{d, name, scrub})
}

// NodeFile returns a file that the scrub verifies. suffix is as in nodefile.New.
func (d *Dir) NodeFile(name, suffix string) *nodefile.File {
	f := nodefile.New(d.Disk, name, suffix)
	d.Guard(name, f.Scrub)
	return f
}

// NoteChecksum logs a warning if a file read at startup does not match its checksum. When the node
// starts serving, it rewrites such files and files without a checksum.
func (d *Dir) NoteChecksum(name string, found []byte) {
	s := d.store
	_, status := textsum.Verify(found)
	s.files.outdated = s.files.outdated || status != textsum.Intact
	switch status {
	case textsum.Corrected:
		s.World.Log.Warn("corrected a flipped bit", "file", d.PathOf(name),
			"remedy", "check the disk; to edit the file, delete its checksum as well")
	case textsum.Mismatch:
		s.World.Log.Warn("a file does not match its checksum", "file", d.PathOf(name),
			"remedy", "unless it was edited, check the disk and compare the file with a backup")
	}
}

// RewriteOutdatedFiles starts ScrubFiles if startup found a missing or mismatched checksum.
func (s *Store) RewriteOutdatedFiles() {
	if s.files.outdated {
		s.World.Loop.Spawn("rewrite node files", s.ScrubFiles)
	}
}

// ScrubFiles verifies the guarded files and restores them from memory.
func (s *Store) ScrubFiles(t *task.Task) {
	for _, f := range s.files.all {
		// Setup makes a shutdown wait for the check. Otherwise the check could rewrite the file
		// odradek.journal-needed after the shutdown has removed it.
		_ = s.Setup(func() error { // fails only if the node is stopping
			f.check(t)
			return nil
		})
	}
}

func (f guardedFile) check(t *task.Task) {
	d, s := f.dir, f.dir.store
	if d.failed != nil {
		return
	}
	// Skip a directory that was emptied while the node ran. With these files restored, it would look
	// like the original directory despite the lost logs.
	if entries, _ := d.Disk.List(journalDirName); len(entries) == 0 {
		return
	}
	switch corrupt, err := f.scrub(t); {
	case errors.Is(err, env.ErrIO):
		d.Fail(err)
	case err != nil:
		s.World.Log.Warn("cannot verify or rewrite a file", "file", d.PathOf(f.name), "error", err,
			"remedy", "remove the cause; the next scrub pass retries")
	case corrupt:
		s.files.repaired++
		s.World.Log.Warn("repaired a corrupt or missing file", "file", d.PathOf(f.name),
			"remedy", "check the disk")
	}
}

// RepairedFiles returns the number of guarded files that were restored.
func (s *Store) RepairedFiles() int64 { return s.files.repaired }

// guardJournalNote registers a serving node's odradek.journal-needed file with the scrub.
func (d *Dir) guardJournalNote() {
	d.Guard(journalNoteName, func(t *task.Task) (bool, error) {
		text, err := nodefile.Read(t, d.Disk, journalNoteName, env.BlockSize)
		if _, status := textsum.Verify(text); status == textsum.Intact ||
			err != nil && !nodefile.IsLost(err) {
			return false, err
		}
		return true, journal.Need(t, d.Disk,
			journal.Note{Run: d.run, Shards: d.journalCount(), Begun: true, Serves: true})
	})
}
