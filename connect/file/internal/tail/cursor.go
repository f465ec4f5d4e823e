package tail

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"time"

	"odradek/connect/file/internal/logfile"
)

// log is a path that matches the pattern, with its generations.
type log struct {
	origin  string
	cursors []*cursor // oldest first
	checked time.Time // when a scan last confirmed the cursors
	due     time.Time // reading is useless until checked reaches this time
	stale   bool      // the next scan must make a plan
	// postponed is since when plans have waited for a file to settle.
	postponed time.Time
	failure   error
}

// live returns the cursor of the file at the log's path, or nil.
func (l *log) live() *cursor {
	if i := slices.IndexFunc(l.cursors, (*cursor).isLive); i >= 0 {
		return l.cursors[i]
	}
	return nil
}

// cursor is the progress in one file.
type cursor struct {
	key
	state

	seen    entry     // the file at the last scan
	changed time.Time // when a scan last found new data
	left    time.Time // when the file left the log's path, or went missing
	failure error

	reader   *logfile.Reader // nil unless the file is open
	unlinked bool            // reader has a file that is no longer at path
	encoding logfile.Encoding

	compressed bool
	verified   bool // the archive has been decompressed, so end is its true end
	incomplete bool // the archive ends prematurely

	compared logfile.Mark // the end that the file had when findRepeats compared it
	approved bool         // an operator has set the position

	gapEnd   int64 // unfilled space before this position has been waited for since gapSince
	gapSince time.Time
}

func (c *cursor) isLive() bool { return c.missing == 0 && c.path == c.origin }

// isBlank reports whether the cursor knows no content: its file was empty or unreadable.
func (c *cursor) isBlank() bool {
	return c.head.Position == 0 && c.sent.Position == 0 && !c.unverified
}

// hasUnread reports whether the file is known or, if it is an archive, likely to have more data.
func (c *cursor) hasUnread() bool {
	if c.repeats.original != "" {
		return false
	}
	return c.sent.Position < c.end.Position || c.isBlank() && c.hasData ||
		c.compressed && c.archiveSize == 0
}

// learn records the start and the end of the file's data.
func (c *cursor) learn(sample []byte, end logfile.Mark, now time.Time) {
	if c.end != end {
		c.end, c.changed = end, now
	}
	c.opening, c.hasData = opening(sample), end.Position > 0
	if c.sent.Position == 0 || c.head.Position == 0 || c.head.Position > end.Position {
		head := sample[:min(len(sample), logfile.MarkBytes)]
		if i := bytes.IndexByte(head, '\n'); i >= 0 {
			head = head[:i+1]
		}
		c.head = logfile.MarkAfter(0, head)
	}
}

// opening returns four hexadecimal digits for each prefix of sample whose length is a power of two.
// Unlike a mark, they can recognize an earlier, shorter state of the file.
func opening(sample []byte) string {
	var sums []byte
	for n := 2; n <= len(sample); n *= 2 {
		sums = fmt.Appendf(sums, "%04x", uint16(logfile.Checksum(sample[:n])))
	}
	return string(sums)
}

// sharedOpening returns how many bytes of sample are known to be those of the cursor's file, or 0
// if any is known to differ.
func (c *cursor) sharedOpening(sample []byte) int64 {
	other := opening(sample)
	other = other[:min(len(other), len(c.opening))]
	if !c.hasHead(sample) || !strings.HasPrefix(c.opening, other) {
		return 0
	}
	return max(c.head.Position, 1<<(len(other)/4))
}

func (c *cursor) hasHead(sample []byte) bool {
	return logfile.MarkAfter(0, sample[:min(int64(len(sample)), c.head.Position)]) == c.head
}

func (c *cursor) isArchive() bool { return logfile.ParseName(c.path).Archive }

// advance records that the lines up to a position are in the batch.
func (c *cursor) advance(to progress) {
	c.progress = to
	if (c.verified && !c.incomplete || c.compressed && c.unlinked && !c.reader.Compressed()) &&
		c.sent == c.end {
		c.archiveSize = c.seen.size
	}
	if c.missing != 0 {
		c.unreported = c.hasUnread()
	}
}
