package tiering

import (
	"errors"
	"time"

	"odradek/core/batch"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/remote"
	"odradek/core/task"
	"odradek/replica/partitions"
)

const (
	// lookupsMax limits a shard's concurrent lookups.
	lookupsMax = 8
	// searchBytes is how much of a segment a lookup copies at a time.
	searchBytes = 1 << 20
)

// Lookup is a search that may need the store. It runs in its own task, so that the lookups of a
// request overlap, and so that its caller can stop waiting.
type Lookup struct {
	result   task.Future[log.Found]
	deadline kafka.Instant
}

// Await returns the result, or task.ErrDeadline.
func (l *Lookup) Await(t *task.Task) (log.Found, error) {
	return l.result.Await(t, l.deadline, "a lookup in remote storage")
}

// NeedsLookup reports whether ListOffsets for a timestamp, or a special value, needs Lookup.
func NeedsLookup(h *partitions.Hosted, timestamp kafka.Timestamp) bool {
	if timestamp == kafka.LatestTieredTimestamp || timestamp == kafka.EarliestPendingUpload {
		return h.Remote.Enabled
	}
	return (timestamp >= 0 || timestamp == kafka.MaxTimestamp) &&
		(h.Remote.Enabled || h.Log.HasOffloaded())
}

// Lookup starts to find the offset below upTo for a timestamp, in both the remote and the local
// records. A timeout that is not positive stands for remote.list.offsets.request.timeout.ms.
func (m *Manager) Lookup(h *partitions.Hosted, timestamp kafka.Timestamp, upTo kafka.Offset,
	timeout time.Duration) *Lookup {
	if timeout <= 0 {
		timeout = kafka.Milliseconds(m.Node.Remote.ListOffsetsTimeoutMs)
	}
	p, l := m.of(h), &Lookup{deadline: m.World.Loop.Now().Plus(timeout)}
	m.World.Loop.Spawn("look up a remote offset", func(t *task.Task) {
		s := search{p, timestamp, l.deadline}
		found, err := s.run(t)
		for remote.IsOutage(err) && t.Now().Plus(failedTime) < l.deadline {
			t.Sleep(failedTime)
			found, err = s.run(t)
		}
		if remote.IsOutage(err) {
			err = task.ErrDeadline
		}
		if found.Offset >= upTo {
			found = notFound()
		}
		l.result.Resolve(found, err)
	})
	return l
}

func notFound() log.Found {
	return log.Found{Offset: kafka.NoOffset, Timestamp: kafka.NoTimestamp, Epoch: kafka.NoLeaderEpoch}
}

// search is the state of a Lookup.
type search struct {
	*partition
	timestamp kafka.Timestamp
	deadline  kafka.Instant
}

// run searches the remote records and then the local ones. It starts again if records move from one
// part to the other, or are deleted, in between.
func (s *search) run(t *task.Task) (found log.Found, err error) {
	if s.timestamp == kafka.LatestTieredTimestamp || s.timestamp == kafka.EarliestPendingUpload {
		return s.uploaded(t)
	}
	for t.Now() < s.deadline {
		local := s.Log.LocalStartOffset()
		if s.Retired || s.Log.Failed() != nil {
			return notFound(), log.ErrClosed
		}
		if found, err = s.searchRemote(t, local); err == nil && !found.Found {
			found, err = s.searchLocal(t)
			if local != s.Log.LocalStartOffset() {
				continue
			}
		}
		if !errors.Is(err, errChanged) && !errors.Is(err, log.ErrOutOfRange) {
			return found, err
		}
		t.Yield()
	}
	return notFound(), task.ErrDeadline
}

func (s *search) searchLocal(t *task.Task) (found log.Found, err error) {
	found, err = s.OffsetForTimestamp(t, s.timestamp, noLimit)
	if err != nil {
		s.ReportReadError(err)
	}
	return found, err
}

// searchRemote searches the segments that start below the local start offset.
func (s *search) searchRemote(t *task.Task, local kafka.Offset) (found log.Found, err error) {
	m := s.manager
	if found = notFound(); !s.Log.HasOffloaded() {
		return found, nil
	}
	if err := m.lookups.AcquireBefore(t, s.deadline, "other remote lookups"); err != nil {
		return found, err
	}
	defer m.lookups.Release()
	err = s.withManifest(t, local-1, func(manifest *remote.Manifest) error {
		s.followStart(manifest)
		timestamp := s.timestamp
		if timestamp == kafka.MaxTimestamp {
			var err error
			if timestamp, err = s.maxTimestamp(t, manifest); err != nil ||
				timestamp < max(s.Log.MaxTimestamp(), 0) {
				return err
			}
		}
		matches := func(at kafka.Timestamp) bool { return at >= timestamp }
		var failed error
		err := m.bucket.Walk(t, manifest, s.Log.LogStartOffset(), func(e remote.Entry) remote.Step {
			if e.Base >= local {
				return remote.Stop
			} else if e.MaxTimestamp < timestamp {
				return remote.Skip
			} else if e.Level == 0 {
				found, failed = s.searchSegment(t, manifest, e, timestamp, matches)
				if found.Found || failed != nil {
					return remote.Stop
				}
			}
			return remote.Enter
		})
		return errors.Join(err, failed)
	})
	if errors.Is(err, env.ErrNotExist) || errors.Is(err, errUncovered) || errors.Is(err, errDiverged) {
		m.readFailed(s.partition, err)
	}
	return found, err
}

// maxTimestamp returns the largest timestamp of the remote records that are not deleted.
func (s *search) maxTimestamp(t *task.Task, m *remote.Manifest) (kafka.Timestamp, error) {
	start, newest := s.Log.LogStartOffset(), kafka.NoTimestamp
	partial := remote.Entry{MaxTimestamp: kafka.NoTimestamp}
	err := s.manager.bucket.Walk(t, m, start, func(e remote.Entry) remote.Step {
		if e.Base >= start {
			newest = max(newest, e.MaxTimestamp)
			return remote.Skip
		} else if e.Level == 0 {
			partial = e
		}
		return remote.Enter
	})
	if err == nil && partial.MaxTimestamp > newest {
		newest, err = s.maxOfChunksAfter(t, m, partial, start, newest)
	}
	if err == nil && partial.MaxTimestamp > newest {
		_, err = s.searchSegment(t, m, partial, newest+1, func(at kafka.Timestamp) bool {
			newest = max(newest, at)
			return false
		})
	}
	return newest, err
}

// maxOfChunksAfter raises a timestamp to those of a segment's chunks after the one with an offset.
func (s *search) maxOfChunksAfter(t *task.Task, m *remote.Manifest, e remote.Entry,
	offset kafka.Offset, newest kafka.Timestamp) (kafka.Timestamp, error) {
	index, err := s.index(t, m, e)
	for i := index.Find(offset) + 1; i < len(index.Chunks); i++ {
		newest = max(newest, index.Chunks[i].MaxTimestamp)
	}
	return newest, err
}

// searchSegment returns the first record of a segment whose timestamp matches. It skips the chunks
// and batches that are older than a timestamp. match runs on a worker thread.
func (s *search) searchSegment(t *task.Task, m *remote.Manifest, e remote.Entry,
	timestamp kafka.Timestamp, match func(kafka.Timestamp) bool) (log.Found, error) {
	found, from := notFound(), max(e.Base, s.Log.LogStartOffset())
	matches := func(o kafka.Offset, at kafka.Timestamp) bool { return o >= from && match(at) }
	for offset := from; offset < e.End && !found.Found; {
		index, err := s.index(t, m, e) // the first download may derive it
		if err != nil {
			if !errors.Is(err, env.ErrNotExist) { // which may only mean that the manifest is outdated
				s.manager.readFailed(s.partition, err)
			}
			return found, err
		}
		offset = skipOlder(index, offset, timestamp)
		if offset >= e.End {
			break
		}
		q := Query{Offset: offset, UpTo: noLimit, BytesMax: searchBytes, AtLeastOne: true}
		r, err := s.readBytes(t, q, nil, s.deadline)
		if err != nil {
			return found, err
		}
		s.manager.World.OnWorker(t, func() {
			var codecs batch.Codecs
			err = (&remote.Segment{Batches: r.Copied}).Each(func(b batch.Batch) error {
				if found.Found || b.MaxTimestamp() < timestamp {
					return nil
				}
				if offset, at := b.Locate(&codecs, matches); offset != kafka.NoOffset {
					found = log.Found{Offset: offset, Timestamp: at, Epoch: b.LeaderEpoch(), Found: true}
				}
				return nil
			})
		})
		if offset = r.NextOffset; err != nil {
			return notFound(), err
		}
	}
	return found, nil
}

// skipOlder advances an offset past the chunks whose records are all older than a timestamp.
func skipOlder(index remote.Index, offset kafka.Offset, timestamp kafka.Timestamp) kafka.Offset {
	for _, chunk := range index.Chunks[index.Find(offset):] {
		if chunk.MaxTimestamp >= timestamp {
			break
		}
		offset = chunk.End
	}
	return offset
}

// uploaded returns the last uploaded offset, or the first one that is not uploaded.
func (s *search) uploaded(t *task.Task) (found log.Found, err error) {
	m := s.term.manifest
	if m == nil || !s.term.isCurrent(s.partition) {
		if err := s.manager.lookups.AcquireBefore(t, s.deadline, "other remote lookups"); err != nil {
			return notFound(), err
		}
		defer s.manager.lookups.Release()
		if m, err = s.refresh(t); err != nil {
			return notFound(), err
		}
	}
	found = notFound()
	if s.timestamp == kafka.EarliestPendingUpload {
		found.Offset = max(m.End, s.Log.FlushedStartOffset())
	} else if len(m.Entries) > 0 {
		found.Offset = m.End - 1
	}
	if found.Found = found.Offset != kafka.NoOffset; found.Found {
		found.Epoch = s.Log.EpochAt(found.Offset)
	}
	return found, nil
}
