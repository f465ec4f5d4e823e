package storage

import (
	"bytes"
	"path"
	"slices"

	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/disk"
)

// A node cannot recognize a directory if its topic ID is wrong, and so are its first batch or the
// saved States. It makes the directory a stray, and keeps the replica offline. On a standalone
// node, the operator then restores a backup.

const identityFile = "partition.metadata"

// backup has the intended contents of the files of a directory.
type backup struct {
	dir   string
	names []string
	files [][]byte
	// identity is the intended partition.metadata.
	identity []byte
}

// backUpMisidentified saves each directory that has both kinds of damage.
func (w *LostWrites) backUpMisidentified() {
	if !w.isStandalone() {
		return
	}
	d := w.victim.Disk()
	lostStates := slices.ContainsFunc(d.BadBlocks(), harness.IsInSavedStates)
	for _, b := range d.BadBlocks() {
		dir := path.Dir(b.Name)
		lostEvidence := lostStates || path.Ext(b.Name) == ".log"
		if !lostEvidence || !hasWrongID(d, dir) {
			continue
		}
		saved := backup{dir: dir, names: d.Names(dir), identity: d.Intended(dir + "/" + identityFile)}
		for _, name := range saved.names {
			saved.files = append(saved.files, d.Intended(dir+"/"+name))
		}
		w.backups = slices.DeleteFunc(w.backups, func(old backup) bool { return old.dir == dir })
		w.backups = append(w.backups, saved)
	}
}

func hasWrongID(d *disk.Disk, dir string) bool {
	found, _ := d.Contents(dir + "/" + identityFile)
	return !bytes.Equal(found, d.Intended(dir+"/"+identityFile))
}

// restoreMisidentified restores the backup of a replica that the victim has not opened.
func (w *LostWrites) restoreMisidentified() {
	at := slices.IndexFunc(w.backups, w.isMissing)
	if at < 0 {
		return
	}
	n, saved := w.victim, w.backups[at]
	w.backups = slices.Delete(w.backups, at, at+1)
	n.TakeDown()
	for i, name := range saved.names {
		n.Disk().Put(saved.dir+"/"+name, saved.files[i])
	}
	n.StartsAtHeal = n.Incarnations()
	n.ComeBack()
}

// isMissing reports whether the victim serves without the partition of a backup.
func (w *LostWrites) isMissing(b backup) bool {
	shards, d := w.victim.Shards(), w.victim.Disk()
	if len(shards) == 0 || len(d.Names(b.dir)) > 0 && !hasWrongID(d, b.dir) {
		return false
	}
	for topic := range shards[0].Metadata().Topics() {
		for i := range topic.Partitions() {
			p := kafka.Partition(i)
			if log.DirName(topic.Name, p) == b.dir &&
				bytes.Contains(b.identity, []byte(topic.ID.String())) {
				return w.victim.Replica(topic.Name, p) == nil
			}
		}
	}
	return false
}
