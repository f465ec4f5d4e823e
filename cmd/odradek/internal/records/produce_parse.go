package records

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/client/admin/recordjson"
	"odradek/cmd/internal/cli"
)

// lineParser converts input lines to records.
type lineParser struct {
	delimiter    string
	separator    []byte // between key and value; if empty, the whole line is the value
	null         []byte // the text that stands for null (--null), or nil
	headers      []kgo.RecordHeader
	key          []byte // of every record (--key), or nil
	tombstone    bool   // send an empty value as null
	raw          bool
	skipBlank    bool
	importer     *importer
	notes        *notes
	keys, values *encoder
}

func (o *produce) newParser() (*lineParser, error) {
	if err := cmp.Or(o.applyProperties(), o.checkImport()); err != nil {
		return nil, err
	}
	if o.key != nil && o.separator != "" {
		return nil, cli.Usagef("--key and --key-separator are mutually exclusive")
	}
	p := &lineParser{key: o.key, tombstone: o.tombstone, raw: o.raw, importer: &o.importer,
		keys: &o.keys, values: &o.values, notes: &o.notes,
		skipBlank: o.skipBlank || o.importer.enabled || o.separator != "" && !o.raw}
	separator, err := cli.Unescape(o.separator)
	if err != nil {
		return nil, cli.Usagef("--key-separator: %v", err)
	}
	p.separator = []byte(separator)
	p.delimiter, err = cli.Unescape(o.delimiter)
	if err != nil || p.delimiter == "" {
		return nil, cli.Usagef("--delimiter must be non-empty text with valid escapes, such as \\n " +
			"or \\0")
	}
	if o.null != "" {
		p.null = []byte(o.null)
	}
	headers, err := cli.ParsePairs(o.headers)
	if err != nil {
		return nil, cli.Usagef("--header must have the form NAME=VALUE")
	}
	for _, h := range headers {
		p.headers = append(p.headers, kgo.RecordHeader{Key: h[0], Value: []byte(h[1])})
	}
	return p, nil
}

// skips reports whether line is a blank line to omit. A key separator, even a tab, is not blank.
func (p *lineParser) skips(line []byte) bool {
	return p.skipBlank && len(bytes.TrimLeft(line, " \t\r\n")) == 0 &&
		(len(p.separator) == 0 || !bytes.Contains(line, p.separator))
}

// parse fills in record from a line. The key and value may alias line.
func (p *lineParser) parse(line []byte, record *kgo.Record) (err error) {
	var named recordjson.Origin
	if p.importer.enabled {
		named, err = p.importer.parse(line, record, p.documents())
		record.Headers = append(record.Headers, p.headers...)
	} else {
		err = p.split(line, record)
	}
	if err != nil {
		return err
	}
	requested := record.Value == nil && !p.importer.enabled // by --null or --tombstone
	if err = p.keys.encode(record, &record.Key, named.Key); err == nil {
		err = p.values.encode(record, &record.Value, named.Value)
	}
	if err == nil && record.Value == nil && !requested {
		p.notes.tombstones.Add(1)
	}
	return err
}

// documents selects the parts of an imported record that are encoded with a schema.
func (p *lineParser) documents() recordjson.Documents {
	return recordjson.Documents{Key: p.keys.spec != "", Value: p.values.spec != ""}
}

// split fills in record from a line of text.
func (p *lineParser) split(line []byte, record *kgo.Record) error {
	record.Key, record.Value, record.Headers = p.key, line, p.headers
	if len(p.separator) > 0 {
		key, value, ok := p.cut(line)
		if !ok {
			return fmt.Errorf("key separator %q not found in %s", p.separator, excerpt(line))
		}
		record.Key, record.Value = p.maybeNull(key), value
	}
	record.Value = p.maybeNull(record.Value)
	if p.tombstone && len(record.Value) == 0 {
		record.Value = nil
	}
	return nil
}

// cut splits a line at the key separator. A key that has a schema can contain the separator.
func (p *lineParser) cut(line []byte) (key, value []byte, found bool) {
	if p.keys.spec != "" {
		if d := json.NewDecoder(bytes.NewReader(line)); d.Decode(new(json.RawMessage)) == nil {
			end := int(d.InputOffset())
			rest, value, found := bytes.Cut(line[end:], p.separator)
			return line[:end+len(rest)], value, found
		}
	}
	return bytes.Cut(line, p.separator)
}

func (p *lineParser) maybeNull(field []byte) []byte {
	if p.null != nil && bytes.Equal(field, p.null) {
		return nil
	}
	if field == nil {
		return []byte{} // a nil slice would be sent as null
	}
	return field
}

// excerpt quotes the start of a line for an error message.
func excerpt(line []byte) string {
	const most = 60
	if len(line) > most {
		return fmt.Sprintf("%q...", line[:most])
	}
	return fmt.Sprintf("%q", line)
}
