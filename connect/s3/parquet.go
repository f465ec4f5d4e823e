package s3

import (
	"bytes"
	"errors"
	"io"

	"github.com/parquet-go/parquet-go"
	"github.com/parquet-go/parquet-go/compress"

	"odradek/connect/data"
)

const (
	// maxTables bounds the cache of translated schemas.
	maxTables = 64
	// pageMemory is shared by the page buffers of all columns.
	pageMemory = 4 << 20
	// rowsPerWrite is how many rows are passed to the Parquet writer at a time.
	rowsPerWrite = 64
)

var parquetCodecs = map[string]struct {
	codec  compress.Codec
	suffix string
}{
	"none":         {&parquet.Uncompressed, ""},
	"uncompressed": {&parquet.Uncompressed, ""},
	"brotli":       {&parquet.Brotli, ".br"},
	"snappy":       {&parquet.Snappy, ".snappy"},
	"gzip":         {&parquet.Gzip, ".gz"},
	"zstd":         {&parquet.Zstd, ".zstd"},
}

// parquetFormat writes records of one schema as one row group.
type parquetFormat struct {
	// Codec is none, uncompressed, snappy, gzip, brotli or zstd.
	Codec  string
	tables map[*data.Schema]*parquetTable
}

// Extension implements objectFormat.
func (p *parquetFormat) Extension() string { return parquetCodecs[p.Codec].suffix + ".parquet" }

// Compatible implements objectFormat.
func (*parquetFormat) Compatible(a, b *data.Schema) bool { return a.Equal(b) }

func (p *parquetFormat) table(s *data.Schema) *parquetTable {
	t := p.tables[s]
	if t == nil {
		if p.tables == nil || len(p.tables) == maxTables {
			p.tables = map[*data.Schema]*parquetTable{}
		}
		t = newParquetTable(s)
		p.tables[s] = t
	}
	return t
}

// Append implements objectFormat.
func (p *parquetFormat) Append(dst []byte, v data.Value) ([]byte, error) {
	if v.Schema == nil {
		return dst, errors.New("the value has no schema, which Parquet needs; " +
			"write the topic with schemas, or set value.converter.schema.content")
	}
	t := p.table(v.Schema)
	if t.err != nil {
		return dst, t.err
	}
	s := shredder{out: dst}
	err := s.value(t.root, v.Data, levels{})
	return append(s.out, endOfRow), err
}

// Encode implements objectFormat.
func (p *parquetFormat) Encode(b *objectBuffer) ([]byte, error) {
	t := p.table(b.Schema)
	options := []parquet.WriterOption{t.schema, parquet.Compression(parquetCodecs[p.Codec].codec),
		parquet.PageBufferSize(min(pageMemory/len(t.kinds), parquet.DefaultPageBufferSize)),
		// Every reader supports these, unlike the library's defaults.
		parquet.DataPageVersion(1), parquet.DefaultEncoding(&parquet.Plain)}
	var out bytes.Buffer
	w := parquet.NewWriter(&out, options...)
	var rows [rowsPerWrite]parquet.Row
	var values []parquet.Value
	for _, chunk := range b.chunks {
		for len(chunk) > 0 {
			n := 0
			for values = values[:0]; n < len(rows) && len(chunk) > 0; n++ {
				start := len(values)
				values, chunk = readRow(values, chunk, t.kinds)
				rows[n] = values[start:]
			}
			if _, err := w.WriteRows(rows[:n]); err != nil {
				return nil, err
			}
		}
	}
	err := w.Close()
	return out.Bytes(), err
}

// Decode implements objectFormat.
func (*parquetFormat) Decode(object []byte) (records []byte, err error) {
	file, err := parquet.OpenFile(bytes.NewReader(object), int64(len(object)))
	if err != nil {
		return nil, err
	}
	r := parquet.NewReader(file)
	defer r.Close()
	var rows [rowsPerWrite]parquet.Row
	for n := 0; err == nil && len(records) < objectBytesMax; {
		n, err = r.ReadRows(rows[:])
		for _, row := range rows[:n] {
			records = appendRow(records, row)
		}
	}
	if errors.Is(err, io.EOF) {
		err = nil
	}
	return records, err
}

// Normalize implements objectFormat. It puts the cells of a row in column order.
func (p *parquetFormat) Normalize(record []byte, schema *data.Schema) []byte {
	row, _ := readRow(nil, record, p.table(schema).kinds)
	return appendRow(nil, row)
}
