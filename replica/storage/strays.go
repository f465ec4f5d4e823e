package storage

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/metadata/image"
	"odradek/core/task"
	"odradek/replica/salvage"
)

// A stray is a log directory that was set aside as <topic>-<partition>.<unique>-stray, because it
// may hold the only copy of some records. Recovery ignores it, and a repair may read from it.
const (
	straySuffix = "-stray"
	// StrayRemedy is the advice for a new stray.
	StrayRemedy = "inspect it with odradek dump-log, and delete it if its records are not needed"
	// strayCountInterval bounds how long the metric lags after an operator deletes a stray.
	strayCountInterval = 30 * time.Second
	topicIDFile        = "/partition.metadata"
)

// strayCount caches the number of strays in a directory, on shard 0.
type strayCount struct {
	strays int64
	// due is when to list the directory again.
	due kafka.Instant
}

// CountStrays returns the number of strays, on shard 0. A log directory that had no strays is not
// listed again until straysChanged is called for it.
func (s *Store) CountStrays() (total int64) {
	now := s.World.Loop.Now()
	for _, d := range s.Dirs {
		if c := &d.strayCount; d.failed == nil && !d.IsUnresponsive() && now >= c.due {
			names, err := d.strays()
			*c = strayCount{int64(len(names)), now.Plus(strayCountInterval)}
			if err == nil && len(names) == 0 {
				c.due = kafka.Never
			}
		}
		total += d.strayCount.strays
	}
	return total
}

func (d *Dir) strays() (names []string, _ error) {
	entries, err := d.Disk.List("")
	for _, e := range entries {
		if e.Dir && strings.HasSuffix(e.Name, straySuffix) {
			names = append(names, e.Name)
		}
	}
	return names, err
}

// straysChanged invalidates the directory's cached stray count.
func (d *Dir) straysChanged(t *task.Task) {
	d.store.shards.On(t, 0, "count strays", func(_ *task.Task, first *Store) {
		first.All[d.Index].strayCount.due = 0
	})
}

// SetAside turns a log into a stray and returns the stray's name, which is empty if the log had no
// directory.
func (d *Dir) SetAside(t *task.Task, l *log.Log) (string, error) {
	name, err := l.SetAside(t)
	d.straysChanged(t)
	return name, err
}

// CopyAside copies the batches of the log in dir, starting at offset from, to a new stray. It
// returns the stray's name.
func (d *Dir) CopyAside(t *task.Task, dir, topic string, id kafka.TopicPartition,
	from kafka.Offset) (string, error) {
	name, err := d.makeStray(topic, id.Partition, d.Disk.MakeDir)
	if err != nil {
		return "", err
	}
	err = salvage.Files{Disk: d.Disk, Dir: dir}.Copy(t, from, name)
	if err == nil {
		err = env.ReplaceFile(t, d.Disk, name+topicIDFile, name+topicIDFile+".tmp",
			topicIDText(id.Topic))
	}
	for _, changed := range []string{name, ""} {
		if err == nil {
			err = d.Disk.SyncDir(t, changed)
		}
	}
	if err != nil {
		return "", errors.Join(err, d.RemoveStray(t, name))
	}
	d.straysChanged(t)
	return name, nil
}

// CopyLogAside is CopyAside for an open log, whose files may lack its newest batches.
func (d *Dir) CopyLogAside(t *task.Task, l *log.Log, topic string, id kafka.TopicPartition,
	from kafka.Offset) (string, error) {
	if err := l.WriteBuffered(); err != nil {
		return "", err
	}
	return d.CopyAside(t, l.Dir(), topic, id, from)
}

// RemoveStray deletes a stray.
func (d *Dir) RemoveStray(t *task.Task, name string) error {
	err := log.RemoveLeftover(t, d.Disk, name)
	d.straysChanged(t)
	return err
}

// makeStray calls create with new names until one is free. A name can already be taken if the
// journal and the logs' saved states were lost, because Journal.Unique may then repeat a value.
func (d *Dir) makeStray(topic string, partition kafka.Partition, create func(name string) error) (
	string, error) {
	for {
		suffix := fmt.Sprintf("-%d.%032x%s", partition, d.Journal.Unique(), straySuffix)
		name := topic[:min(len(topic), env.NameBytesMax-len(suffix))] + suffix
		if err := create(name); !errors.Is(err, env.ErrExist) {
			return name, err
		}
	}
}

func topicIDText(id kafka.TopicID) []byte {
	return fmt.Appendf(nil, "version: 0\ntopic_id: %s\n", id)
}

// StraysOf returns a partition's strays in the online directories.
func (s *Store) StraysOf(t *task.Task, id kafka.TopicPartition) (all []salvage.Files) {
	for _, d := range s.Dirs {
		if d.failed != nil || d.IsUnresponsive() {
			continue
		}
		names, _ := d.strays() // after an error, the repair retries later
		for _, name := range names {
			dot := max(strings.LastIndexByte(name, '.'), 0)
			if strings.HasSuffix(name[:dot], fmt.Sprint("-", id.Partition)) &&
				d.topicIDOf(t, name) == id.Topic {
				all = append(all, salvage.Files{Disk: d.Disk, Dir: name})
			}
		}
	}
	return all
}

// topicIDOf returns the topic ID of a stray, or zero if it is unreadable.
func (d *Dir) topicIDOf(t *task.Task, dir string) (none kafka.TopicID) {
	file, err := d.Disk.Open(dir + topicIDFile)
	if err != nil {
		return none
	}
	defer file.Close()
	text := make([]byte, 2*len(topicIDText(none)))
	n, _ := file.ReadAt(t, text, 0) // an unreadable file has no ID
	for _, field := range strings.Fields(string(text[:n])) {
		if id, err := kafka.ParseTopicID(field); err == nil {
			return id
		}
	}
	return none
}

// IsOnlyISRMember reports whether no other broker is known to have a partition's records.
func (s *Store) IsOnlyISRMember(p *image.Partition) bool {
	return p != nil && (s.Node.Cluster == nil ||
		!slices.ContainsFunc(p.ISR, func(id kafka.BrokerID) bool { return id != s.Node.NodeID }))
}

// KeepIncompleteCopy is called when a replica was being moved to this log directory and the source
// directory is unavailable. It turns the partial copy into a stray, if the copy has records.
func (d *Dir) KeepIncompleteCopy(t *task.Task, name string, id kafka.TopicPartition) (
	kept bool, _ error) {
	topic, _, _, _ := log.ParseMoveDir(name)
	if end, _, err := (salvage.Files{Disk: d.Disk, Dir: name}).End(t); end == 0 && err == nil {
		return false, nil
	}
	stray, err := d.makeStray(topic, id.Partition,
		func(stray string) error { return d.Disk.Rename(name, stray) })
	if err != nil {
		return false, err
	}
	d.straysChanged(t)
	d.store.World.Trace.Sometimes("the copy of a move is kept because its source has failed", true)
	d.store.World.Log.Warn("set the incomplete copy of a move aside, because its source is offline",
		"directory", d.PathOf(stray), "remedy", "delete it once the partition is online")
	err = env.ReplaceFile(t, d.Disk, stray+topicIDFile, stray+topicIDFile+".tmp",
		topicIDText(id.Topic))
	return true, errors.Join(err, d.Disk.SyncDir(t, ""))
}
