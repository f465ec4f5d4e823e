package tail

import (
	"context"
	"errors"
	"io"
	"slices"
	"time"
	"unicode/utf8"

	"odradek/connect"
	"odradek/connect/data"
	"odradek/connect/file/internal/lines"
)

const (
	// batchBytes is the size at which a batch is full. readBytes is the size of one read, unless a
	// line is longer.
	batchBytes = 1 << 20
	readBytes  = 64 << 10
	// maxOpenFiles bounds the files that stay open so that they can be read after deletion.
	maxOpenFiles = 512
	// rotatedTimeout is how long a rotated file must be unchanged before its incomplete last line
	// is sent. The writer may not have reopened its log yet.
	rotatedTimeout = 30 * time.Second
	// partialWarningDelay is how long an incomplete line is held back without a warning.
	partialWarningDelay = 3 * time.Second
)

var (
	stringSchema    = &data.Schema{Type: data.TypeString}
	continuedHeader = connect.Header{Key: "file.continued", Value: []byte("true")}
)

// readBatch reads the lines that the last scan found.
func (s *Source) readBatch(ctx context.Context) connect.Batch {
	clear(s.records)
	s.records, s.locations = s.records[:0], s.locations[:0]
	var size int64
	var read []*cursor
	for _, c := range s.cursors {
		if s.stale {
			break // a file was rotated: rescan before reading newer files
		}
		if c.partial && s.isFinal(c) {
			c.unread = true
		} else if c.partial && s.now().Sub(c.changed) >= partialWarningDelay {
			s.warn(c.path, "holding back the last line until it ends with a newline; "+
				"set partial.line.timeout.ms to send it without one")
		}
		var err error
		for err == nil && c.unread && size < batchBytes && len(s.records) < s.BatchSize {
			before := c.position
			err = s.read(ctx, c)
			size, read = size+c.position-before, append(read, c)
		}
		if s.warnUnreadable(c.path, err); errors.Is(err, errArchive) {
			c.unread = false
		} else if err != nil {
			s.release(c)
			c.unread, c.partial, c.seen = false, false, entry{} // the next scan rechecks the file
		}
		s.stale = errors.Is(err, errReplaced)
		if c.content != nil && !c.unread && (c.content.compressed() || s.openFiles > maxOpenFiles) {
			s.release(c)
		}
	}
	return connect.Batch{Records: s.records, Offsets: s.changedOffsets(read), Position: s.describe}
}

// isFinal reports whether the end of a plain file also ends its last line.
func (s *Source) isFinal(c *cursor) bool {
	idle := s.now().Sub(c.changed)
	return s.PartialTimeout > 0 && idle >= s.PartialTimeout ||
		(c.missing != 0 || c.path != c.origin) && idle >= rotatedTimeout
}

func (s *Source) acquire(ctx context.Context, c *cursor) (err error) {
	if c.content != nil {
		return nil
	}
	if c.content, err = s.open(c.seen); err != nil {
		return err
	}
	s.openFiles++
	head, err := c.content.read(ctx, make([]byte, 4), 0)
	c.encoding = lines.Detect(head, s.Encoding)
	return err
}

func (s *Source) release(c *cursor) {
	if c.content != nil {
		c.content.close()
		c.content = nil
		s.openFiles--
	}
}

// read reads the next chunk of c's file. On success, either the cursor has advanced or c.unread is
// false.
func (s *Source) read(ctx context.Context, c *cursor) error {
	if err := s.acquire(ctx, c); err != nil {
		return err
	}
	before := c.position
	if err := s.readChunk(ctx, c, readBytes); err != nil || !c.unread || c.position > before {
		return err
	}
	return s.readChunk(ctx, c, s.MaxLineBytes+lines.Lookahead)
}

func (s *Source) readChunk(ctx context.Context, c *cursor, length int) error {
	// Also reread the bytes before the position, which c.tail covers. A checksum mismatch reveals that
	// the file was truncated since the scan.
	overlap := int(min(c.position, checksumBytes))
	start := c.position - int64(overlap)
	s.buffer = slices.Grow(s.buffer[:0], overlap+length)[:overlap+length]
	text, err := c.content.read(ctx, s.buffer, start)
	if err != nil {
		return err
	}
	if len(text) < overlap || checksum(text[:overlap]) != c.tail ||
		c.position == 0 && checksum(text[:min(len(text), int(c.headLength))]) != c.head {
		return errReplaced
	}
	atEnd, compressed := len(text) < len(s.buffer), c.content.compressed()
	final := atEnd && c.content.err == io.EOF
	if !compressed {
		final = atEnd && start+int64(len(text)) == c.seen.size && s.isFinal(c)
	}
	used := overlap + s.appendLines(c, text[overlap:], final)
	c.advance(start, text[:used])
	c.unread = !atEnd || used < len(text) && len(s.records) == s.BatchSize
	c.partial = !c.unread && used < len(text) && !compressed
	if compressed && !c.unread && final {
		c.archiveSize = c.seen.size
	} else if compressed && !c.unread {
		s.warn(c.path, "compressed file is incomplete or corrupt; waiting for it to change",
			"error", c.content.err)
	}
	return nil
}

// appendLines adds the complete lines of text to the batch, and returns the bytes it used.
func (s *Source) appendLines(c *cursor, text []byte, final bool) (used int) {
	template := connect.Record{Topic: s.Topic}
	if s.PathKey {
		template.Key = data.Value{Schema: stringSchema, Data: c.origin}
	}
	if s.PathInHeader {
		template.Headers = []connect.Header{{Key: "file.path", Value: []byte(c.origin)}}
	}
	for len(s.records) < s.BatchSize {
		used += c.encoding.Padding(text[used:])
		line, size := c.encoding.Next(text[used:], s.MaxLineBytes, final)
		if size == 0 {
			break
		}
		position := c.position + int64(used)
		s.locations = append(s.locations, location{c.path, c.line, position})
		record := template
		record.Value = data.Value{Schema: stringSchema, Data: line.Text}
		if line.Continued {
			record.Headers = append(slices.Clip(record.Headers), continuedHeader)
			s.warn(c.path, "splitting a long line into several records; "+
				"raise max.line.bytes to keep such lines whole", "position", position)
		} else if c.line != unknownLine {
			c.line++
		}
		if !utf8.ValidString(line.Text) {
			s.warn(c.path, "line is not valid UTF-8; set file.encoding to convert it",
				"position", position)
		}
		s.records = append(s.records, record)
		used += size
	}
	return used
}
