package migrate

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"syscall"

	"odradek/client/admin"
	"odradek/core/base/units"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/node/logdir"
)

const (
	// magicPosition is the position of the format version in a batch, and in an older message set.
	magicPosition = 16
	// accessAll is R_OK|W_OK|X_OK.
	accessAll = 7
	// severalDirsLevel is the metadata.version that introduced directory assignments (KIP-858).
	severalDirsLevel = 17
)

// partitionDir matches the name of a partition directory, except for deleted, stray and future
// replicas.
var partitionDir = regexp.MustCompile(`-\d+$`)

func (c *checker) checkDirectories() {
	if err := logdir.CheckOverlap(c.node); err != nil {
		c.add(statusBlocker, "directories", "%v", err).fix("correct log.dirs and metadata.log.dir")
		return
	}
	owners := map[string]string{} // maps directory.id to the directory's path
	for _, dir := range c.node.Directories() {
		if c.checkIdentity(dir, owners) {
			c.checkContents(dir)
		}
	}
	if c.cluster != nil && len(c.node.LogDirs) > 1 &&
		c.cluster.features[admin.MetadataVersion].Level < severalDirsLevel {
		c.add(statusBlocker, "directories", "several log directories need metadata.version 3.7-IV2").
			fix("`odradek features upgrade metadata.version=3.7`")
	}
	b := c.running()
	if b == nil {
		return
	}
	// Compare partition names instead of paths, because a container can mount the same directories at
	// other paths.
	found := grouped{}
	for _, p := range b.dirs.SortedPartitions() {
		name := fmt.Sprintf("%s-%d", p.Topic, p.Partition)
		present := slices.ContainsFunc(c.node.Directories(), func(dir string) bool {
			_, err := os.Stat(filepath.Join(dir, name))
			return !errors.Is(err, fs.ErrNotExist)
		})
		if p.IsFuture {
			found.add(finding{Status: statusWarning, Summary: "moving between log directories",
				Remedy: "wait for the move to complete"}, name)
		} else if !present {
			found.add(finding{Status: statusBlocker,
				Summary: "stored in " + p.Dir + ", but not found in log.dirs",
				Remedy:  "list all of the running broker's directories in log.dirs"}, name)
		}
	}
	c.addGrouped("directories", "partition", found)
}

// checkIdentity checks meta.properties, and reports whether the directory belongs to the node.
func (c *checker) checkIdentity(dir string, owners map[string]string) bool {
	version, err := logdir.Property(dir, "version")
	property := func(key string) string {
		value, _ := logdir.Property(dir, key) // a read error is already in err
		return value
	}
	id, clusterID := property("directory.id"), property("cluster.id")
	_, invalidID := kafka.ParseTopicID(id)
	block := func(format string, args ...any) *finding {
		return c.add(statusBlocker, "directories", "%s %s", dir, fmt.Sprintf(format, args...))
	}
	switch missing := errors.Is(err, fs.ErrNotExist); {
	case missing && (logdir.HasMetadata(dir) || c.isMember() && dir == c.node.LogDir):
		block("has no meta.properties").
			fix("run the check on the node's machine, or give a new node an unused node.id")
	case missing:
		c.add(statusNote, "directories", "%s is new, and will be formatted at startup", dir)
		c.checkWritable(dir)
	case err != nil:
		c.add(statusUnchecked, "directories", "%v", err).fix("run the check as the user that runs Kafka")
	case version != "1":
		block("has meta.properties version %q, not KRaft's version 1", version).
			fix("complete Kafka's migration from ZooKeeper to KRaft")
	case c.cluster != nil && clusterID != c.cluster.health.Metadata.Cluster:
		block("belongs to cluster %s, not %s", clusterID, c.cluster.health.Metadata.Cluster).
			fix("correct --bootstrap or log.dirs")
	case property(config.NodeID) != fmt.Sprint(c.node.NodeID):
		block("belongs to node %s, not %d", property(config.NodeID), c.node.NodeID).
			fix("correct node.id or log.dirs")
	case invalidID != nil:
		block("has no valid directory.id").fix("start Kafka 3.9 or later on it once")
	case owners[id] != "":
		block("has the same directory.id as %s", owners[id]).fix("remove the copy from log.dirs")
	case dir == c.node.LogDir && c.isMember() && !logdir.HasMetadata(dir):
		block("has no metadata log").fix("keep Kafka's metadata.log.dir and the order of its log.dirs")
	default:
		owners[id] = dir
		return true
	}
	return false
}

// checkWritable checks a directory or, if it does not exist, its nearest existing ancestor.
func (c *checker) checkWritable(dir string) {
	err := syscall.Access(dir, accessAll)
	if parent := filepath.Dir(dir); errors.Is(err, fs.ErrNotExist) && parent != dir {
		c.checkWritable(parent)
	} else if err != nil {
		c.add(statusWarning, "directories", "this user cannot write to %s: %v", dir, err).
			fix("run Odradek as the user that owns the directory")
	}
}

func (c *checker) checkContents(dir string) {
	c.checkWritable(dir)
	entries, err := os.ReadDir(dir)
	if err != nil {
		c.add(statusUnchecked, "directories", "%v", err).fix("run the check as the user that runs Kafka")
		return
	}
	found, logs := grouped{}, int64(0)
	for _, e := range entries {
		if !partitionDir.MatchString(e.Name()) || e.Type().IsRegular() {
			continue
		}
		logs++
		c.Progress("reading " + e.Name())
		// Ignore a missing file: retention may delete a segment at any time.
		if old, err := hasOldFormat(filepath.Join(dir, e.Name())); old {
			found.add(finding{Status: statusBlocker, Summary: "message format v0 or v1 is not supported",
				Remedy: "copy the topic, or delete the old records with `odradek delete-records`"}, e.Name())
		} else if err != nil && !errors.Is(err, fs.ErrNotExist) {
			found.add(finding{Status: statusUnchecked, Summary: "cannot read the oldest segment",
				Remedy: "run the check as the user that runs Kafka"}, e.Name())
		}
	}
	c.addGrouped("directories", "partition", found)
	c.add(statusOK, "directories", "%s belongs to node %d and has %s", dir, c.node.NodeID,
		units.Plural(logs, "log"))
}

// hasOldFormat reports whether the oldest batch of a partition predates message format v2.
func hasOldFormat(dir string) (bool, error) {
	entries, err := os.ReadDir(dir)
	for _, e := range entries {
		if filepath.Ext(e.Name()) != ".log" {
			continue
		}
		file, err := os.Open(filepath.Join(dir, e.Name()))
		if err != nil {
			return false, err
		}
		var header, preallocated [magicPosition + 1]byte
		_, err = file.ReadAt(header[:], 0)
		file.Close()
		if !errors.Is(err, io.EOF) {
			return err == nil && header != preallocated && header[magicPosition] < 2, err
		}
	}
	return false, err
}
