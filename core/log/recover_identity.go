package log

import (
	"bytes"
	"errors"
	"slices"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/order"
	"odradek/core/task"
)

// partition.metadata has no checksum, and a directory with an unknown topic ID is moved aside. So
// the file is compared with the journal or, if that does not know the directory, with the cluster
// metadata. Topic IDs are random: one that differs from the expected one in only a character or two
// is corrupt, and any other belongs to an earlier or later topic of the same name.

// corruptBytesMax is the number of bytes in which a corrupt value may differ from the right one.
const corruptBytesMax = 2

// resembles reports whether two values of equal length differ in at most corruptBytesMax bytes.
func resembles(a, b []byte) bool {
	differing := 0
	for i := range a {
		if a[i] != b[i] {
			differing++
		}
	}
	return differing <= corruptBytesMax
}

// identify returns the topic ID of a partition directory. corrupt is set if partition.metadata has
// to be rewritten. The error is that of the file, if nothing else identifies the directory.
func (r *recovery) identify(
	dir string, seen inspection,
) (id kafka.TopicID, corrupt bool, err error) {
	_, partition, _ := parseDirName(dir)
	text := seen.metadata
	if id, err = parseMetadata(dir, text); err != nil {
		text, err = readWhole(r.task, r.disk, dir+"/"+metadataName, textBytesMax)
		if err == nil {
			id, err = parseMetadata(dir, text)
		}
	}
	if err != nil && !isLost(err) {
		return id, false, err
	}
	if _, known := r.logs.Get(kafka.TopicPartition{Topic: id, Partition: partition}); known {
		return id, false, err
	}
	for _, l := range r.namesakes(dir) {
		if l.isDeferred() && err != nil {
			return l.Partition.Topic, false, nil // restoreDeferred writes the file
		}
		if err == nil && !resembles(id[:], l.Partition.Topic[:]) {
			continue
		}
		if owns, err := r.hasFilesOf(dir, l); owns || err != nil {
			return l.Partition.Topic, true, err
		}
	}
	if err != nil {
		if id, corrupt = salvageTopicID(text); !corrupt {
			return id, false, err
		}
	}
	want := kafka.MetadataTopicID()
	if dir == DirName(kafka.MetadataTopic, 0) && id != want && resembles(id[:], want[:]) {
		return want, true, nil
	}
	return id, corrupt, nil
}

// isLost reports whether a text file is missing or malformed.
func isLost(err error) bool {
	return errors.Is(err, env.ErrNotExist) || errors.Is(err, ErrTextFile)
}

// namesakes returns the logs in the journal that have a directory name.
func (r *recovery) namesakes(dir string) []*RecoveredLog {
	if r.byName == nil {
		r.byName = map[string][]*RecoveredLog{}
		for id, l := range r.logs.Entries() {
			if name := DirName(l.state.topic, id.Partition); l.isDeferred() {
				r.byName[name] = slices.Insert(r.byName[name], 0, l)
			} else if l.known && !l.deleted {
				r.byName[name] = append(r.byName[name], l)
			}
		}
	}
	return r.byName[dir]
}

// hasFilesOf reports whether a directory has the durable data of a log.
func (r *recovery) hasFilesOf(dir string, l *RecoveredLog) (bool, error) {
	list, err := r.listFiles(dir)
	if errors.Is(err, env.ErrNotExist) {
		return false, nil // a link without a target
	}
	at := l.state.durable.place
	if at.base < l.bases[0] {
		at = place{base: l.bases[0]}
	}
	return list.size(fileName(dir, at.base, logSuffix)) >= at.position, err
}

// salvageTopicID reads a malformed partition.metadata in which few bytes are wrong. If these are in
// the ID, the result only resembles the right one.
func salvageTopicID(text []byte) (id kafka.TopicID, ok bool) {
	const idLength = 22
	blank := bytes.TrimSuffix(encodeMetadata(id), []byte("\n")) // Kafka writes no newline
	if len(text) != len(blank) && len(text) != len(blank)+1 {
		return id, false
	}
	text = text[:len(blank)]
	encoded := bytes.Clone(text[len(text)-idLength:])
	for i, c := range encoded {
		letter := c|0x20 >= 'a' && c|0x20 <= 'z'
		if !letter && (c < '0' || c > '9') && c != '-' && c != '_' {
			encoded[i] = 'A'
		}
	}
	id, err := kafka.ParseTopicID(string(encoded))
	return id, err == nil && !id.IsZero() && resembles(text, encodeMetadata(id))
}

// rewriteMetadata replaces the partition.metadata of a log. On a full disk that is left to the
// scrub.
func (l *RecoveredLog) rewriteMetadata(t *task.Task, disk env.Disk) error {
	name := l.Dir + "/" + metadataName
	err := replaceFile(t, disk, name, encodeMetadata(l.Partition.Topic))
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

// CorrectTopicIDs repairs the logs that were identified by a corrupt partition.metadata alone, as
// in a directory of Apache Kafka. idOf returns the ID of a topic in the cluster metadata, or zero.
// Call it before any partition is opened.
func (r *Recovered) CorrectTopicIDs(
	t *task.Task, disk env.Disk, idOf func(topic string) kafka.TopicID,
) error {
	for _, l := range slices.Clone(r.Logs) {
		id := kafka.TopicPartition{Topic: idOf(l.Topic), Partition: l.Partition.Partition}
		if id.Topic.IsZero() || id == l.Partition || !resembles(id.Topic[:], l.Partition.Topic[:]) {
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
