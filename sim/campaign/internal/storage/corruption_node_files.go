package storage

import (
	"bytes"
	"slices"
	"strings"
	"time"

	"odradek/sim/campaign/internal/harness"
	"odradek/sim/chance"
	"odradek/sim/disk"
)

const (
	metaProperties = "meta.properties"
	cleanShutdown  = ".kafka_cleanshutdown"
	catalogue      = "odradek.replicas"
	quorumState    = harness.MetadataDir + "/quorum-state"
)

// nodeFile is a file outside the data partitions and the journal.
type nodeFile struct {
	disk *disk.Disk
	name string
}

// nodeFiles returns the node's non-empty files whose names match.
func nodeFiles(n *harness.Node, matches func(name string) bool) (all []nodeFile) {
	disks := []*disk.Disk{n.Disk()}
	for _, d := range n.LogDirs {
		if d.Disk != n.Disk() {
			disks = append(disks, d.Disk)
		}
	}
	for _, d := range disks {
		names := d.Names("")
		for _, name := range d.Names(harness.MetadataDir) {
			names = append(names, harness.MetadataDir+"/"+name)
		}
		for _, name := range names {
			if f := (nodeFile{d, name}); matches(name) && len(f.contents()) > 0 {
				all = append(all, f)
			}
		}
	}
	return all
}

// isCorrectable matches the files that exist while a node runs and in which startup can correct a
// flipped bit.
func isCorrectable(name string) bool {
	return slices.Contains([]string{metaProperties, quorumState, "odradek.broker-epoch",
		"odradek.log-dirs", "odradek.journal-needed", catalogue}, name)
}

// isScrubbed matches the files that the scrub restores from memory.
func isScrubbed(name string) bool {
	return isCorrectable(name) || slices.Contains([]string{"odradek.high-watermarks",
		"odradek.quorum-history", "odradek.scrub-0"}, name)
}

// isNodeFile matches every file that a node reads back, except the metadata log and its snapshots.
func isNodeFile(name string) bool {
	return isScrubbed(name) || isKafkaCheckpoint(name) || slices.Contains([]string{
		cleanShutdown, logStates, "odradek.high-watermarks-recent",
		harness.MetadataDir + "/partition.metadata"}, name)
}

func isKafkaCheckpoint(name string) bool { return strings.HasSuffix(name, "-offset-checkpoint") }

func isMetadataSegment(name string) bool { return strings.HasSuffix(name, ".log") }

func isMetadataLog(name string) bool {
	return isMetadataSegment(name) || strings.HasPrefix(name, harness.MetadataDir) &&
		strings.HasSuffix(name, ".checkpoint")
}

func (f nodeFile) contents() []byte {
	contents, _ := f.disk.Contents(f.name)
	return contents
}

// flippedFile is a file with one flipped bit, and its corrupt contents.
type flippedFile struct {
	nodeFile
	corrupt []byte
	at      int64
	mask    byte
}

func (f flippedFile) remains() bool { return bytes.Equal(f.contents(), f.corrupt) }

// flip flips a random bit, unless the file is being synced.
func (f nodeFile) flip(draw *chance.Stream) (flippedFile, bool) {
	at, mask := int64(draw.Below(uint64(len(f.contents())))), byte(1)<<draw.Below(8)
	if !f.disk.Corrupt(f.name, at, mask) {
		return flippedFile{}, false
	}
	return flippedFile{f, f.contents(), at, mask}, true
}

// destroy empties, truncates or removes the file of a stopped node.
func (f nodeFile) destroy(draw *chance.Stream) {
	switch contents := f.contents(); draw.Below(3) {
	case 0:
		f.disk.Put(f.name, nil)
	case 1:
		f.disk.Put(f.name, contents[:draw.Below(uint64(len(contents)))])
	default:
		f.disk.RemoveAll(f.name)
	}
}

// expectRewritten expects a running node to replace a corrupt file.
func expectRewritten(n *harness.Node, f flippedFile) {
	w := n.Run.World
	for until := w.Now().Plus(harness.ConvergenceTimeout); f.remains() && w.Failure() == nil; {
		if w.Now() >= until {
			n.Violation("IL-NodeFileRepaired", "A node rewrites a corrupt file of its own state.",
				"byte %d of %s is still corrupt", f.at, f.name)
		}
		w.RunFor(50 * time.Millisecond)
	}
}

func oneOf[T any](draw *chance.Stream, all []T) T { return all[draw.Below(uint64(len(all)))] }
