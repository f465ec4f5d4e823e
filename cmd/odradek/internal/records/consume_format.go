package records

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/client/admin/recordjson"
	"odradek/cmd/internal/cli"
	"odradek/core/base/units"
)

// sink prints records in the selected output format.
type sink struct {
	out     *bufio.Writer
	flushed countingWriter // the destination of out
	write   func(record *kgo.Record)
	between string // written before each record but the first
	started bool
	failed  error              // set if a decoded record could not be written
	schemas recordjson.Schemas // of the record that is being written
}

func (o *consume) sink() (*sink, error) {
	s := &sink{flushed: countingWriter{out: o.Console.Out}}
	s.out = bufio.NewWriterSize(&s.flushed, cli.BufferBytes)
	delimiter, err := cli.Unescape(o.delimiter)
	if err != nil {
		return nil, cli.Usagef("--delimiter: %v", err)
	}
	switch {
	case *o.asJSON && o.format != "":
		return nil, cli.Usagef("--json and --format are mutually exclusive")
	case *o.asJSON:
		encoder := json.NewEncoder(s.out)
		encoder.SetEscapeHTML(false)
		// The error can be ignored here: bufio.Writer keeps write errors, and Flush returns them.
		s.write = func(record *kgo.Record) {
			if s.schemas == (recordjson.Schemas{}) {
				line := recordjson.From(record)
				line.PartitionCount = o.partitionCount.Load()
				_ = encoder.Encode(line)
				return
			}
			line := recordjson.FromDecoded(record, s.schemas)
			line.PartitionCount = o.partitionCount.Load()
			if err := encoder.Encode(line); err != nil {
				s.failed = err
			}
		}
	case o.format != "":
		pieces, err := parseFormat(o.format)
		if err != nil {
			return nil, cli.Usagef("--format: %v", err)
		}
		s.write = func(record *kgo.Record) {
			for _, piece := range pieces {
				piece(s.out, record)
			}
		}
	case o.chomp:
		s.between = delimiter
		s.write = func(record *kgo.Record) { s.out.Write(record.Value) }
	default:
		s.write = func(record *kgo.Record) {
			s.out.Write(record.Value)
			s.out.WriteString(delimiter)
		}
	}
	return s, nil
}

func (s *sink) record(record *kgo.Record) {
	if s.started {
		s.out.WriteString(s.between)
	}
	s.started = true
	s.write(record)
}

// position returns the number of bytes printed, including buffered ones.
func (s *sink) position() int64 { return s.flushed.bytes + int64(s.out.Buffered()) }

type countingWriter struct {
	out   io.Writer
	bytes int64
}

// Write implements io.Writer.
func (w *countingWriter) Write(data []byte) (int, error) {
	n, err := w.out.Write(data)
	w.bytes += int64(n)
	return n, err
}

// formatter prints one literal or placeholder of a format string.
type formatter func(out *bufio.Writer, record *kgo.Record)

// parseFormat compiles a --format.
func parseFormat(format string) ([]formatter, error) {
	var pieces []formatter
	literal := func(text string) error {
		text, err := cli.Unescape(text)
		if err == nil && text != "" {
			pieces = append(pieces, func(out *bufio.Writer, _ *kgo.Record) { out.WriteString(text) })
		}
		return err
	}
	for rest := format; rest != ""; {
		before, after, found := strings.Cut(rest, "%")
		if err := literal(before); err != nil {
			return nil, err
		}
		if !found {
			break
		}
		if after == "" {
			return nil, fmt.Errorf("%q ends with an incomplete placeholder: use %%%% for a literal %%",
				format)
		}
		verb, known := verbs[after[0]]
		if !known {
			return nil, fmt.Errorf("unknown placeholder %%%c; see `odradek help consume`", after[0])
		}
		pieces = append(pieces, verb)
		rest = after[1:]
	}
	return pieces, nil
}

// verbs maps placeholder letters to formatters. The letters match kcat's where possible.
var verbs = map[byte]formatter{
	's': func(out *bufio.Writer, r *kgo.Record) { out.Write(r.Value) },
	'v': func(out *bufio.Writer, r *kgo.Record) { out.Write(r.Value) },
	'k': func(out *bufio.Writer, r *kgo.Record) { out.Write(r.Key) },
	't': func(out *bufio.Writer, r *kgo.Record) { out.WriteString(r.Topic) },
	'o': func(out *bufio.Writer, r *kgo.Record) { writeNumber(out, r.Offset) },
	'p': func(out *bufio.Writer, r *kgo.Record) { writeNumber(out, int64(r.Partition)) },
	'T': func(out *bufio.Writer, r *kgo.Record) { writeNumber(out, r.Timestamp.UnixMilli()) },
	'D': func(out *bufio.Writer, r *kgo.Record) {
		out.WriteString(units.Timestamp(r.Timestamp.UnixMilli()).String())
	},
	'S': func(out *bufio.Writer, r *kgo.Record) { writeNumber(out, fieldLength(r.Value)) },
	'K': func(out *bufio.Writer, r *kgo.Record) { writeNumber(out, fieldLength(r.Key)) },
	'%': func(out *bufio.Writer, _ *kgo.Record) { out.WriteByte('%') },
	'h': func(out *bufio.Writer, r *kgo.Record) {
		for i, h := range r.Headers {
			if i > 0 {
				out.WriteByte(',')
			}
			out.WriteString(h.Key)
			out.WriteByte('=')
			out.Write(h.Value)
		}
	},
}

func writeNumber(out *bufio.Writer, n int64) {
	out.Write(strconv.AppendInt(out.AvailableBuffer(), n, 10))
}

// fieldLength returns the length of a key or value, or -1 for null.
func fieldLength(field []byte) int64 {
	if field == nil {
		return -1
	}
	return int64(len(field))
}
