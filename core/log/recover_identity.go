package log

import (
	"errors"
	"fmt"
	"slices"

	"odradek/core/env"
	"odradek/core/internal/fileio"
	"odradek/core/kafka"
	"odradek/core/log/internal/batchfile"
	"odradek/core/log/internal/digest"
	"odradek/core/log/internal/filename"
	"odradek/core/log/internal/textfile"
	"odradek/core/order"
	"odradek/core/task"
)

// partition.metadata has no checksum, so a flipped bit would yield an unknown topic ID, and the
// directory would be moved aside. To prevent that, recovery compares the ID with an expected ID,
// which comes from the journal or, if the journal does not know the directory, from the cluster
// metadata. Topic IDs are random, so an ID that differs from the expected one in only a character
// or two is corrupt. So is the ID of a topic with another name, which a lost or misdirected write
// can leave in the file, and an ID without a State if the batches are those of the expected log.
// Any other ID belongs to an earlier or later topic of the same name.
//
// A wrong ID that goes uncorrected turns the directory into a stray, and may keep the replica that
// really has that ID offline until the next restart. If the log has no State and that topic has
// just been deleted, the directory is deleted with it.

// identify returns the topic ID of a partition directory. corrupt is set if partition.metadata has
// to be rewritten. If that file is missing or malformed and nothing else identifies the directory,
// identify returns the file's error.
func (r *recovery) identify(
	dir string, seen inspection,
) (id kafka.TopicID, corrupt bool, err error) {
	topic, partition, _ := filename.ParseDir(dir)
	text := seen.metadata
	if id, err = textfile.ParseMetadata(dir, text); err != nil {
		text, err = textfile.Read(r.task, r.disk, dir+"/"+filename.PartitionMetadata)
		if err == nil {
			id, err = textfile.ParseMetadata(dir, text)
		}
	}
	if err != nil && !textfile.IsMissingOrMalformed(err) {
		return id, false, err
	}
	l, known := r.logs.Get(kafka.TopicPartition{Topic: id, Partition: partition})
	if known && l.state.Topic == topic {
		return id, false, err
	}
	if known || len(r.logsNamed(dir)) > 0 {
		if other := r.nameOf(id); other != "" && other != topic {
			text = nil
			err = fmt.Errorf("%w: %s has the topic ID of %s", ErrTextFile, dir, other)
		}
	}
	for _, l := range r.logsNamed(dir) {
		if l.isDeferred() && err != nil {
			return l.Partition.Topic, false, nil // restoreDeferred writes the file
		}
		if err == nil && !textfile.Resembles(id[:], l.Partition.Topic[:]) {
			if known && l.isDeferred() {
				continue // the directory of a deleted log may have reappeared
			}
			matches, err := r.startsLike(dir, l)
			if err != nil {
				return id, false, err
			}
			if !matches {
				continue
			}
		}
		if owns, err := r.hasFilesOf(dir, l); owns || err != nil {
			return l.Partition.Topic, true, err
		}
	}
	if err != nil {
		if id, corrupt = textfile.SalvageTopicID(text); !corrupt {
			return id, false, err
		}
	}
	want := kafka.MetadataTopicID()
	if dir == DirName(kafka.MetadataTopic, 0) && id != want && textfile.Resembles(id[:], want[:]) {
		return want, true, nil
	}
	return id, corrupt, nil
}

// nameOf returns the name that the State of any partition has for a topic ID, or "".
func (r *recovery) nameOf(id kafka.TopicID) string {
	if id == kafka.MetadataTopicID() {
		return kafka.MetadataTopic
	}
	for partition, l := range r.logs.Entries() {
		if partition.Topic == id && l.state.Topic != "" {
			return l.state.Topic
		}
	}
	return ""
}

// logsNamed returns the logs in the journal whose directory would have the given name.
func (r *recovery) logsNamed(dir string) []*RecoveredLog {
	if r.byName == nil {
		r.byName = map[string][]*RecoveredLog{}
		for id, l := range r.logs.Entries() {
			if name := DirName(l.state.Topic, id.Partition); l.isDeferred() {
				r.byName[name] = slices.Insert(r.byName[name], 0, l)
			} else if l.known && !l.deleted {
				r.byName[name] = append(r.byName[name], l)
			}
		}
	}
	return r.byName[dir]
}

// expectsDirectory reports whether a log in the journal needs the directory. If it has the ID of a
// deleted log instead, that ID may be wrong.
func (r *recovery) expectsDirectory(dir string) bool {
	return slices.ContainsFunc(r.logsNamed(dir), func(l *RecoveredLog) bool { return !l.isDeferred() })
}

// startsLike reports whether the first segment of a log is in a directory, and starts with the
// batch that the journal expects. If none of it was synced, it may also start with no valid batch.
func (r *recovery) startsLike(dir string, l *RecoveredLog) (bool, error) {
	base := l.bases[0]
	first, err := r.batchAt(filename.Of(dir, base, filename.LogSuffix), 0)
	if errors.Is(err, env.ErrNotExist) {
		return false, nil
	}
	if first == nil || err != nil {
		return err == nil && l.state.Durable.Offset <= base, err
	}
	found := digest.Of(0, batchfile.ReadHeader(first)).First
	for _, s := range l.state.Segments {
		if s.Base == base && s.Spans.Len() > 0 {
			return s.Spans.At(0).First == found, nil
		}
	}
	return slices.Contains(l.firstCRCs, first.CRC()), nil
}

// hasFilesOf reports whether a directory has the durable data of a log.
func (r *recovery) hasFilesOf(dir string, l *RecoveredLog) (bool, error) {
	list, err := r.listFiles(dir)
	if errors.Is(err, env.ErrNotExist) {
		return false, nil // a dangling symbolic link
	}
	at := l.state.Durable.Location
	size := func(base kafka.Offset) int64 {
		return list.size(filename.Of(dir, base, filename.LogSuffix))
	}
	hasDurable := size(at.Base) >= at.Position
	if hasDurable || at.Base >= l.bases[0] {
		return hasDurable, err
	}
	// The durable segments were deleted, and a power loss may have taken any of the later ones.
	if slices.ContainsFunc(l.bases, func(base kafka.Offset) bool { return size(base) >= 0 }) {
		return true, err
	}
	// Nothing identifies the directory. Replay can still use it if the journal has all live records,
	// and if every record in it is among those that the log has deleted since its durable point.
	hasOthers := slices.ContainsFunc(list.segments(), func(base kafka.Offset) bool {
		return size(base) > 0 && (base <= at.Base || base > l.bases[0])
	})
	return FlushPolicy(l.state.Policy) == Durable && !hasOthers, err
}

// rewriteMetadata replaces the partition.metadata of a log. On a full disk it leaves the file
// unchanged, and a later scrub rewrites it.
func (l *RecoveredLog) rewriteMetadata(t *task.Task, disk env.Disk) error {
	name := l.Dir + "/" + filename.PartitionMetadata
	err := fileio.Replace(t, disk, name, textfile.EncodeMetadata(l.Partition.Topic))
	if errors.Is(err, env.ErrNoSpace) {
		return nil
	} else if err != nil {
		return err
	}
	if l.listing = nil; !slices.Contains(l.rebuilt, name) {
		l.rebuilt = append(l.rebuilt, name)
	}
	return disk.SyncDir(t, l.Dir)
}

// CorrectTopicIDs repairs the topic ID of each log whose partition.metadata is corrupt and that has
// no State to compare it with, as in a directory written by Apache Kafka. idOf returns the ID of a
// topic in the cluster metadata, or zero. Call it before any partition is opened.
func (r *Recovered) CorrectTopicIDs(
	t *task.Task, disk env.Disk, idOf func(topic string) kafka.TopicID,
) error {
	for _, l := range slices.Clone(r.Logs) {
		id := kafka.TopicPartition{Topic: idOf(l.Topic), Partition: l.Partition.Partition}
		if id.Topic.IsZero() || id == l.Partition ||
			!textfile.Resembles(id.Topic[:], l.Partition.Topic[:]) {
			continue
		}
		if _, taken := r.Find(id); taken || r.WhyMissing(id) != nil {
			continue
		}
		l.Partition, l.renamed = id, true
		order.Sort(r.Logs, func(a, b *RecoveredLog) int { return a.Partition.Compare(b.Partition) })
		if err := l.rewriteMetadata(t, disk); err != nil {
			return err
		}
	}
	return nil
}
