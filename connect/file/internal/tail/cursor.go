package tail

import (
	"bytes"
	"context"
	"hash/crc64"
	"time"

	"odradek/connect/file/internal/lines"
)

// checksumBytes is the maximum number of bytes that each of a cursor's checksums covers.
const checksumBytes = 1024

var checksumTable = crc64.MakeTable(crc64.ECMA)

func checksum(b []byte) uint64 { return crc64.Checksum(b, checksumTable) }

// cursor is the progress in one file.
type cursor struct {
	key
	state

	seen     entry     // the file at the last scan
	changed  time.Time // when a scan last found the file changed
	unread   bool      // a read may return lines
	partial  bool      // the file ends with an incomplete line
	content  *content  // nil unless the file is open
	encoding lines.Encoding
}

// observe records the file's current size and time.
func (c *cursor) observe(e entry, now time.Time) {
	if c.seen != e {
		c.seen, c.changed, c.inode, c.modified = e, now, e.id.inode, e.modified
		c.hasData = e.size > 0
		c.unread = c.hasData && e.size != c.archiveSize
	}
}

// advance moves the cursor to the end of text, which begins at file position start. The tail
// checksum is computed from text alone, so text must include all the bytes that it covers.
func (c *cursor) advance(start int64, text []byte) {
	if c.position == 0 && len(text) > 0 {
		c.setHead(text)
	}
	c.position = start + int64(len(text))
	c.tail = checksum(text[max(0, len(text)-checksumBytes):])
}

func (c *cursor) setHead(text []byte) {
	text = text[:min(len(text), checksumBytes)]
	if i := bytes.IndexByte(text, '\n'); i >= 0 {
		text = text[:i+1]
	}
	c.headLength, c.head = uint16(len(text)), checksum(text)
}

// seek moves the cursor to position in file, or to the start of file if it is shorter than
// position.
func (c *cursor) seek(ctx context.Context, file *content, position int64) error {
	length := min(position, checksumBytes)
	head, err := file.read(ctx, make([]byte, length), 0)
	if err != nil {
		return err
	}
	tail, err := file.read(ctx, make([]byte, length), position-length)
	if err != nil {
		return err
	}
	c.state = state{origin: c.origin}
	if position > 0 && int64(len(tail)) == length {
		c.setHead(head)
		c.position, c.tail, c.line = position, checksum(tail), unknownLine
	}
	return nil
}

func (c *cursor) matchesHead(ctx context.Context, file *content) (bool, error) {
	head, err := file.read(ctx, make([]byte, c.headLength), 0)
	return checksum(head) == c.head, err
}

// matches reports whether file has the content that the cursor has read. e is file's scan entry.
func (c *cursor) matches(ctx context.Context, file *content, e entry) (bool, error) {
	if same, err := c.matchesHead(ctx, file); !same || err != nil {
		return false, err
	}
	if file.compressed() && e.size == c.archiveSize && e.modified == c.modified {
		return true, nil // avoids decompressing every finished file at startup
	}
	length := min(c.position, checksumBytes)
	tail, err := file.read(ctx, make([]byte, length), c.position-length)
	return checksum(tail) == c.tail, err
}
