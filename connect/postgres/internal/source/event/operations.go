package event

import (
	"time"

	"odradek/connect"
	"odradek/connect/data"
	"odradek/connect/internal/exact"
	"odradek/connect/postgres/internal/source/catalog"
	"odradek/connect/postgres/internal/source/replication"
)

// Marker is a row's place in a snapshot.
type Marker int

// The places in a snapshot.
const (
	Middle Marker = iota
	First
	FirstInTable
	LastInTable
	Last
	Incremental
)

// The values of source.snapshot.
var (
	markers = [...]any{
		"true", "first", "first_in_data_collection", "last_in_data_collection", "last", "incremental"}
	streamed any = "false"
)

// Read adds a row of the snapshot at lsn.
func (b *Builder) Read(t *Table, cells []replication.Cell, lsn replication.LSN, m Marker) error {
	b.start(lsn, len(t.Columns))
	row, err := b.decode(t, cells, false)
	if err == nil {
		b.addEvent(t, "r", markers[m], nil, row, b.headers)
	}
	return err
}

// Change adds the records for an insert, update, delete or truncate.
func (b *Builder) Change(t *Table, m *replication.Message) error {
	b.start(m.LSN, len(t.Columns))
	switch {
	case m.Kind == replication.Insert && !b.Skipped.Create && !b.RemovalsOnly:
		row, err := b.decode(t, m.New, false)
		if err != nil {
			return err
		}
		b.create(t, row, b.headers)
	case m.Kind == replication.Update && !b.Skipped.Update:
		return b.update(t, m)
	case m.Kind == replication.Delete && !b.Skipped.Delete:
		row, err := b.decode(t, m.Old, true)
		if err != nil {
			return err
		}
		b.delete(t, row, b.headers)
	case m.Kind == replication.Truncate && !b.Skipped.Truncate:
		b.truncate(t)
	}
	return nil
}

// truncate gives the event a millisecond of its own. It is in one partition, and a sink orders it
// against the unwrapped rows of the others by the records' timestamps.
func (b *Builder) truncate(t *Table) {
	headers := append([]connect.Header{{Key: exact.Truncate, Value: []byte(t.Name.String())}},
		b.headers...)
	time.Sleep(time.Millisecond)
	b.readClock()
	b.addEvent(t, "t", streamed, nil, nil, headers)
	time.Sleep(time.Millisecond)
	b.readClock()
}

func (b *Builder) create(t *Table, row []any, headers []connect.Header) {
	b.addEvent(t, "c", streamed, nil, row, headers)
}

func (b *Builder) delete(t *Table, row []any, headers []connect.Header) {
	b.addEvent(t, "d", streamed, row, nil, headers)
	if b.Tombstones {
		b.add(t.Topic, b.key(t, row), data.Value{}, b.withNotes(headers, t, rows{oldKey: true}))
	}
}

func (b *Builder) update(t *Table, m *replication.Message) error {
	m.FillUnchanged()
	after, err := b.decode(t, m.New, false)
	if err != nil {
		return err
	}
	var before []any
	if len(m.Old) > 0 {
		if before, err = b.decode(t, m.Old, true); err != nil {
			return err
		}
		if t.keyChanged(m, before, after) {
			b.changeKey(t, before, after)
			return nil
		}
		if b.SkipUnchanged && t.valueUnchanged(m) {
			return nil
		}
	}
	if !b.RemovalsOnly {
		b.addEvent(t, "u", streamed, before, after, b.headers)
	}
	return nil
}

func (b *Builder) changeKey(t *Table, before, after []any) {
	withNew := b.keyHeaders(exact.NewKey, b.key(t, after))
	withOld := b.keyHeaders(exact.OldKey, b.key(t, before))
	if b.RemovalsOnly {
		withNew = b.headers // omit the new-key header, since no create event follows
	}
	if !b.Skipped.Delete {
		b.delete(t, before, withNew)
	}
	if !b.Skipped.Create && !b.RemovalsOnly {
		b.create(t, after, withOld)
	}
}

func (b *Builder) addEvent(t *Table, op, marker any, before, after []any, h []connect.Header) {
	keyed, has := after, rows{before: before != nil, after: after != nil, oldKey: after == nil}
	if has.oldKey {
		keyed = before
	}
	b.add(t.Topic, b.key(t, keyed), b.envelope(t, op, marker, before, after), b.withNotes(h, t, has))
}

// Message adds the record for a call of pg_logical_emit_message.
func (b *Builder) Message(m *replication.Message) {
	b.start(m.LSN, 0)
	content, _ := b.content.Decode(m.Content) // accepts any bytes
	value := b.newValue(b.message, "m", b.now.ms, b.source("", "", streamed), b.count(catalog.Name{}),
		b.newStruct(b.messageBody, m.Label, content))
	b.add(b.Prefix+".message", b.newValue(messageKeySchema, m.Label), value, nil)
}
