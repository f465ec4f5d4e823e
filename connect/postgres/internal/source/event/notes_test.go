package event_test

import (
	"testing"

	"odradek/connect/postgres/internal/source/catalog"
	"odradek/connect/postgres/internal/source/event"
	"odradek/connect/postgres/internal/source/replication"
)

// numericReader returns a function that adds a row with one unscaled numeric to a batch.
func numericReader(tb testing.TB, text string) func() {
	b := event.NewBuilder(event.Options{ContextHeaders: true})
	numeric := catalog.Type{Name: "numeric", Kind: catalog.Base, Modifier: -1}
	codec, _ := event.ColumnModes{}.Codec(numeric)
	table, err := b.NewTable(catalog.Name{},
		[]event.Column{{ColumnCodec: codec, Name: "price", Type: "numeric", InValue: true}}, nil)
	if err != nil {
		tb.Fatal(err)
	}
	row := []replication.Cell{{Kind: replication.Text, Text: text}}
	return func() {
		if len(b.Records) == 1000 {
			b.Reset()
		}
		if err := b.Read(table, row, 1, event.Middle); err != nil {
			tb.Fatal(err)
		}
	}
}

func BenchmarkNotes(b *testing.B) {
	for _, text := range []string{"19.9", "19.90"} {
		b.Run(text, func(b *testing.B) {
			read := numericReader(b, text)
			for b.Loop() {
				read()
			}
		})
	}
}
