package journal

import (
	"encoding/binary"
	"errors"
	"fmt"
	"iter"

	"odradek/core/env"
	"odradek/core/task"
)

// A node that is stopped in good order leaves no journals: the logs' own files hold
// everything, and Apache Kafka takes no directory that it cannot place. It leaves the last
// State of each log, in the format of a run's base, so that the next start need not read the
// logs. Kafka does not look at the file, so it does not say whether it still fits: its mark
// does, which the caller keeps where Kafka would remove it.
const (
	statesName    = "odradek.log-states"
	statesNewName = statesName + ".new"
)

// WriteStates makes durable what a run leaves of each log, and returns the mark of that. All
// logs and journals of the run were closed.
func WriteStates(t *task.Task, disk env.Disk, run Run, states iter.Seq[Entry]) (
	mark string, err error) {
	bytes := encodeBase(run, 0, false, states)
	err = env.ReplaceFile(t, disk, statesName, statesNewName, bytes)
	if err == nil {
		err = disk.SyncDir(t, "")
	}
	if err != nil {
		return "", fmt.Errorf("write %s: %w", statesName, err)
	}
	return markOf(run, bytes), nil
}

// markOf names a run and what it has left.
func markOf(run Run, bytes []byte) string {
	return fmt.Sprintf("%d-%08x", run.Number, binary.LittleEndian.Uint32(bytes[60:]))
}

// NeedNoMore takes the note away and then the journals: everything that they hold is
// durable in the files of the logs. A crash between the two leaves journals that the
// states of their run stand for.
func NeedNoMore(t *task.Task, disk env.Disk) error {
	err := removeIfThere(disk, noteName)
	if err == nil {
		err = disk.SyncDir(t, "")
	}
	if err == nil {
		err = removeJournals(disk)
	}
	if err == nil {
		err = disk.SyncDir(t, "")
	}
	if err != nil {
		return fmt.Errorf("remove the journals: %w", err)
	}
	return nil
}

// removeJournals removes the directory, and the base first: without it, nothing in the
// other files can be taken for a journal.
func removeJournals(disk env.Disk) error {
	if err := removeIfThere(disk, baseName); err != nil {
		return err
	}
	entries, err := disk.List(directory)
	if errors.Is(err, env.ErrNotExist) {
		return nil
	}
	for _, entry := range entries {
		if err == nil {
			err = disk.Remove(directory + "/" + entry.Name)
		}
	}
	if err != nil {
		return err
	}
	return disk.Remove(directory)
}

func removeIfThere(disk env.Disk, name string) error {
	if err := disk.Remove(name); err != nil && !errors.Is(err, env.ErrNotExist) {
		return err
	}
	return nil
}

// findStates takes what a stopped run has left for the base, unless a later run has begun
// or the note says that one has not ended. A file that is damaged is passed over: the logs'
// own files say the same, and only take longer to read.
func (p *Past) findStates(t *task.Task) error {
	if p.note != nil {
		return nil
	}
	left, err := readBase(t, p.disk, statesName)
	if errors.Is(err, ErrCorrupt) || err == nil && left.run.Number == 0 {
		return nil
	}
	if err == nil && left.run.Number >= p.base.run.Number {
		p.base, p.left = left, true
	}
	return err
}

// Mark is what WriteStates has returned, if the Past is that of a run which was stopped
// and left no journals; else it is empty. Call Forget unless the mark is where it was kept.
func (p *Past) Mark() string {
	if !p.left {
		return ""
	}
	return p.base.mark
}

// Name is where what the Past knows is kept, within the log directory.
func (p *Past) Name() string {
	if p.left {
		return statesName
	}
	return directory
}

// Forget forgets what a stopped run has left of the logs: something else has written to
// them since.
func (p *Past) Forget() { p.base.entries, p.base.count = nil, 0 }
