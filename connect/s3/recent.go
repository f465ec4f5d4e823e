package s3

import (
	"maps"
	"sync"
	"time"

	"odradek/connect"
	"odradek/connect/internal/extension"
)

// An offset from a backup of the brokers' disks looks like the latest one, but precedes objects. A
// sink therefore trusts only an offset that its own process has just committed, as before a
// rebalance or a retry. Any other starts a survey.

// recentTime is too short for another worker to upload objects, and for a restore to undo its
// commits. Even then, findByKey finds the objects unless their keys differ.
const recentTime = time.Minute

// recent outlives the sinks of the process.
var recent = struct {
	sync.Mutex
	offsets map[archiveID]recentOffset
}{offsets: map[archiveID]recentOffset{}}

// archiveID identifies the objects of one connector and partition.
type archiveID struct {
	bucket, prefix, writer string
	topicID                [16]byte
	partition              connect.TopicPartition
}

type recentOffset struct {
	offset   int64
	metadata string
	at       time.Time
}

func (s *sink) archiveID(p connect.TopicPartition) archiveID {
	return archiveID{s.store.bucket, s.naming.prefix, s.store.writer, s.resumed[p].TopicID, p}
}

// remember records offsets that are about to be committed.
func (s *sink) remember(offsets []connect.SinkOffset) {
	recent.Lock()
	defer recent.Unlock()
	for _, o := range offsets {
		id := s.archiveID(o.TopicPartition)
		if s.surveys[o.TopicPartition] != nil {
			delete(recent.offsets, id)
		} else {
			recent.offsets[id] = recentOffset{o.Offset, o.Metadata, s.now()}
		}
	}
}

func expireRecent(now time.Time) {
	recent.Lock()
	defer recent.Unlock()
	maps.DeleteFunc(recent.offsets,
		func(_ archiveID, o recentOffset) bool { return now.Sub(o.at) > recentTime })
}

// isLatest reports whether no commit can have followed that of o.
func (s *sink) isLatest(o connect.SinkOffset) bool {
	recent.Lock()
	defer recent.Unlock()
	last, found := recent.offsets[s.archiveID(o.TopicPartition)]
	unchanged := found && last.offset == o.Offset && last.metadata == o.Metadata
	return unchanged && !extension.MayLackCommits(o)
}
