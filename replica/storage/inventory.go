package storage

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"odradek/core/base/textsum"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/metadata/record"
	"odradek/core/nodefile"
	"odradek/core/task"
)

// A node that has had several directories lists them in an inventory file before it opens any
// partition. The inventory shows which directories were removed or have returned. It is next to
// the metadata log, and has one "ID state" line per directory.
const (
	inventoryName = "odradek.log-dirs"
	// inventoryEntriesMax is the inventory length at which retired directories are no longer listed.
	inventoryEntriesMax = 1024
	inventoryBytesMax   = 1 << 20
	// inventoryChecksum is the file's first line, which holds the checksum. It has the form of a
	// retired directory's entry.
	inventoryChecksum = textsum.Placeholder + "AAAAAAA " + dirRetired + "\n"
)

// States of a directory in the inventory.
const (
	// dirPresent means that the last startup recovered the directory.
	dirPresent = "present"
	// dirAbsent means that the directory is missing, and may hold replicas that the metadata does not
	// assign to it.
	dirAbsent = "absent"
	// dirRemoved is like dirAbsent, but the broker has since registered as having lost records.
	dirRemoved = "removed"
	// dirRetired means that the directory is gone and all its replicas are accounted for.
	dirRetired = "retired"
)

type inventoryEntry struct {
	id    record.UUID
	state string
}

// inventory holds the entries read at startup and the current text of the file.
type inventory struct {
	entries []inventoryEntry
	text    string
	file    *nodefile.File
}

func (s *Store) loadInventory(t *task.Task) error {
	found, err := nodefile.Read(t, s.Metadata.Disk, inventoryName, inventoryBytesMax)
	if errors.Is(err, env.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	s.Metadata.NoteChecksum(inventoryName, found)
	text, status := textsum.Verify(found)
	s.inventoryFile().Expect(found, text)
	s.inventory.text, s.inventory.entries = string(text), nil
	if status == textsum.Mismatch || len(text) == 0 {
		// the loop below turns this line into an unknownEntry
		s.inventory.text = "corrupt\n" + s.inventory.text
	}
	for line := range strings.Lines(s.inventory.text) {
		if strings.HasPrefix(line, textsum.Prefix) {
			continue
		}
		name, state, _ := strings.Cut(strings.TrimSpace(line), " ")
		id, err := kafka.ParseTopicID(name)
		entry := inventoryEntry{record.UUID(id), state}
		if err != nil {
			entry = unknownEntry()
		}
		s.inventory.entries = append(s.inventory.entries, entry)
	}
	return nil
}

func (s *Store) inventoryFile() *nodefile.File {
	if s.inventory.file == nil {
		s.inventory.file = s.Metadata.NodeFile(inventoryName, ".new")
	}
	return s.inventory.file
}

// unknownEntry returns a placeholder for any directory that a lost or corrupt inventory may have
// listed.
func unknownEntry() inventoryEntry { return inventoryEntry{state: dirAbsent} }

// MarkInventoryLost records that the inventory is lost, because the metadata directory is new while
// other directories are not.
func (s *Store) MarkInventoryLost(t *task.Task) error {
	return s.writeInventory(t, []inventoryEntry{unknownEntry()})
}

// IsInventoryLost reports whether the inventory was lost or corrupt, and the replicas of the
// directories that it may have listed are not yet accounted for.
func (s *Store) IsInventoryLost() bool {
	return slices.ContainsFunc(s.inventory.entries,
		func(e inventoryEntry) bool { return !e.id.IsAssigned() && e.state != dirRetired })
}

// updateInventory writes the current directories to the inventory. settled means that all replicas
// are accounted for, in which case absent directories are marked as retired.
func (s *Store) updateInventory(t *task.Task, settled bool) error {
	if len(s.All) == 1 && s.inventory.text == "" {
		return nil
	}
	var entries []inventoryEntry
	for _, d := range s.Dirs {
		if d.Recovered != nil && d.failed == nil {
			entries = append(entries, inventoryEntry{d.ID, dirPresent})
		}
	}
	for _, e := range s.inventory.entries {
		switch d := s.DirByID(e.id); {
		case d != nil && d.failed == nil:
		case e.state != dirRetired && !settled && d == nil && s.unreadDir() == nil:
			entries = append(entries, inventoryEntry{e.id, dirRemoved})
		case e.state != dirRetired && (!settled || d != nil):
			entries = append(entries, inventoryEntry{e.id, dirAbsent})
		case len(entries) < inventoryEntriesMax:
			entries = append(entries, inventoryEntry{e.id, dirRetired})
		}
	}
	return s.writeInventory(t, entries)
}

func (s *Store) writeInventory(t *task.Task, entries []inventoryEntry) error {
	text := []byte(inventoryChecksum)
	for _, e := range entries {
		text = fmt.Appendf(text, "%s %s\n", kafka.TopicID(e.id), e.state)
	}
	if text = textsum.Seal(text); string(text) == s.inventory.text {
		return nil
	}
	if err := s.inventoryFile().Write(t, text); err != nil {
		return fmt.Errorf("write %s: %w", inventoryName, err)
	}
	s.inventory.text = string(text)
	return nil
}

// absentDir returns a listed directory that startup has not recovered and that is not retired.
func (s *Store) absentDir() (record.UUID, bool) {
	for _, e := range s.inventory.entries {
		if e.state != dirRetired && !s.isRecovered(e.id) {
			return e.id, true
		}
	}
	return record.UUID{}, false
}

// hasNewRemoval reports whether this is the first startup after a directory was removed.
func (s *Store) hasNewRemoval() bool {
	return s.unreadDir() == nil && slices.ContainsFunc(s.inventory.entries,
		func(e inventoryEntry) bool {
			return e.state != dirRetired && e.state != dirRemoved && !s.isRecovered(e.id)
		})
}

func (s *Store) isRecovered(id record.UUID) bool {
	d := s.DirByID(id)
	return d != nil && d.Recovered != nil
}

// hasReturned reports whether the directory was absent during the node's previous run.
func (d *Dir) hasReturned() bool {
	return slices.ContainsFunc(d.store.inventory.entries,
		func(e inventoryEntry) bool { return e.id == d.ID && e.state != dirPresent })
}

// knowsEveryDir reports whether the inventory is complete: it exists, and Apache Kafka, which does
// not update it, was not the last to use log.dirs. A directory with only the metadata log is not
// checked, because it has no clean shutdown marker to show which program used it last.
func (s *Store) knowsEveryDir() bool {
	return s.inventory.text != "" && !slices.ContainsFunc(s.Dirs,
		func(d *Dir) bool { return d.Recovered != nil && d.Recovered.FromKafka })
}

// hasEveryDir reports whether startup has recovered every directory that the node has ever used.
func (s *Store) hasEveryDir() bool {
	return s.knowsEveryDir() && !slices.ContainsFunc(s.inventory.entries,
		func(e inventoryEntry) bool { return !s.isRecovered(e.id) })
}
