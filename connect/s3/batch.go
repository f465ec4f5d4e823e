package s3

import (
	"time"

	"odradek/connect"
	"odradek/connect/data"
)

// batch holds the buffered records of one partition, which are archived all or not at all.
type batch struct {
	offsetRange
	partition      connect.TopicPartition
	records, bytes int
	schema         *data.Schema // of the last value
	firstTime      time.Time    // by timestamp.extractor
	writtenAt      time.Time    // when the last record was added
	scheduled      int64        // the rotate.schedule.interval.ms period of its first record

	objects     []*object
	directories map[directory][]*object // one object per view
	// The most recently used entry of directories.
	lastDirectory directory
	lastObjects   []*object

	surveyed bool    // its partition has no survey, which saves a lookup for each record
	replay   *replay // set if the bucket already has this range
	manifest string  // the key of its intent's manifest, if any
	err      error   // why publishing failed
}

// object holds one view of the records of a batch that belong in one directory.
type object struct {
	objectBuffer
	upload
	batch       *batch
	view        *view
	stem        string
	first, last int64 // offsets, inclusive

	body     []byte
	etag     string
	existing *label // of the object that already has its key
}

// replays reports whether b is a replay that has yet to end at offset.
func (b *batch) replays(offset int64) bool { return b.replay != nil && offset < b.replay.End }

// find returns the objects of a directory, or nil.
func (b *batch) find(d directory) []*object {
	if b.lastObjects == nil || d != b.lastDirectory {
		b.lastDirectory, b.lastObjects = d, b.directories[d]
	}
	return b.lastObjects
}

// addDirectory starts an object for each view.
func (b *batch) addDirectory(d directory, stem string, views []view, offset int64) {
	for i := range views {
		o := &object{batch: b, view: &views[i], stem: stem, first: offset}
		b.objects, b.directories[d] = append(b.objects, o), append(b.directories[d], o)
	}
}

// add appends the current record of the objects' views, and returns the bytes that it buffered.
func (b *batch) add(objects []*object, offset int64) (bytes int) {
	for _, o := range objects {
		if b.replay != nil && b.replay.byContents {
			o.view.encoded = o.view.Normalize(o.view.encoded, o.view.schema)
		}
		o.Add(o.view.encoded)
		if o.Schema, o.last = o.view.schema, offset; b.replay != nil {
			o.Discard()
		} else {
			bytes += len(o.view.encoded)
		}
	}
	b.records, b.bytes, b.End = b.records+1, b.bytes+bytes, offset+1
	return bytes
}
