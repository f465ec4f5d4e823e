package produce

import (
	"bytes"
	"fmt"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/cmd/odradek/internal/clierr"
	"odradek/cmd/odradek/internal/cmdline"
	"odradek/cmd/odradek/internal/settings"
)

// lineParser converts input lines to records.
type lineParser struct {
	delimiter string
	separator []byte // between key and value; if empty, the whole line is the value
	null      []byte // the text that stands for null (--null), or nil
	headers   []kgo.RecordHeader
}

func (o *produce) newParser() (*lineParser, error) {
	p := &lineParser{}
	separator, err := cmdline.Unescape(o.separator)
	if err != nil {
		return nil, clierr.Usagef("--key-separator: %v", err)
	}
	p.separator = []byte(separator)
	p.delimiter, err = cmdline.Unescape(o.delimiter)
	if err != nil || p.delimiter == "" {
		return nil, clierr.Usagef("--delimiter must be non-empty text with valid escapes, such as \\n " +
			"or \\0")
	}
	if o.null != "" {
		p.null = []byte(o.null)
	}
	headers, err := settings.ParsePairs(o.headers)
	if err != nil {
		return nil, clierr.Usagef("--header must have the form NAME=VALUE")
	}
	for _, h := range headers {
		p.headers = append(p.headers, kgo.RecordHeader{Key: h[0], Value: []byte(h[1])})
	}
	return p, nil
}

// parse fills in record from a line. The key and value alias line.
func (p *lineParser) parse(line []byte, record *kgo.Record) error {
	record.Headers = p.headers
	record.Value = line
	if len(p.separator) > 0 {
		key, value, ok := bytes.Cut(line, p.separator)
		if !ok {
			return fmt.Errorf("key separator %q not found in %s", p.separator, excerpt(line))
		}
		record.Key, record.Value = p.maybeNull(key), value
	}
	record.Value = p.maybeNull(record.Value)
	return nil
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
