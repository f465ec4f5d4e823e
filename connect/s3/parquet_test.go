package s3

import (
	"bytes"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/parquet-go/parquet-go"

	"odradek/connect/data"
	"odradek/dev/testkit/script"
)

var keep = flag.String("keep", "", "a directory that receives the Parquet files, for other readers")

func optionalStruct(fields ...data.Field) *data.Schema {
	return &data.Schema{Type: data.TypeStruct, Optional: true, Fields: fields}
}

func optionalField(name string, t data.Type, logical string) data.Field {
	return data.Field{Name: name, Schema: &data.Schema{Type: t, Name: logical, Optional: true}}
}

func decimalField(name, scale, precision string) data.Field {
	f := optionalField(name, data.TypeBytes, data.DecimalName)
	f.Schema.Parameters = []data.Parameter{
		{Name: "scale", Value: scale}, {Name: "connect.decimal.precision", Value: precision}}
	return f
}

func row(s *data.Schema, values ...any) *data.Struct {
	return &data.Struct{Schema: s, Values: values}
}

// copies makes the rows of a test span several chunks.
const copies = 3000

func encodeParquet(t *testing.T, codec string, rows ...*data.Struct) *bytes.Reader {
	p, buffer := parquetFormat{Codec: codec}, objectBuffer{Schema: rows[0].Schema}
	var records []byte
	for _, r := range slices.Repeat(rows, copies) {
		record, err := p.Append(nil, data.Value{Schema: r.Schema, Data: r})
		if err != nil {
			t.Fatal(err)
		}
		buffer.Add(record)
		records = append(records, p.Normalize(record, r.Schema)...)
	}
	file, err := p.Encode(&buffer)
	if err == nil && *keep != "" {
		err = os.WriteFile(filepath.Join(*keep, t.Name()+p.Extension()), file, 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
	if decoded, err := p.Decode(file); err != nil || !bytes.Equal(decoded, records) {
		t.Errorf("the decoded records differ: %v", err)
	}
	return bytes.NewReader(file)
}

// describeParquet prints a file's schema and its last rows, with the levels of each value.
func describeParquet(t *testing.T, file *bytes.Reader, count int) string {
	r := parquet.NewReader(file)
	defer r.Close()
	rows := make([]parquet.Row, count)
	if err := r.SeekToRow(int64(count * (copies - 1))); err != nil {
		t.Fatal(err)
	}
	if n, err := r.ReadRows(rows); n != count {
		t.Fatal(n, err)
	}
	text := r.Schema().String() + "\n"
	for _, values := range rows {
		for _, v := range values {
			text += fmt.Sprintf("\ncolumn %d R%d D%d %q",
				v.Column(), v.RepetitionLevel(), v.DefinitionLevel(), v.String())
		}
		text += "\n"
	}
	return text
}

func TestParquetNesting(t *testing.T) {
	array := func(s *data.Schema) *data.Schema {
		return &data.Schema{Type: data.TypeArray, Value: s, Optional: true}
	}
	text := &data.Schema{Type: data.TypeString}
	item := optionalStruct(data.Field{Name: "tags", Schema: array(text)},
		optionalField("id", data.TypeInt32, ""))
	s := optionalStruct(data.Field{Name: "items", Schema: array(item)},
		data.Field{Name: "by name", Schema: &data.Schema{Type: data.TypeMap, Key: text, Value: item}})
	full, empty := row(item, []any{"a", ""}, int32(1)), row(item, []any{}, nil)
	for codec := range parquetCodecs {
		file := encodeParquet(t, codec,
			row(s, []any{full, nil, empty, full}, data.Map{{Key: "x", Value: full}, {Key: "y"}}),
			row(s, []any{}, data.Map{}),
			row(s, nil, data.Map{{Key: "", Value: row(item, nil, int32(0))}}))
		script.Check(t, "testdata/parquet_nested.txt", describeParquet(t, file, 3))
	}
}

func TestParquetTypes(t *testing.T) {
	s := optionalStruct(
		optionalField("tiny", data.TypeInt8, ""), optionalField("small", data.TypeInt16, ""),
		optionalField("float", data.TypeFloat32, ""), optionalField("double", data.TypeFloat64, ""),
		optionalField("flag", data.TypeBoolean, ""), optionalField("text", data.TypeString, "unknown"),
		optionalField("bytes", data.TypeBytes, ""), optionalField("date", data.TypeInt32, data.DateName),
		optionalField("time", data.TypeInt32, data.TimeName),
		optionalField("at", data.TypeInt64, data.TimestampName),
		optionalField("local", data.TypeInt64, debeziumTime+"MicroTimestamp"),
		decimalField("price", "2", "9"), decimalField("wide", "2", "50"))
	file := encodeParquet(t, "snappy",
		row(s, int8(-1), int16(-300), float32(0.5), -2.25, true, "é", []byte{0, 255}, int32(19000),
			int32(3723004), int64(1700000000123), int64(1700000000123456), []byte{0xfb, 0x1e}, []byte{1}),
		row(s, int8(0), nil, nil, 0.0, false, "", []byte{}, nil, nil, nil, nil, []byte{5}, nil))
	script.Check(t, "testdata/parquet_types.txt", describeParquet(t, file, 2))
}

// Query engines skip row groups and pages by their bounds, so wrong bounds would hide rows.
func TestParquetDecimalBounds(t *testing.T) {
	s := optionalStruct(decimalField("n", "0", ""))
	low, high := []byte{0xfe, 0}, []byte{1, 0}
	r := encodeParquet(t, "none", row(s, []byte{5}), row(s, low), row(s, high), row(s, []byte{0xff}))
	file, err := parquet.OpenFile(r, r.Size())
	if err != nil {
		t.Fatal(err)
	}
	group, page := file.Metadata().RowGroups[0].Columns[0].MetaData.Statistics, file.ColumnIndexes()[0]
	got := [][]byte{group.MinValue, group.MaxValue, page.MinValues[0], page.MaxValues[0]}
	if !reflect.DeepEqual(got, [][]byte{low, high, low, high}) {
		t.Errorf("the bounds are %x", got)
	}
}

func TestParquetRejectedValues(t *testing.T) {
	text := optionalField("a", data.TypeString, "")
	for want, r := range map[string]*data.Struct{
		"without fields":  row(optionalStruct()),
		"not UTF-8":       row(optionalStruct(text), "\xff"),
		"requires string": row(optionalStruct(text), int8(1)),
		"1 to 2 digits":   row(optionalStruct(decimalField("a", "0", "2")), []byte{100}),
		"4096 columns":    row(optionalStruct(slices.Repeat([]data.Field{text}, maxColumns+1)...)),
	} {
		_, err := new(parquetFormat).Append(nil, data.Value{Schema: r.Schema, Data: r})
		if !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("got %v, want %s", err, want)
		}
	}
}
