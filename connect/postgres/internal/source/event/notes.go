package event

import (
	"math"
	"slices"

	"odradek/connect"
	"odradek/connect/data"
	"odradek/connect/internal/exact"
)

// loss is a cell that Debezium's format cannot represent.
type loss struct {
	column         int
	old, unchanged bool
	text           string
	sent           any
}

// rows says which rows of a change one record has, and which of them supplies its key.
type rows struct{ before, after, oldKey bool }

// lose records a loss, and warns once per column if the value sent is not even an approximation.
func (b *Builder) lose(t *Table, l loss) {
	b.losses = append(b.losses, l)
	c := &t.Columns[l.column]
	merges := c.Type != "numeric" || l.sent == nil // trailing zeros do not distinguish rows
	if merges && !c.warnedAsKey && slices.Contains(t.key, l.column) {
		c.warnedAsKey = true
		b.Logger.Warn("different rows can get the same record key; do not compact the topic, or "+
			"choose another key with message.key.columns", "table", t.Name.String(), "column", c.Name)
	}
	n, _ := l.sent.(int64)
	if c.warned || l.sent != nil && n != math.MaxInt64 && n != math.MinInt64 {
		return
	}
	c.warned = true
	remedies := map[string]string{"numeric": "decimal.handling.mode=string",
		"interval": "interval.handling.mode=string", "timestamp": "time.precision.mode=isostring"}
	b.Logger.Warn("NaN, infinity or a value out of range is sent as null or as the largest value; "+
		"for consumers other than postgres-sink, set "+remedies[c.Type],
		"table", t.Name.String(), "column", c.Name)
}

// withNotes returns a record's headers with a note for each loss in its key, value and key header.
func (b *Builder) withNotes(headers []connect.Header, t *Table, has rows) []connect.Header {
	notes := b.notes[:0]
	for _, l := range b.losses {
		c := &t.Columns[l.column]
		add := func(path ...string) {
			kept := append(b.paths.take(len(path))[:0], path...)
			n := exact.NewNote(kept, c.Type, l.text, data.Value{Schema: &c.Schema, Data: l.sent})
			n.Unchanged = l.unchanged
			notes = append(notes, n)
		}
		switch {
		case c.Mask != nil:
		case c.InValue && l.old && has.before:
			add(exact.Value, "before", c.field)
		case c.InValue && !l.old && has.after:
			add(exact.Value, "after", c.field)
		}
		switch {
		case !slices.Contains(t.key, l.column):
		case l.old == has.oldKey:
			add(exact.Key, c.field)
		case len(headers) > len(b.headers): // from keyHeaders
			add(headers[0].Key, c.field)
		}
	}
	if b.notes = notes; len(notes) == 0 {
		return headers
	}
	start := len(b.noteText)
	b.noteText = notes.Append(b.noteText)
	return append(append(b.noteHeaders.take(len(headers) + 1)[:0], headers...),
		connect.Header{Key: exact.Header, Value: slices.Clip(b.noteText[start:])})
}
