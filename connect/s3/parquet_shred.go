package s3

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"reflect"
	"slices"
	"unicode/utf8"

	"github.com/parquet-go/parquet-go"

	"odradek/connect/data"
)

// A buffered row is a sequence of cells followed by endOfRow. A cell consists of:
//   - its column index plus 1, as a uvarint
//   - its repetition and definition levels, one byte each
//   - its length plus 1, or 0 for null, as a uvarint
//   - its value in Parquet's plain encoding
const endOfRow = 0

// maxCells bounds a row. A null in an array of structs takes one cell for each field.
const maxCells = 1 << 20

type levels struct {
	repetition, definition byte
	depth                  byte // the number of enclosing arrays and maps
}

// shredder splits a nested value into cells.
type shredder struct {
	out   []byte
	cells int
}

func (s *shredder) cell(column int, l levels, length int) {
	s.cells++
	s.out = append(binary.AppendUvarint(s.out, uint64(column+1)), l.repetition, l.definition)
	s.out = binary.AppendUvarint(s.out, uint64(length+1))
}

func (s *shredder) nulls(n *parquetNode, l levels) {
	for column := n.first; column < n.end; column++ {
		s.cell(column, l, -1)
	}
}

func (s *shredder) value(n *parquetNode, v any, l levels) error {
	switch {
	case s.cells > maxCells:
		return fmt.Errorf("the record has more than %d values; use JsonFormat", maxCells)
	case v == nil && n.optional:
		s.nulls(n, l)
		return nil
	case data.TypeOf(v) != n.schema.Type:
		return fmt.Errorf("the schema requires %s, but the value is %T", n.schema.Type, v)
	case n.optional:
		l.definition++
	}
	switch v := v.(type) {
	case *data.Struct:
		for i, child := range n.children {
			if err := s.value(child, v.Values[i], l); err != nil {
				return fmt.Errorf("field %q: %w", n.schema.Fields[i].Name, err)
			}
		}
		return nil
	case []any:
		return s.repeat(n, len(v), l, func(i int, l levels) error {
			return s.value(n.children[0], v[i], l)
		})
	case data.Map:
		return s.repeat(n, len(v), l, func(i int, l levels) error {
			return cmp.Or(s.value(n.children[0], v[i].Key, l), s.value(n.children[1], v[i].Value, l))
		})
	}
	return s.leaf(n, v, l)
}

func (s *shredder) repeat(
	n *parquetNode, count int, l levels, element func(int, levels) error,
) error {
	if count == 0 {
		s.nulls(n, l)
	}
	l.definition++
	l.depth++
	for i := range count {
		if err := element(i, l); err != nil {
			return err
		}
		l.repetition = l.depth
	}
	return nil
}

func (s *shredder) leaf(n *parquetNode, v any, l levels) (err error) {
	var buffer [8]byte
	plain := buffer[:0]
	switch v := v.(type) {
	case string:
		if !utf8.ValidString(v) { // readers would reject the whole column
			return errors.New("the string is not UTF-8; use ByteArrayConverter")
		}
		s.cell(n.first, l, len(v))
		s.out = append(s.out, v...)
		return nil
	case []byte:
		if plain = v; n.decimal != nil {
			plain, err = n.decimal.encode(v)
		}
	case bool:
		plain = parquet.BooleanValue(v).AppendBytes(plain)
	case int8, int16, int32:
		plain = binary.LittleEndian.AppendUint32(plain, uint32(reflect.ValueOf(v).Int()))
	case int64:
		plain = binary.LittleEndian.AppendUint64(plain, uint64(v))
	case float32:
		plain = binary.LittleEndian.AppendUint32(plain, math.Float32bits(v))
	case float64:
		plain = binary.LittleEndian.AppendUint64(plain, math.Float64bits(v))
	}
	s.cell(n.first, l, len(plain))
	s.out = append(s.out, plain...)
	return err
}

// readRow appends the cells of the first row in column order, and returns the remaining rows.
func readRow(dst []parquet.Value, rows []byte, kinds []parquet.Kind) ([]parquet.Value, []byte) {
	next := func() int {
		n, size := binary.Uvarint(rows)
		rows = rows[size:]
		return int(n) - 1
	}
	start := len(dst)
	for column := next(); column >= 0; column = next() {
		repetition, definition := int(rows[0]), int(rows[1])
		rows = rows[2:]
		var value parquet.Value
		if length := next(); length >= 0 {
			value, rows = kinds[column].Value(rows[:length]), rows[length:]
		}
		dst = append(dst, value.Level(repetition, definition, column))
	}
	if row := dst[start:]; len(row) > len(kinds) {
		slices.SortStableFunc(row, func(a, b parquet.Value) int { return a.Column() - b.Column() })
	}
	return dst, rows
}

// appendRow is the inverse of readRow.
func appendRow(dst []byte, row parquet.Row) []byte {
	s := shredder{out: dst}
	for _, v := range row {
		l := levels{repetition: byte(v.RepetitionLevel()), definition: byte(v.DefinitionLevel())}
		if v.IsNull() {
			s.cell(v.Column(), l, -1)
			continue
		}
		plain := v.Bytes()
		s.cell(v.Column(), l, len(plain))
		s.out = append(s.out, plain...)
	}
	return append(s.out, endOfRow)
}
