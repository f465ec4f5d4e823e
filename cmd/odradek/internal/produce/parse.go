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
	separator []byte // empty: the line is the value
	null      []byte // the null marker, or nil
	headers   []kgo.RecordHeader
}

func (o *produce) newParser() (*lineParser, error) {
	c := &lineParser{}
	separator, err := cmdline.Unescape(o.separator)
	if err != nil {
		return nil, clierr.Usagef("--key-separator: %v", err)
	}
	c.separator = []byte(separator)
	c.delimiter, err = cmdline.Unescape(o.delimiter)
	if err != nil || c.delimiter == "" {
		return nil, clierr.Usagef("--delimiter must be non-empty text with valid escapes, such as \\n " +
			"or \\0")
	}
	if o.null != "" {
		c.null = []byte(o.null)
	}
	headers, err := settings.ParsePairs(o.headers)
	if err != nil {
		return nil, clierr.Usagef("--header must have the form NAME=VALUE")
	}
	for _, h := range headers {
		c.headers = append(c.headers, kgo.RecordHeader{Key: h[0], Value: []byte(h[1])})
	}
	return c, nil
}

// parse fills in record from a line. The key and value alias line.
func (c *lineParser) parse(line []byte, record *kgo.Record) error {
	record.Headers = c.headers
	record.Value = line
	if len(c.separator) > 0 {
		key, value, ok := bytes.Cut(line, c.separator)
		if !ok {
			return fmt.Errorf("key separator %q not found in %s", c.separator, excerpt(line))
		}
		record.Key, record.Value = c.maybeNull(key), value
	}
	record.Value = c.maybeNull(record.Value)
	return nil
}

func (c *lineParser) maybeNull(field []byte) []byte {
	if c.null != nil && bytes.Equal(field, c.null) {
		return nil
	}
	if field == nil {
		return []byte{} // empty is not null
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
