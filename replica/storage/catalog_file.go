package storage

import (
	"errors"
	"fmt"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/nodefile"
	"odradek/core/task"
)

const (
	// CatalogFileName is the name of the catalogue in the metadata directory.
	CatalogFileName = "odradek.replicas"
	// catalogSlackSlots is the usual slack of loadCatalogFile.
	catalogSlackSlots = 1024
	// catalogBytesMax is enough for eight million replicas.
	catalogBytesMax = 1 << 30
)

// catalogFile is the catalogue and its file. One shard uses it. Changes take effect in memory at
// once, and reach the disk in order.
type catalogFile struct {
	catalogContents
	disk   env.Disk
	random env.Random
	slack  int

	salt uint64
	// slots is the durable length of the file, or 0 if the file must be replaced.
	slots int
	// pending are the changes that are not durable.
	pending []slot
	// committed counts the durable changes, and due those that Commit must make durable.
	committed, due int
	// sealUnsynced is set if the seal was written after the last sync.
	sealUnsynced bool

	lock task.Lock
}

// loadCatalogFile reads the catalogue, and writes nothing. A corrupt or absent one is marked as
// outdated. slack bounds both the changes that wait in memory, and the slots by which the file may
// exceed twice its minimum size.
func loadCatalogFile(
	t *task.Task, disk env.Disk, random env.Random, slack int,
) (*catalogFile, catalogStatus, error) {
	data, err := nodefile.Read(t, disk, CatalogFileName, catalogBytesMax)
	if err != nil && !errors.Is(err, env.ErrNotExist) {
		return nil, catalogCorrupt, err
	}
	found, status := decodeCatalog(data)
	if status == catalogCorrupt {
		found.node.Outdated = true
	}
	if err != nil {
		status = catalogAbsent
	}
	// The first commit replaces the file, because what was read may be only in the page cache.
	return &catalogFile{catalogContents: found, disk: disk, random: random, slack: slack}, status, nil
}

// SetNode changes the facts about the node.
func (f *catalogFile) SetNode(n catalogNode) {
	if n != f.node {
		f.node = n
		f.stage(encodeNode(n), true)
	}
}

// RaiseFirstWrites sets the count of first writes, unless that would lower it.
func (f *catalogFile) RaiseFirstWrites(count uint64) {
	if count > f.firstWrites {
		f.firstWrites = count
		f.stage(encodeFirstWrites(count), true)
	}
}

// SetStamp changes the stamp of a directory.
func (f *catalogFile) SetStamp(s catalogStamp) {
	if s != f.Stamp(s.Dir) {
		f.putStamp(s)
		f.stage(encodeStamp(s), true)
	}
}

// Set changes a replica's entry, or removes it if e is zero.
func (f *catalogFile) Set(id kafka.TopicPartition, e catalogEntry) {
	if old := f.Entry(id); e != old {
		f.putReplica(catalogReplica{id, e})
		hasRecords := old.History != noRecords || e.History != noRecords
		f.stage(encodeReplica(catalogReplica{id, e}), hasRecords || e.Target != old.Target)
	}
}

func (f *catalogFile) stage(s slot, urgent bool) {
	f.pending = append(f.pending, s)
	if count := f.committed + len(f.pending); urgent || count-f.due >= f.slack {
		f.due = count
	}
}

// Commit makes the earlier changes durable. Concurrent calls share a sync. Except for moves,
// changes of replicas without records may wait for a later commit, because losing them is harmless.
// After env.ErrNoSpace the call may be retried.
func (f *catalogFile) Commit(t *task.Task) error {
	due := f.due
	if f.committed >= due {
		return nil
	}
	f.lock.Acquire(t, "the replica catalogue")
	defer f.lock.Release()
	if f.committed >= due { // an earlier holder of the lock has written the changes
		return nil
	}
	return f.write(t)
}

// Sync makes all changes and the seal durable.
func (f *catalogFile) Sync(t *task.Task) error {
	f.lock.Acquire(t, "the replica catalogue")
	defer f.lock.Release()
	if len(f.pending) == 0 && !f.sealUnsynced {
		return nil
	}
	return f.replace(t)
}

// Scrub verifies the file, and replaces it if it is corrupt, outdated or missing.
func (f *catalogFile) Scrub(t *task.Task) (corrupt bool, err error) {
	f.lock.Acquire(t, "the replica catalogue")
	defer f.lock.Release()
	data, err := nodefile.Read(t, f.disk, CatalogFileName, int64(f.slots*slotBytes))
	if err != nil && !nodefile.IsLost(err) {
		return false, err
	}
	corrupt = len(data) < f.slots*slotBytes
	for number := 0; number < f.slots && !corrupt; number++ {
		_, status := readSlot(data, f.salt, number)
		corrupt = status != catalogIntact
		t.Pace(1)
	}
	if corrupt {
		f.slots = 0
	}
	if f.slots == 0 {
		return corrupt, f.replace(t)
	}
	return false, nil
}

// write makes the pending changes durable.
func (f *catalogFile) write(t *task.Task) error {
	oversized := f.slots+len(f.pending) > 2*f.liveSlots()+f.slack
	if f.slots == 0 || (oversized && !f.disk.Full()) {
		err := f.replace(t)
		if f.slots == 0 || !errors.Is(err, env.ErrNoSpace) {
			return err
		}
	}
	file, err := f.disk.Open(CatalogFileName)
	if errors.Is(err, env.ErrNotExist) {
		return f.replace(t)
	}
	if err == nil {
		err = errors.Join(f.appendTo(t, file), file.Close())
	}
	if err != nil {
		return fmt.Errorf("append to %s: %w", CatalogFileName, err)
	}
	return nil
}

func (f *catalogFile) appendTo(t *task.Task, file env.File) error {
	changes := len(f.pending)
	data := make([]byte, 0, changes*slotBytes)
	for i, s := range f.pending {
		data = appendSlot(data, s, f.salt, f.slots+i)
	}
	if err := file.WriteAt(data, kafka.Position(f.slots*slotBytes)); err != nil {
		return err
	}
	if err := file.Sync(t); err != nil {
		f.slots = 0 // a failed sync must not be retried
		return err
	}
	f.sealUnsynced = true
	seal := appendSlot(nil, encodeSeal(f.slots+changes), f.salt, sealSlot)
	if err := file.WriteAt(seal, sealSlot*slotBytes); err != nil {
		return err
	}
	f.slots += changes
	f.markCommitted(changes)
	return nil
}

// replace writes a new file without obsolete slots.
func (f *catalogFile) replace(t *task.Task) error {
	changes := len(f.pending)
	salt := f.random.Uint64()
	data := f.encode(salt)
	if err := env.ReplaceFile(t, f.disk, CatalogFileName, CatalogFileName+".new", data); err != nil {
		return fmt.Errorf("replace %s: %w", CatalogFileName, err)
	}
	if err := f.disk.SyncDir(t, ""); err != nil {
		f.slots = 0
		return fmt.Errorf("replace %s: %w", CatalogFileName, err)
	}
	f.salt = salt
	f.slots = len(data) / slotBytes
	f.sealUnsynced = false
	f.markCommitted(changes)
	return nil
}

func (f *catalogFile) markCommitted(changes int) {
	f.committed += changes
	f.due = max(f.due, f.committed)
	f.pending = append([]slot(nil), f.pending[changes:]...)
}
