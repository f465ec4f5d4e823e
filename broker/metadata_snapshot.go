package broker

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"odradek/core/batch"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
	"odradek/core/order"
	"odradek/core/task"
)

// A snapshot is an image written down, so that a start need not replay the
// whole history. It is named after the offset behind the last record that it
// stands for, and that record's epoch, as Kafka names it:
//
//	00000000000000004711-0000000003.checkpoint
//
// Inside are batches like the log's own: a header, the records, a footer.
// Without its footer a snapshot isn't whole and is passed over. Source: KIP-630.
const snapshotSuffix = ".checkpoint"

// snapshotRecordsPerBatch bounds a snapshot's batches.
const snapshotRecordsPerBatch = 1000

type snapshotID struct {
	end   kafka.Offset
	epoch kafka.LeaderEpoch
}

func (id snapshotID) name() string {
	return fmt.Sprintf("%020d-%010d%s", id.end, id.epoch, snapshotSuffix)
}

func parseSnapshotName(name string) (snapshotID, bool) {
	stem, ok := strings.CutSuffix(name, snapshotSuffix)
	end, epoch, two := strings.Cut(stem, "-")
	if !ok || !two || len(end) != 20 || len(epoch) != 10 {
		return snapshotID{}, false
	}
	e, err1 := strconv.ParseInt(end, 10, 64)
	p, err2 := strconv.ParseInt(epoch, 10, 32)
	if err1 != nil || err2 != nil || e < 0 || p < 0 {
		return snapshotID{}, false
	}
	return snapshotID{kafka.Offset(e), kafka.LeaderEpoch(p)}, true
}

// metadataSnapshots writes down what is committed whenever the metadata log has grown by so
// much, beside whatever else happens. Without a snapshot only the next start takes longer, so
// nothing else fails with it: if there is no room, it is tried again when the log has grown by
// as much once more. Any other failure of the disk ends the node.
type metadataSnapshots struct {
	shard *Shard
	// bytes is how much a start would have to replay.
	bytes int64
	// newest is the newest snapshot, the zero value if there is none.
	newest snapshotID
	// writing is set while a task writes a snapshot.
	writing bool
	written task.Signal
}

// grown takes note of what was committed.
func (m *metadataSnapshots) grown(bytes int) {
	m.bytes += int64(bytes)
	if m.writing || !m.due() {
		return
	}
	m.writing = true
	m.shard.world.Loop.Spawn("write a metadata snapshot", func(t *task.Task) {
		for m.due() {
			m.bytes = 0
			if err := m.write(t); err != nil {
				m.shard.world.Trace.Event("no snapshot", err.Error(), 0, 0)
				m.shard.diskFailed(err)
			}
		}
		m.writing = false
		m.written.Broadcast()
	})
}

// due reports whether a snapshot is to be written. The first has the broker's registration.
func (m *metadataSnapshots) due() bool {
	return m.bytes >= m.shard.node.MetadataSnapshotBytes && m.shard.metadataLoader.publishing &&
		!m.shard.stopping
}

// finish waits until no snapshot is being written, and keeps a new one from being begun: the
// node stops.
func (m *metadataSnapshots) finish(t *task.Task) {
	m.shard.metadataLoader.moved.Broadcast()
	for m.writing {
		// Without a deadline the wait only ends by a notification.
		_ = m.written.Wait(t, kafka.Never, "a metadata snapshot to be written")
	}
}

// write writes the committed image down, then lets go of the history before it and of older
// snapshots. Every shard has applied it before: the history is what tells the next start to
// delete the logs of a topic that was removed.
func (m *metadataSnapshots) write(t *task.Task) error {
	now, history := m.shard.metadataLoader.image, m.shard.metadataLog.leader.Log
	id := snapshotID{now.Provenance().LastOffset + 1, now.Provenance().LeaderEpoch}
	for !m.shard.metadataLoader.isApplied(now.Provenance().LastOffset) {
		if m.shard.stopping {
			return nil
		}
		// Without a deadline the wait only ends by a notification.
		_ = m.shard.metadataLoader.moved.Wait(t, kafka.Never, "all shards to apply the metadata")
	}
	dir := history.Dir()
	var contents []byte
	most := m.shard.world.Limit("records per batch of a snapshot", 1, snapshotRecordsPerBatch)
	m.shard.world.Beside(t, func() { contents = slices.Concat(snapshotBatches(now, most)...) })
	disk, name := m.shard.world.Disk, dir+"/"+id.name()
	err := env.ReplaceFile(t, disk, name, name+".tmp", contents)
	if err == nil {
		err = disk.SyncDir(t, dir)
	}
	if err != nil {
		return fmt.Errorf("write the metadata snapshot %s: %w", id.name(), err)
	}
	m.shard.world.Trace.Event("snapshot", kafka.MetadataTopic, int64(id.end), int64(len(contents)))
	if id.end < m.newest.end || id.end > history.LogEndOffset() {
		return nil // a leader's snapshot has arrived meanwhile, and its install replaces the log
	}
	m.newest = id
	if err := history.DeleteRecords(id.end); err != nil {
		return err
	}
	names, err := snapshots(disk, dir)
	if err != nil {
		return err
	}
	for _, old := range names {
		if old.end < id.end {
			// One that stays behind is only old: the next snapshot tries again.
			_ = m.shard.world.Disk.Remove(dir + "/" + old.name())
		}
	}
	return nil
}

func snapshotBatches(now *image.Image, recordsMax int) []batch.Batch {
	timestamp, level := now.Provenance().Timestamp, metadataLevel(now)
	var batches []batch.Batch
	next := kafka.Offset(0)
	add := func(b *batch.Builder) {
		built := b.At(next, now.Provenance().LeaderEpoch).Build()
		next = built.NextOffset()
		batches = append(batches, built)
	}
	control := func(all ...record.Control) {
		b := batch.NewBuilder().Control()
		for _, c := range all {
			b.Append(timestamp, record.AppendControlKey(nil, c), record.AppendControl(nil, c))
		}
		add(b)
	}
	header := &record.SnapshotHeader{LastContainedLogTimestamp: timestamp}
	control(append([]record.Control{header}, now.ControlRecords()...)...)
	b := batch.NewBuilder()
	for entry := range now.Records() {
		b.Append(timestamp, nil, record.AppendVersion(nil, entry, record.VersionAt(entry, level)))
		if int(b.Count()) == recordsMax {
			add(b)
			b = batch.NewBuilder()
		}
	}
	if b.Count() > 0 {
		add(b)
	}
	control(&record.SnapshotFooter{})
	return batches
}

// snapshots lists a directory's snapshots, the newest first.
func snapshots(disk env.Disk, dir string) ([]snapshotID, error) {
	entries, err := disk.List(dir)
	if err != nil {
		return nil, err
	}
	var found []snapshotID
	for _, entry := range entries {
		if id, ok := parseSnapshotName(entry.Name); ok {
			found = append(found, id)
		}
	}
	order.Sort(found, func(a, b snapshotID) int { return int(b.end - a.end) })
	return found, nil
}

// errNoSnapshot means that the history is to be replayed from its beginning.
var errNoSnapshot = errors.New("no snapshot")

// loadSnapshot reads the newest snapshot that is whole.
func loadSnapshot(t *task.Task, disk env.Disk, dir string) (*image.Image, error) {
	found, err := snapshots(disk, dir)
	if err != nil {
		return nil, err
	}
	for _, id := range found {
		loaded, err := readSnapshot(t, disk, dir, id)
		if err == nil {
			return loaded, nil
		}
		if !errors.Is(err, errTornSnapshot) {
			return nil, fmt.Errorf("%w: snapshot %s: %w", ErrMetadataLog, id.name(), err)
		}
	}
	return nil, errNoSnapshot
}

// errTornSnapshot means that a crash kept the snapshot from its end.
var errTornSnapshot = errors.New("the snapshot has no footer")

func readSnapshot(t *task.Task, disk env.Disk, dir string, id snapshotID) (*image.Image, error) {
	file, err := disk.Open(dir + "/" + id.name())
	if err != nil {
		return nil, err
	}
	defer file.Close()
	contents := make([]byte, file.Size())
	n, err := file.ReadAt(t, contents, 0)
	if err != nil {
		return nil, err
	}
	return parseSnapshot(contents[:n], id)
}

// parseSnapshot makes an image of a snapshot's bytes.
func parseSnapshot(contents []byte, id snapshotID) (_ *image.Image, err error) {
	delta := image.Empty().Begin()
	whole := false
	timestamp := kafka.NoTimestamp
	for rest := contents; len(rest) > 0; {
		var b batch.Batch
		if b, rest, err = batch.Next(rest); errors.Is(err, batch.ErrShort) {
			return nil, errTornSnapshot
		} else if err != nil {
			return nil, err
		}
		if err := b.Check(); err != nil {
			return nil, err
		}
		if err := applyBatch(delta, b); err != nil {
			return nil, err
		}
		whole, timestamp = endsWithFooter(b), b.MaxTimestamp()
	}
	if !whole {
		return nil, errTornSnapshot
	}
	loaded, _, err := delta.Finish(image.Provenance{LastOffset: id.end - 1,
		LeaderEpoch: id.epoch, Timestamp: timestamp})
	return loaded, err
}

// endsWithFooter reports whether a batch is the last of a snapshot. The first is one of control
// records, too.
func endsWithFooter(b batch.Batch) (footer bool) {
	records := b.Records(batch.Limits{})
	for b.IsControl() && records.Next() {
		kind, err := batch.ReadControl(records.Record())
		footer = err == nil && kind == batch.SnapshotFooter
	}
	return footer
}
