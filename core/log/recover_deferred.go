package log

import (
	"errors"
	"fmt"

	"odradek/core/env"
	"odradek/core/internal/fileio"
	"odradek/core/journal"
	"odradek/core/log/internal/filename"
	"odradek/core/log/internal/textfile"
)

// A deferred log's directory is not synced when it is created (see deferred.go), so a crash can
// leave any part of it, or none. Recovery creates the missing files, and then replays the journal
// as for any other log.

// unhide turns a disguised State entry back into journal.State, and returns any other entry
// unchanged. A clean shutdown of releases 0.3 to 0.6 stores the State of a log without a directory
// with the kind journal.Nothing.
func unhide(e journal.Entry) journal.Entry {
	if e.Kind == journal.Nothing && len(e.Data) > 0 {
		e.Kind = journal.State
	}
	return e
}

func (r *RecoveredLog) isDeferred() bool { return r.state.Deferred && !r.deleted }

// restoreDeferred prepares the deferred logs for replay. One that was never written needs no I/O.
func (r *recovery) restoreDeferred() error {
	for id, l := range r.logs.Entries() {
		if !l.isDeferred() {
			continue
		}
		exists := l.Dir != ""
		if !exists {
			l.Topic, l.Dir = l.state.Topic, DirName(l.state.Topic, id.Partition)
		}
		if l.absent = !exists && !l.pending(); l.absent {
			continue
		}
		if err := r.restoreDirectory(l, exists); err != nil {
			return fmt.Errorf("restore %s from the journal: %w", l.Dir, err)
		}
		r.found.Restored++
	}
	return nil
}

func (r *recovery) restoreDirectory(l *RecoveredLog, exists bool) error {
	if !exists {
		if err := r.disk.MakeDir(l.Dir); errors.Is(err, env.ErrExist) {
			return fmt.Errorf("%w; it belongs to another topic, so move it away", err)
		} else if err != nil {
			return err
		}
	}
	// Rewrite even an intact file: after a failed sync it may exist only in the page cache.
	if err := textfile.WriteMetadata(r.disk, l.Dir, l.Partition.Topic); err != nil {
		return err
	}
	file, err := fileio.OpenOrCreate(r.disk, filename.Of(l.Dir, 0, filename.LogSuffix))
	if err == nil {
		err = file.Close()
	}
	if err != nil {
		return err
	}
	l.listing = nil
	return nil
}
