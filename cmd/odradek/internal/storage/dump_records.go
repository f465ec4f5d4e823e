package storage

import (
	"fmt"
	"strconv"
	"strings"
	"unicode/utf8"

	"odradek/client/admin/recordjson"
	"odradek/cmd/internal/cli"
	"odradek/core/base/units"
	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/metadata/record"
)

// shownBytesMax is the length at which keys and values are truncated without --full.
const shownBytesMax = 120

// showRecords shows or verifies the records of a batch.
func (d *dump) showRecords(w *segmentWalk, b batch.Batch) {
	var limits batch.Limits
	if !d.full {
		limits.SkipAbove = batch.LargeRecordBytes
	}
	records := b.Records(limits)
	last, omitted := int32(-1), int64(b.RecordCount())
	for records.Next() {
		omitted--
		r := records.Record()
		if r.OffsetDelta <= last || r.OffsetDelta > b.LastOffsetDelta() {
			d.problem(w.position, "record %d of the batch at offset %d is out of order",
				b.Offset(r), b.BaseOffset())
		}
		last = r.OffsetDelta
		decoded := d.coordinatorRecord(w, b, r)
		switch {
		case d.verify:
		case *d.asJSON:
			d.recordJSON(b, r, decoded)
		default:
			d.recordLine(b, r, decoded)
		}
	}
	if err := records.Err(); err != nil {
		d.problem(w.position, "the records of the batch at offset %d: %v", b.BaseOffset(), err)
	} else if omitted > 0 && !d.verify {
		fmt.Fprintf(d.console.Err, "%s: omitted %s above %s in the batch at offset %d; pass --full\n",
			d.file, units.Plural(omitted, "record"), units.ByteSize(batch.LargeRecordBytes),
			b.BaseOffset())
	}
}

// recordJSON prints a record as JSON: decoded if its type is known, otherwise with its raw key,
// value and headers.
func (d *dump) recordJSON(b batch.Batch, r batch.Record, decoded *recordjson.InternalRecord) {
	fields := []rowField{
		{"offset", int64(b.Offset(r))},
		{"timestamp", units.Timestamp(b.Timestamp(r))},
	}
	if decoded != nil {
		d.json("record", append(fields, rowField{"record", decoded.Type}, rowField{"key", decoded.Key},
			rowField{"value", decoded.Value}))
		return
	}
	if meaning := d.decode(b, r); meaning != "" {
		d.json("record", append(fields, rowField{"meaning", meaning}))
		return
	}
	add := func(name string, bytes []byte) {
		text, encoded := recordjson.TextOrBase64(bytes)
		fields = append(fields, rowField{name, text})
		if encoded != "" {
			fields = append(fields, rowField{name + " base64", encoded})
		}
	}
	add("key", r.Key)
	add("value", r.Value)
	var headers []recordjson.Header
	for _, h := range r.Headers {
		header := recordjson.Header{Name: h.Key}
		header.Value, header.ValueBase64 = recordjson.TextOrBase64(h.Value)
		headers = append(headers, header)
	}
	if headers != nil {
		fields = append(fields, rowField{"headers", headers})
	}
	d.json("record", fields)
}

func (d *dump) recordLine(b batch.Batch, r batch.Record, decoded *recordjson.InternalRecord) {
	text := d.decode(b, r)
	if decoded != nil {
		text = recordText(decoded)
	}
	if text == "" {
		text = fmt.Sprintf("key %s value %s", d.quoted(r.Key), d.quoted(r.Value))
		for _, h := range r.Headers {
			text += fmt.Sprintf(" %s=%s", h.Key, d.quoted(h.Value))
		}
	}
	text = cli.Escape(text)
	when := units.Timestamp(b.Timestamp(r))
	if !d.isTerminal() {
		fmt.Fprintf(d.out, "record\t%d\t%d\t%s\n", b.Offset(r), int64(when), text)
		return
	}
	fmt.Fprintf(d.out, "%15d  %s  %s\n", b.Offset(r), when, text)
}

// quoted formats a key or value as quoted text, hexadecimal or null.
func (d *dump) quoted(bytes []byte) string {
	if bytes == nil {
		return "null"
	}
	shown, more := bytes, ""
	if !d.full && len(bytes) > shownBytesMax {
		shown, more = bytes[:shownBytesMax], fmt.Sprintf("... (%s)", units.ByteSize(len(bytes)))
	}
	if utf8.Valid(bytes) {
		return strconv.Quote(string(shown)) + more
	}
	return fmt.Sprintf("0x%x%s", shown, more)
}

// decode returns the text form of a control or metadata record, or "" for other and unknown types.
func (d *dump) decode(b batch.Batch, r batch.Record) string {
	switch {
	case b.IsControl():
		return decodeControl(r)
	case d.inMetadata():
		entry, err := record.Parse(r.Value)
		if err != nil {
			return ""
		}
		return fmt.Sprintf("%v %s", entry.Key(), fieldsOf(entry))
	}
	return ""
}

// inMetadata reports whether the current file is a segment or snapshot of the metadata log.
func (d *dump) inMetadata() bool {
	return strings.Contains(d.file, kafka.MetadataTopic) || strings.HasSuffix(d.file, ".checkpoint")
}

func decodeControl(r batch.Record) string {
	kind, err := batch.ReadControl(r)
	if err != nil {
		return "malformed control record: " + err.Error()
	}
	if kind == batch.Abort || kind == batch.Commit {
		name := map[batch.ControlType]string{batch.Abort: "abort", batch.Commit: "commit"}[kind]
		marker, err := batch.ReadMarker(r)
		if err != nil {
			return name + ": " + err.Error()
		}
		return fmt.Sprintf("%s by coordinator epoch %d", name, marker.CoordinatorEpoch)
	}
	control, err := record.ParseControl(r.Key, r.Value)
	if err != nil {
		return fmt.Sprintf("control record of type %d", kind)
	}
	return strings.TrimPrefix(fmt.Sprintf("%T", control), "*record.") + " " + fieldsOf(control)
}
