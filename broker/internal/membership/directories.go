package membership

import (
	"cmp"
	"errors"
	"fmt"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/metadata/config"
	"odradek/core/metadata/record"
	"odradek/core/task"
	"odradek/replica/storage"
)

// Identify reads the meta.properties of all directories and checks that they belong to one node. It
// formats a new metadata directory, and returns that directory's identity.
func (m *Member) Identify(t *task.Task, clusterID string, store *storage.Store) (MetaProperties,
	error) {
	others, err := m.readDataDirs(t, store)
	if err != nil {
		return MetaProperties{}, err
	}
	props, err := m.readMetaProperties(t, store.Metadata)
	if errors.Is(err, env.ErrNotExist) {
		props, err = m.formatMetadataDir(t, clusterID, store, others)
	} else if err == nil && props.dataOnly {
		err = requireMetadataLog(m.World.Disk)
	}
	if err != nil {
		return props, store.Metadata.Describe(err)
	}
	m.identity, store.Metadata.ID = props, record.UUID(props.DirectoryID)
	err = checkSameNode(formattedDir{store.Metadata.Path, props}, others)
	if err == nil {
		err = m.checkRecordedPeers(props.member)
	}
	if err == nil {
		err = m.failUnmounted(t, store)
	}
	if err == nil && props.formattedByKafka() {
		err = log.AdoptFormatted(t, m.World.Disk)
	}
	return props, err
}

// requireMetadataLog rejects a data directory that has become the first entry of log.dirs. It would
// otherwise be mistaken for a newly formatted node and start a second metadata log.
func requireMetadataLog(disk env.Disk) error {
	_, err := disk.List(log.DirName(kafka.MetadataTopic, 0))
	if errors.Is(err, env.ErrNotExist) {
		return fmt.Errorf("%w: it belongs to a directory without the metadata log; %s",
			ErrMetaProperties, storage.MetadataDirRemedy)
	}
	return err
}

// formattedDir is a directory that has a meta.properties.
type formattedDir struct {
	path string
	MetaProperties
}

// readDataDirs identifies the formatted directories other than the metadata directory.
func (m *Member) readDataDirs(t *task.Task, store *storage.Store) (all []formattedDir, _ error) {
	for _, d := range store.Dirs {
		if d == store.Metadata || d.Failed() != nil {
			continue
		}
		props, err := m.readMetaProperties(t, d)
		formatted := err == nil
		if formatted || errors.Is(err, env.ErrNotExist) {
			err = checkDataDir(d, formatted)
		}
		if err == nil && formatted {
			one := formattedDir{d.Path, props}
			if err := checkSameNode(one, all); err != nil {
				return nil, err
			}
			d.ID, all = record.UUID(props.DirectoryID), append(all, one)
		}
		if err = d.Tolerate(err); err != nil {
			return nil, err
		}
	}
	return all, nil
}

// checkDataDir rejects a metadata log outside the metadata directory, and partitions of unknown
// origin.
func checkDataDir(d *storage.Dir, formatted bool) error {
	entries, err := d.Disk.List("")
	for _, entry := range entries {
		switch {
		case entry.Name == log.DirName(kafka.MetadataTopic, 0):
			return fmt.Errorf("%w: the directory has a metadata log, but is not the metadata directory; "+
				"set %s=%s", ErrMetaProperties, config.MetadataLogDir, d.Path)
		case !formatted && entry.Dir && log.IsDirName(entry.Name):
			return fmt.Errorf("%w: it is missing, but the directory has partitions, such as %s; restore "+
				"the file or empty the directory", ErrMetaProperties, entry.Name)
		}
	}
	return err
}

// checkSameNode requires one cluster ID and distinct directory IDs. Source: Kafka,
// MetaPropertiesEnsemble.
func checkSameNode(d formattedDir, others []formattedDir) error {
	for _, other := range others {
		switch {
		case other.ClusterID != d.ClusterID:
			return fmt.Errorf("%w: %s belongs to cluster %s, and %s to cluster %s; mount the right disk, "+
				"or remove the wrong one from log.dirs", ErrMetaProperties, d.path, d.ClusterID, other.path,
				other.ClusterID)
		case other.DirectoryID == d.DirectoryID:
			return fmt.Errorf("%w: %s and %s both have directory.id=%s; empty the copy, or remove it from "+
				"log.dirs", ErrMetaProperties, d.path, other.path, d.DirectoryID)
		}
	}
	return nil
}

// formatMetadataDir creates the identity of a new node, or of one that has lost its metadata
// directory and can fetch the metadata from other voters.
func (m *Member) formatMetadataDir(t *task.Task, clusterID string, store *storage.Store,
	others []formattedDir) (props MetaProperties, err error) {
	if err := checkUnused(m.World.Disk); err != nil {
		return props, err
	}
	if len(others) > 0 {
		clusterID = others[0].ClusterID
	}
	id, member, err := m.chooseCluster(t, clusterID)
	switch {
	case err != nil || len(others) == 0:
	case len(member.peers) == 0:
		err = fmt.Errorf("%w: it is missing, but %s is in use and no other node has the metadata; "+
			"mount the disk with the metadata log, or correct %s", ErrMetaProperties, others[0].path,
			config.MetadataLogDir)
	case id != clusterID:
		err = fmt.Errorf("%w: %s belongs to cluster %s, but the node is joining cluster %s; empty the "+
			"directory, or correct the settings", ErrMetaProperties, others[0].path, clusterID, id)
	default:
		err = store.MarkInventoryLost(t)
	}
	if err != nil {
		return props, err
	}
	ids := m.World.Random.Fork("cluster and directory ids")
	id = cmp.Or(id, randomID(ids).String())
	props = newMetaProperties(id, unusedID(ids, store), m.Node.NodeID)
	props.member = member
	return props, writeMetaProperties(t, m.metaFile(store.Metadata), props.text+member.String())
}

// FormatNewDirs writes meta.properties to the directories that Identify has found empty and
// online, and records their paths.
func (m *Member) FormatNewDirs(t *task.Task, store *storage.Store) error {
	// A killed process may have left a meta.properties that is not durable. What this process writes
	// to the other directories must not outlast it.
	for _, d := range store.All {
		if len(store.All) == 1 || !d.ID.IsAssigned() || d.Failed() != nil {
			continue
		}
		if err := d.Tolerate(d.Disk.SyncDir(t, "")); err != nil {
			return err
		}
	}
	for _, d := range store.Dirs {
		if d == store.Metadata || d.ID.IsAssigned() || d.Failed() != nil {
			continue
		}
		id := unusedID(m.World.Random.Fork("directory id of "+d.Path), store)
		props := newMetaProperties(m.identity.ClusterID, id, m.Node.NodeID)
		props.text += dataOnlyProperty + "=true\n"
		if err := d.Tolerate(writeMetaProperties(t, m.metaFile(d), props.text)); err != nil {
			return err
		}
		if d.Failed() == nil {
			d.ID = record.UUID(id)
			m.World.Log.Info("formatted an empty log directory", "directory", d.Path, "directory_id", id)
		}
	}
	return m.recordDataPaths(t, store)
}

func unusedID(random env.Random, store *storage.Store) kafka.TopicID {
	for {
		id := randomID(random)
		if uuid := record.UUID(id); uuid != store.Metadata.ID && store.DirByID(uuid) == nil {
			return id
		}
	}
}
