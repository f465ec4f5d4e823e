package membership

import (
	"fmt"
	"hash/crc32"
	"path"
	"slices"

	"odradek/core/env"
	"odradek/core/protocol/dirstate"
	"odradek/core/shard"
	"odradek/core/task"
	"odradek/replica/storage"
)

// The mount point of an unmounted disk looks like a new disk. The meta.properties of the metadata
// directory therefore lists the entries of log.dirs that have had a directory ID. Such an entry is
// formatted again only after `odradek init`.

// pathKey returns a hash of a directory's path, which needs no escaping and has a bounded length.
func pathKey(d *storage.Dir) string {
	return fmt.Sprintf("%08x", crc32.ChecksumIEEE([]byte(path.Clean(d.Path))))
}

// failUnmounted takes the directories offline that may be mount points. It fails if no entry of
// log.dirs would remain.
func (m *Member) failUnmounted(t *task.Task, store *storage.Store) error {
	for _, d := range store.Dirs {
		if d == store.Metadata || d.ID.IsAssigned() || d.Failed() != nil {
			continue
		}
		used, err := m.mayHaveBeenUsed(t, store, d)
		if err != nil {
			return err
		}
		if !used {
			continue
		}
		m.usedPaths = append(m.usedPaths, pathKey(d))
		if err := d.Tolerate(requireInitialized(store, d)); err != nil {
			return err
		}
	}
	return nil
}

func (m *Member) mayHaveBeenUsed(t *task.Task, store *storage.Store, d *storage.Dir) (bool, error) {
	if paths := m.identity.member.dataPaths; len(paths) > 0 {
		return slices.Contains(paths, pathKey(d)), nil
	}
	return store.LacksListedDir(t) // Odradek 0.4 records the IDs, but not their paths
}

// requireInitialized takes an unformatted directory offline, unless it is marked as a new disk.
func requireInitialized(store *storage.Store, d *storage.Dir) error {
	entries, err := d.Disk.List("")
	isMarker := func(e env.Entry) bool { return e.Name == dirstate.InitializedFile }
	if err != nil || slices.ContainsFunc(entries, isMarker) {
		return err
	}
	cause := fmt.Errorf("it is empty, but has been in use: stop the node and mount the disk; only if "+
		"the disk was replaced, run `odradek init %s` as the node's user", d.Path)
	isOtherOnline := func(other *storage.Dir) bool { return other != d && other.Failed() == nil }
	if !slices.ContainsFunc(store.Dirs, isOtherOnline) {
		return fmt.Errorf("%w: %w", shard.ErrLogDirectory, cause)
	}
	d.Fail(cause)
	return nil
}

// recordDataPaths stores which of the current entries of log.dirs have had a directory ID.
func (m *Member) recordDataPaths(t *task.Task, store *storage.Store) error {
	state := m.identity.member
	used := slices.Concat(state.dataPaths, m.usedPaths)
	state.dataPaths = nil
	for _, d := range store.Dirs {
		isFormatted := d.ID.IsAssigned() && d.Failed() == nil
		if d != store.Metadata && (isFormatted || slices.Contains(used, pathKey(d))) {
			state.dataPaths = append(state.dataPaths, pathKey(d))
		}
	}
	slices.Sort(state.dataPaths)
	return m.saveMembership(t, state)
}
