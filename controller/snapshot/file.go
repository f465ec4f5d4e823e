package snapshot

import (
	"errors"
	"fmt"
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

// A snapshot is a serialized image, which saves startup from replaying the whole log. As in Kafka,
// its name is its end offset and the epoch of its last record:
//
//	00000000000000004711-0000000003.checkpoint
//
// It contains record batches: a header, the records and a footer. A snapshot without a footer is
// incomplete and is ignored. Source: KIP-630.
const snapshotSuffix = ".checkpoint"

// RecordsPerBatch bounds a snapshot's batches.
const RecordsPerBatch = 1000

// ID identifies a snapshot by its end offset and the epoch of its last record.
type ID struct {
	End   kafka.Offset
	Epoch kafka.LeaderEpoch
}

// Name returns the snapshot's file name.
func (id ID) Name() string {
	return fmt.Sprintf("%020d-%010d%s", id.End, id.Epoch, snapshotSuffix)
}

func parseSnapshotName(name string) (ID, bool) {
	stem, ok := strings.CutSuffix(name, snapshotSuffix)
	end, epoch, two := strings.Cut(stem, "-")
	if !ok || !two || len(end) != 20 || len(epoch) != 10 {
		return ID{}, false
	}
	e, err1 := strconv.ParseInt(end, 10, 64)
	p, err2 := strconv.ParseInt(epoch, 10, 32)
	if err1 != nil || err2 != nil || e < 0 || p < 0 {
		return ID{}, false
	}
	return ID{kafka.Offset(e), kafka.LeaderEpoch(p)}, true
}

// Batches encodes an image as a snapshot, with at most recordsMax records per batch.
func Batches(img *image.Image, recordsMax int) []batch.Batch {
	timestamp, level := img.Provenance().Timestamp, MetadataLevel(img)
	var batches []batch.Batch
	next := kafka.Offset(0)
	add := func(b *batch.Builder) {
		built := b.At(next, img.Provenance().LeaderEpoch).Build()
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
	control(append([]record.Control{header}, img.ControlRecords()...)...)
	b := batch.NewBuilder()
	var value []byte
	for entry := range img.Records() {
		value = record.AppendVersion(value[:0], entry, record.VersionAt(entry, level))
		b.Append(timestamp, nil, value)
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

// List lists a directory's snapshots, the newest first.
func List(disk env.Disk, dir string) ([]ID, error) {
	entries, err := disk.List(dir)
	if err != nil {
		return nil, err
	}
	var found []ID
	for _, entry := range entries {
		if id, ok := parseSnapshotName(entry.Name); ok {
			found = append(found, id)
		}
	}
	order.Sort(found, func(a, b ID) int { return int(b.End - a.End) })
	return found, nil
}

// Corruption is the error of a snapshot that is incomplete or has a corrupt batch.
type Corruption struct {
	File  string
	Cause error
}

// Error implements error.
func (c Corruption) Error() string { return fmt.Sprintf("snapshot %s: %v", c.File, c.Cause) }

// Load reads the newest intact snapshot, or returns the empty image if there is none. It also
// returns the batches that the image omits, and any newer snapshots that are corrupt.
func Load(t *task.Task, disk env.Disk, dir string) (
	_ *image.Image, _ Proposal, corrupt []Corruption, _ error) {
	found, err := List(disk, dir)
	if err != nil {
		return nil, nil, nil, err
	}
	for _, id := range found {
		switch loaded, proposal, err := readSnapshot(t, disk, dir, id); {
		case err == nil:
			return loaded, proposal, corrupt, nil
		case errors.Is(err, ErrTorn), errors.Is(err, batch.ErrCorrupt):
			corrupt = append(corrupt, Corruption{dir + "/" + id.Name(), err})
		default:
			return nil, nil, nil, fmt.Errorf("%w: snapshot %s: %w", ErrMetadataLog, id.Name(), err)
		}
	}
	return image.Empty(), nil, corrupt, nil
}

// ErrTorn means that a snapshot is incomplete, as after a crash.
var ErrTorn = errors.New("the snapshot has no footer")

func readSnapshot(t *task.Task, disk env.Disk, dir string, id ID) (
	*image.Image, Proposal, error) {
	file, err := disk.Open(dir + "/" + id.Name())
	if err != nil {
		return nil, nil, err
	}
	defer file.Close()
	contents := make([]byte, file.Size())
	n, err := file.ReadAt(t, contents, 0)
	if err != nil {
		return nil, nil, err
	}
	return parse(contents[:n], id)
}

// Parse decodes a snapshot into an image. A snapshot that ends at offset 0 contributes only its
// voters: its other records are what kafka-storage proposes for a new cluster (KIP-1170), and may
// differ from what the first controller has written to the log.
func Parse(contents []byte, id ID) (*image.Image, error) {
	loaded, _, err := parse(contents, id)
	return loaded, err
}

func parse(contents []byte, id ID) (_ *image.Image, proposal Proposal, err error) {
	batches, err := split(contents)
	if err != nil {
		return nil, nil, err
	}
	delta := image.Empty().Begin()
	for _, b := range batches {
		if id.End == 0 && !b.IsControl() {
			proposal = append(proposal, b)
		} else if err := ApplyBatch(delta, b); err != nil {
			return nil, nil, err
		}
	}
	loaded, _, err := delta.Finish(image.Provenance{LastOffset: id.End - 1,
		LeaderEpoch: id.Epoch, Timestamp: lastTimestamp(batches[0])})
	return loaded, proposal, err
}

// split returns the batches of an intact snapshot. It runs before any record is decoded, because a
// misdirected write can leave valid batches of another file, which would look like a newer format.
func split(contents []byte) (batches []batch.Batch, _ error) {
	for len(contents) > 0 {
		b, rest, err := batch.Next(contents)
		if errors.Is(err, batch.ErrShort) {
			return nil, ErrTorn
		} else if err != nil {
			return nil, err
		}
		if err := b.Check(); err != nil {
			return nil, err
		}
		batches = append(batches, b)
		contents = rest
	}
	if len(batches) == 0 || !EndsWithFooter(batches[len(batches)-1]) {
		return nil, ErrTorn
	}
	if headerOf(batches[0]) == nil {
		return nil, fmt.Errorf("%w: the snapshot has no header", batch.ErrCorrupt)
	}
	return batches, nil
}

// headerOf returns the snapshot header with which a batch begins, or nil.
func headerOf(b batch.Batch) *record.SnapshotHeader {
	records := b.Records(batch.Limits{})
	if !b.IsControl() || !records.Next() {
		return nil
	}
	control, _ := record.ParseControl(records.Record().Key, records.Record().Value) // nil if invalid
	header, _ := control.(*record.SnapshotHeader)
	return header
}

// lastTimestamp returns the timestamp of the last log batch that a snapshot covers, if the header
// was written by Batches. It returns NoTimestamp for a header from Apache Kafka, which stamps its
// batches with the time of writing.
func lastTimestamp(header batch.Batch) kafka.Timestamp {
	if last := headerOf(header).LastContainedLogTimestamp; last == header.MaxTimestamp() {
		return last
	}
	return kafka.NoTimestamp
}

// EndsWithFooter reports whether b is a snapshot's footer. IsControl is not enough, because the
// header is also a control batch.
func EndsWithFooter(b batch.Batch) (footer bool) {
	records := b.Records(batch.Limits{})
	for b.IsControl() && records.Next() {
		kind, err := batch.ReadControl(records.Record())
		footer = err == nil && kind == batch.SnapshotFooter
	}
	return footer
}
